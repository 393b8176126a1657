// select and pselect.
#include "check.h"
#include <sys/select.h>

static fd_set reads, writes;
static int ends[2];

static int ask(int read_fd, int write_fd, struct timeval *timeout) {
	FD_ZERO(&reads);
	FD_ZERO(&writes);
	FD_SET(read_fd, &reads);
	if (write_fd) FD_SET(write_fd, &writes);
	return select(FD_SETSIZE, &reads, &writes, 0, timeout);
}

static void on_signal(int _) {}

int main(void) {
	struct timeval soon = {0, 2000}, late = {100};
	pipe(ends);
	SHOW(ask(ends[0], ends[1], 0)), SHOW(FD_ISSET(ends[0], &reads)), SHOW(FD_ISSET(ends[1], &writes));
	SHOW(ask(ends[0], 0, &soon)), SHOW(FD_ISSET(ends[0], &reads)), SHOW(soon.tv_usec);
	SHOW(ask(50, 0, 0)), SHOW(select(-1, 0, 0, 0, 0)), SHOW(select(0, 0, 0, 0, &(struct timeval){0, 1000}));
	SOON(write(ends[1], "a", 1));
	SHOW(ask(ends[0], 0, &late)), SHOW(0 < late.tv_sec && late.tv_sec < 100);

	wait(0), close(ends[1]), read(ends[0], &(char){0}, 1);
	SHOW(ask(ends[0], 0, 0));
	SHOW(select(ends[0] + 1, 0, 0, &reads, &(struct timeval){0, 1000})); // a hangup is no exception

	sigset_t none, blocked;
	sigemptyset(&none), sigemptyset(&blocked), sigaddset(&blocked, SIGUSR1), sigprocmask(SIG_BLOCK, &blocked, 0);
	signal(SIGUSR1, on_signal), raise(SIGUSR1);
	SHOW(pselect(0, 0, 0, 0, &(struct timespec){0, 1000}, 0)), SHOW(pselect(0, 0, 0, 0, 0, &none));
}
