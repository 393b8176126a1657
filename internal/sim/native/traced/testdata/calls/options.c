// What servers set up when they start.
#include "check.h"
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/prctl.h>

// set returns what getsockopt says afterwards.
static int set(int fd, int level, int name, int value) {
	if (setsockopt(fd, level, name, &value, sizeof value)) return -1;
	return getsockopt(fd, level, name, &value, &(socklen_t){sizeof value}) ? -1 : value;
}

int main(void) {
	int udp = socket(AF_INET, SOCK_DGRAM, 0), tcp = socket(AF_INET, SOCK_STREAM, 0);
	struct sockaddr_in local = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
	char got[40];
	socklen_t size = sizeof got;
	SHOW(set(udp, SOL_IP, IP_FREEBIND, 7)), SHOW(set(udp, SOL_IP, IP_RECVERR, 1)), SHOW(bind(udp, (void *)&local, sizeof local));
	SHOW(recv(udp, got, 1, MSG_ERRQUEUE));
	SHOW(set(tcp, SOL_TCP, TCP_MAXSEG, 1220)), SHOW(set(tcp, SOL_TCP, TCP_MAXSEG, -1)), SHOW(set(tcp, SOL_TCP, TCP_NOTSENT_LOWAT, 4096));
	SHOW(set(tcp, SOL_SOCKET, SO_OOBINLINE, 7)), SHOW(set(tcp, SOL_SOCKET, SO_OOBINLINE, 0));
	SHOW(set(tcp, SOL_IP, IP_BIND_ADDRESS_NO_PORT, 1)), SHOW(getsockopt(tcp, SOL_IP, IP_OPTIONS, got, &size)), SHOW(size);

	// The second connection finds the backlog full, so its handshake takes a while.
	size = sizeof local, local.sin_port = 0;
	bind(tcp, (void *)&local, size), listen(tcp, 0), getsockname(tcp, (void *)&local, &size);
	connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&local, size), poll(&(struct pollfd){tcp, POLLIN}, 1, -1);
	char command[200];
	sprintf(command, "grep -qs \"0100007F:%04X 00000000:0000 0A .* $(readlink /proc/%d/fd/%d | tr -dc 0-9) \" /proc/net/tcp",
		ntohs(local.sin_port), getpid(), tcp);
	CHECK("a listener in /proc/net/tcp", !system(command));
	int early = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	SHOW(connect(early, (void *)&local, size)), SHOW(write(early, "x", 1)), SHOW(read(early, got, 1));

	SHOW(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)), SHOW(prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0));
	SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0)), SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, 0, 0, 0));
}
