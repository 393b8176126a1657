// epoll: levels, edges, and which file an entry means.
#include "check.h"
#include <netinet/in.h>
#include <sys/epoll.h>

static int ep, ends[2];
static char data[1 << 20];

static int ctl(int op, int fd, uint32_t events) { return epoll_ctl(ep, op, fd, &(struct epoll_event){events, {.fd = fd}}); }

// next returns the events of the next entry, or 0.
static int next(int timeout) {
	struct epoll_event e = {0};
	return epoll_wait(ep, &e, 1, timeout) < 0 ? -1 : e.events;
}

static void open_pipe(void) { pipe(ends); }
static void open_pair(void) { socketpair(AF_UNIX, SOCK_STREAM, 0, ends); }
static void open_tcp(void) {
	struct sockaddr_in at = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
	int listener = socket(AF_INET, SOCK_STREAM, 0);
	bind(listener, (void *)&at, sizeof at), listen(listener, 1);
	getsockname(listener, (void *)&at, &(socklen_t){sizeof at});
	connect(ends[1] = socket(AF_INET, SOCK_STREAM, 0), (void *)&at, sizeof at);
	ends[0] = accept(listener, 0, 0);
}

static void reading(void (*open_ends)(void)) {
	open_ends(), ep = epoll_create1(0);
	ctl(EPOLL_CTL_ADD, ends[0], EPOLLIN);
	SHOW(next(0));
	write(ends[1], "abc", 3);
	SHOW(next(-1)), SHOW(next(0));

	ctl(EPOLL_CTL_MOD, ends[0], EPOLLIN | EPOLLET | EPOLLRDHUP);
	SHOW(next(0)), SHOW(next(0));
	read(ends[0], data, 1);
	SHOW(next(2)); // a program that leaves data unread gets no new event
	write(ends[1], "d", 1);
	SHOW(next(-1)), SHOW(next(0));

	ctl(EPOLL_CTL_MOD, ends[0], EPOLLIN | EPOLLONESHOT);
	SHOW(next(0));
	write(ends[1], "e", 1);
	SHOW(next(2));

	ctl(EPOLL_CTL_MOD, ends[0], EPOLLIN | EPOLLET | EPOLLRDHUP);
	next(0), close(ends[1]);
	SHOW(next(-1)), SHOW(next(0));
}

static void writing(void (*open_ends)(void)) {
	open_ends(), ep = epoll_create1(0);
	fcntl(ends[1], F_SETFL, O_NONBLOCK);
	ctl(EPOLL_CTL_ADD, ends[1], EPOLLOUT | EPOLLET);
	SHOW(next(0));
	write(ends[1], "a", 1);
	SHOW(next(0));
	while (write(ends[1], data, sizeof data) > 0) {}
	SOON(close(ends[1]); while (read(ends[0], data, sizeof data) > 0) {});
	SHOW(next(-1));
	close(ends[1]), wait(0);
}

static void files(void) {
	open_pipe(), ep = epoll_create(1);
	SHOW(ctl(EPOLL_CTL_MOD, ends[0], EPOLLIN)), SHOW(ctl(EPOLL_CTL_DEL, ends[0], 0)), SHOW(ctl(EPOLL_CTL_ADD, ep, EPOLLIN));
	SHOW(ctl(EPOLL_CTL_ADD, open("file", O_CREAT | O_RDWR, 0600), EPOLLIN)), SHOW(ctl(EPOLL_CTL_ADD, 999, EPOLLIN));
	SHOW(ctl(EPOLL_CTL_ADD, ends[0], EPOLLIN | EPOLLEXCLUSIVE | EPOLLONESHOT));
	SHOW(ctl(EPOLL_CTL_ADD, ends[0], EPOLLIN | EPOLLEXCLUSIVE)), SHOW(ctl(EPOLL_CTL_ADD, ends[0], EPOLLIN));
	SHOW(ctl(EPOLL_CTL_MOD, ends[0], EPOLLIN)), SHOW(epoll_create1(1)), SHOW(epoll_create(0)), SHOW(read(ep, data, 8));

	int copy = dup(ends[0]);
	close(ends[0]), write(ends[1], "a", 1);
	SHOW(next(0)); // the file is still open
	close(copy);
	SHOW(next(0));
}

static void nested(void) {
	int inner = ep = epoll_create1(0);
	open_pipe(), ctl(EPOLL_CTL_ADD, ends[0], EPOLLIN);
	ep = epoll_create1(0), ctl(EPOLL_CTL_ADD, inner, EPOLLIN);
	SHOW(epoll_ctl(inner, EPOLL_CTL_ADD, ep, &(struct epoll_event){EPOLLIN})), SHOW(next(0));
	SOON(write(ends[1], "a", 1));
	SHOW(next(-1)), SHOW(poll(&(struct pollfd){inner, POLLIN}, 1, 0));
	wait(0);
}

static void shared(void) {
	ep = epoll_create1(0), open_pipe();
	SOON(ctl(EPOLL_CTL_ADD, ends[1], EPOLLOUT));
	SHOW(next(-1));
	wait(0);
}

static void fair(void) {
	struct epoll_event first, second;
	ep = epoll_create1(0);
	for (int i = 0; i < 2; i++) open_pipe(), ctl(EPOLL_CTL_ADD, ends[1], EPOLLOUT);
	epoll_wait(ep, &first, 1, 0), epoll_wait(ep, &second, 1, 0);
	SHOW(first.data.fd != second.data.fd);
}

static void stopped_listener(void) {
	int listener = socket(AF_INET, SOCK_STREAM, 0);
	bind(listener, (void *)&(struct sockaddr_in){AF_INET, 0, {htonl(INADDR_LOOPBACK)}}, sizeof(struct sockaddr_in));
	listen(listener, 1), ep = epoll_create1(0), ctl(EPOLL_CTL_ADD, listener, EPOLLIN);
	SOON(shutdown(listener, SHUT_RDWR));
	SHOW(accept(listener, 0, 0)), SHOW(next(0) & EPOLLHUP), wait(0);
}

static void *add_later(void *_) { return usleep(5000), ctl(EPOLL_CTL_ADD, ends[1], EPOLLOUT), NULL; }
static void on_signal(int _) {}

static void interrupted(void) {
	pthread_t thread;
	sigset_t none, blocked;
	struct epoll_event e;
	ep = epoll_create1(0), open_pipe();
	sigemptyset(&none), sigemptyset(&blocked), sigaddset(&blocked, SIGUSR1), sigprocmask(SIG_BLOCK, &blocked, 0);
	signal(SIGUSR1, on_signal), raise(SIGUSR1);
	SHOW(epoll_pwait2(ep, &e, 1, &(struct timespec){0, 1000}, 0)), SHOW(epoll_pwait(ep, &e, 1, -1, &none));
	pthread_create(&thread, 0, add_later, 0);
	SHOW(next(-1));
}

int main(void) {
	reading(open_pipe), reading(open_pair), reading(open_tcp);
	writing(open_pipe), writing(open_pair), writing(open_tcp);
	files(), nested(), shared(), fair(), stopped_listener(), interrupted();
}
