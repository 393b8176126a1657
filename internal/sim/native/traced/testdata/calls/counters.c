// eventfd and timerfd.
#include "check.h"
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>

static long take(int fd) {
	uint64_t n;
	return read(fd, &n, sizeof n) < 0 ? -1 : n;
}

static int watch_edges(int fd) {
	int ep = epoll_create1(0);
	epoll_ctl(ep, EPOLL_CTL_ADD, fd, &(struct epoll_event){EPOLLIN | EPOLLET});
	return ep;
}

static int count_events(int ep, int timeout) { return epoll_wait(ep, &(struct epoll_event){0}, 1, timeout); }

static void events(void) {
	int fd = eventfd(2, EFD_NONBLOCK), ep = watch_edges(fd);
	SHOW(count_events(ep, 0)), SHOW(count_events(ep, 0));
	eventfd_write(fd, 3);
	SHOW(count_events(ep, 0)); // each write is an edge, even without a read
	SHOW(take(fd)), SHOW(take(fd)), SHOW(read(fd, &fd, 4)), SHOW(eventfd(0, 8));
	SHOW(eventfd_write(fd, -1)), SHOW(eventfd_write(fd, -2)), SHOW(eventfd_write(fd, 1));

	fd = dup(eventfd(0, EFD_SEMAPHORE));
	SOON(eventfd_write(fd, 2));
	SHOW(take(fd)), SHOW(take(fd)), wait(0);
}

static int set(int fd, int flags, long interval, struct timespec value) {
	return timerfd_settime(fd, flags, &(struct itimerspec){{0, interval}, value}, 0);
}

static void timers(void) {
	struct itimerspec left;
	struct timespec now;
	int fd = timerfd_create(CLOCK_MONOTONIC, 0), ep = watch_edges(fd);
	SHOW(count_events(ep, 1)), SHOW(timerfd_create(CLOCK_THREAD_CPUTIME_ID, 0)), SHOW(set(fd, 0, 0, (struct timespec){0, -1}));
	set(fd, 0, 0, (struct timespec){100}), timerfd_gettime(fd, &left);
	SHOW(0 < left.it_value.tv_sec && left.it_value.tv_sec < 100);
	for (int i = 0; i < 2; i++) { // each new setting gives an edge, even without a read
		set(fd, 0, 0, (struct timespec){0, 1000000});
		SHOW(count_events(ep, -1)), SHOW(count_events(ep, 0));
	}
	SHOW(take(fd));

	set(fd, 0, 1000000, (struct timespec){0, 1}), usleep(10000);
	SHOW(take(fd) >= 10), SHOW(count_events(ep, -1));
	set(fd, 0, 0, (struct timespec){0});
	SHOW(count_events(ep, 2));

	fd = timerfd_create(CLOCK_REALTIME, 0);
	SOON(clock_gettime(CLOCK_REALTIME, &now); set(fd, TFD_TIMER_ABSTIME, 0, now));
	SHOW(take(fd)), wait(0);
}

int main(void) { events(), timers(); }
