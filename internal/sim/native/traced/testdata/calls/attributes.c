// The newer and the older calls for files.
#include "check.h"
#include <sys/uio.h>
#include <utime.h>

int main(void) {
	struct statx x;
	struct stat s;
	char got[9];
	int file = open("file", O_CREAT | O_RDWR, 0600);
	SHOW(pwritev2(file, &(struct iovec){"abc", 3}, 1, -1, 0)), SHOW(pwritev2(file, &(struct iovec){"de", 2}, 1, 5, 0));
	SHOW(preadv2(file, &(struct iovec){got, 9}, 1, -1, 0)), SHOW(preadv2(file, &(struct iovec){got, 9}, 1, 1, 0));

	SHOW(syscall(SYS_utime, "file", &(struct utimbuf){1000, 2000})), SHOW(statx(file, "", AT_EMPTY_PATH, STATX_BASIC_STATS, &x));
	SHOW(x.stx_size), SHOW(x.stx_mode), SHOW(x.stx_atime.tv_sec), SHOW(x.stx_mtime.tv_sec);
	SHOW(syscall(SYS_utimes, "file", (struct timeval[]){{1, 2}, {3, 4}})), stat("file", &s);
	SHOW(s.st_mtim.tv_nsec), SHOW(s.st_ino == x.stx_ino), SHOW(statx(AT_FDCWD, "none", 0, 0, &x));
	SHOW(stat("/dev/null", &s)), SHOW(s.st_rdev);

	SHOW(mkdir("dir", 0700)), SHOW(fchdir(file)), SHOW(fchdir(open("dir", O_PATH))), SHOW(access("../file", R_OK));
	SHOW(mknod("empty", S_IFREG | 0600, 0)), SHOW(stat("../dir/empty", &s)), SHOW(s.st_mode);

	char cwd[4096];
	mkdir("inner", 0700), symlink("dir/inner", "../link");
	SHOW(chdir("../link")), puts(strrchr(getcwd(cwd, sizeof cwd), '/'));
	SHOW(chdir("..")), SHOW(access("empty", F_OK));
}
