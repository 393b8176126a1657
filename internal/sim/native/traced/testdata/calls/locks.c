// Locks: those of a process, and those of an open file, after fork and exec.
#include "check.h"
#include <sys/file.h>

static int lock(int fd, int command) { return fcntl(fd, command, &(struct flock){.l_type = F_WRLCK}); }
static int open_file(void) { return open("file", O_RDWR | O_CREAT, 0600); }

// TAKEN reports whether a lock fails in another process, which opens the file anew.
#define TAKEN(attempt) (status_of(IN_CHILD(int fd = open_file(); _exit((attempt) < 0))) != 0)

int main(int count, char **args) {
	if (count > 1) return !TAKEN(lock(fd, F_SETLK));
	int fd = open_file();
	SHOW(lock(fd, F_SETLK)), SHOW(lock(open_file(), F_OFD_SETLK));
	SHOW(status_of(IN_CHILD(_exit(lock(fd, F_SETLK) < 0)))); // a child does not inherit it
	SHOW(TAKEN(lock(fd, F_SETLK))), close(open_file()), SHOW(TAKEN(lock(fd, F_SETLK)));
	SHOW(status_of(IN_CHILD(lock(fd, F_SETLK); execl(args[0], args[0], "again", NULL))));
	SHOW(TAKEN(lock(fd, F_SETLK)));

	SHOW(status_of(IN_CHILD(flock(fd, LOCK_EX); lock(fd, F_OFD_SETLK)))); // these outlive the child
	SHOW(TAKEN(flock(fd, LOCK_SH | LOCK_NB))), SHOW(TAKEN(lock(fd, F_SETLK))), SHOW(flock(fd, LOCK_EX | LOCK_NB));
	pid_t heir = SOON();
	close(fd), SHOW(flock(open_file(), LOCK_EX)), SHOW(status_of(heir)), SHOW(TAKEN(lock(fd, F_SETLK)));
}
