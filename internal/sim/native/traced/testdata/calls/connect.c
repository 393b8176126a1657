// connect: what a socket does after a refusal, and while it connects.
#include "check.h"
#include <netinet/in.h>
#include <sys/epoll.h>

int main(void) {
	struct sockaddr_in at = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}}, peer;
	socklen_t size = sizeof at;
	int server = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM, 0);
	bind(server, (void *)&at, size), getsockname(server, (void *)&at, &size);
	for (int i = 0; i < 2; i++) SHOW(connect(client, (void *)&at, size)), SHOW(getpeername(client, (void *)&peer, &size));
	listen(server, 9);
	SHOW(connect(client, (void *)&at, size)), SHOW(getpeername(client, (void *)&peer, &size)), SHOW(write(client, "a", 1));
	SHOW(read(client, &peer, 0));

	// The new connection is an edge, even if nobody looks at the socket during the handshake.
	struct epoll_event e = {EPOLLOUT | EPOLLET};
	int ep = epoll_create1(0), early = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	epoll_ctl(ep, EPOLL_CTL_ADD, early, &e), epoll_wait(ep, &e, 1, 0);
	connect(early, (void *)&at, size), usleep(5000);
	SHOW(epoll_wait(ep, &e, 1, 1000));
}
