// Options that servers set on their sockets.
#include "check.h"
#include <arpa/inet.h>
#include <netinet/tcp.h>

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
	SHOW(set(tcp, SOL_IP, IP_BIND_ADDRESS_NO_PORT, 1)), SHOW(getsockopt(tcp, SOL_IP, IP_OPTIONS, got, &size)), SHOW(size);
}
