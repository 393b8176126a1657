// inotify.
#include "check.h"
#include <sys/inotify.h>

static int fd;

static void show_events(void) {
	char all[4096] __attribute__((aligned(8)));
	int unread, n;
	ioctl(fd, FIONREAD, &unread);
	SHOW(unread), SHOW(n = read(fd, all, sizeof all));
	for (int at = 0; at < n;) {
		struct inotify_event *e = (void *)(all + at);
		printf("%d %#x %d %s\n", e->wd, e->mask, e->cookie != 0, e->len ? e->name : "");
		at += sizeof *e + e->len;
	}
	fflush(stdout);
}

int main(void) {
	fd = inotify_init1(IN_NONBLOCK), mkdir("dir", 0700);
	SHOW(inotify_add_watch(fd, "none", IN_MODIFY)), SHOW(inotify_add_watch(fd, "dir", IN_ALL_EVENTS)), show_events();
	int file = open("dir/a", O_CREAT | O_TRUNC | O_RDWR, 0600);
	write(file, "a", 1), write(file, "b", 1), pread(file, &(char){0}, 1, 0), fchmod(file, 0644), close(file);
	rename("dir/a", "dir/b"), mkdir("dir/sub", 0700), rmdir("dir/sub"), show_events();

	SHOW(inotify_add_watch(fd, "dir", IN_DELETE)), SHOW(inotify_add_watch(fd, "dir/b", IN_ONLYDIR | IN_MODIFY));
	SHOW(inotify_add_watch(fd, "dir/b", IN_ALL_EVENTS)), unlink("dir/b"), show_events();

	inotify_add_watch(fd, "dir", IN_CREATE | IN_ONESHOT);
	SOON(symlink("x", "dir/c"); symlink("x", "dir/d"));
	SHOW(poll(&(struct pollfd){fd, POLLIN}, 1, -1)), wait(0), show_events();
	SHOW(inotify_rm_watch(fd, inotify_add_watch(fd, "dir", IN_CREATE))), SHOW(inotify_rm_watch(fd, 99)), show_events();
}
