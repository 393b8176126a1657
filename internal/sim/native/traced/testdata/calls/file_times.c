// Which calls change the mtime and the ctime of files and directories.
#include "check.h"
#include <linux/aio_abi.h>
#include <sys/sendfile.h>
#include <sys/uio.h>
#include <sys/un.h>

// Each call gets a new directory with these entries.
enum { file, other, dir, sub, fifo, soft, entries };
static const char *names[entries] = {"file", "other", ".", "sub", "fifo", "soft"};
static int fd[entries];
static struct stat before[entries];

static int64_t nanos(struct timespec t) { return t.tv_sec * 1000000000 + t.tv_nsec; }

// next_tick waits until the coarse clock, from which files get their times, has passed the present.
static void next_tick(void) {
	struct timespec start, t;
	clock_gettime(CLOCK_REALTIME, &start);
	do usleep(100), clock_gettime(CLOCK_REALTIME_COARSE, &t);
	while (nanos(t) <= nanos(start));
}

static void prepare(void) {
	mkdir("next", 0700), chdir("next");
	mkdir("sub", 0700), mkfifo("fifo", 0600), symlink("file", "soft");
	for (int i = 0; i < entries; i++) {
		int is_regular = i == file || i == other;
		fd[i] = open(names[i], is_regular || i == fifo ? O_RDWR | O_CREAT : O_PATH | O_NOFOLLOW, 0600);
		if (is_regular) pwrite(fd[i], "text", 4, 0);
	}
	link("other", "alias"); // file systems differ on the times of a file that loses its last name
	for (int i = 0; i < entries; i++) fstat(fd[i], &before[i]);
	next_tick();
}

static void show_changes(const char *call, long result) {
	printf("%s: errno %d", call, result < 0 ? errno : 0);
	for (int i = 0; i < entries; i++) {
		struct stat s;
		fstat(fd[i], &s), close(fd[i]);
		if (!s.st_nlink) continue;
		if (nanos(s.st_mtim) != nanos(before[i].st_mtim)) printf(", mtime of %s", names[i]);
		if (nanos(s.st_ctim) > nanos(before[i].st_ctim)) printf(", ctime of %s", names[i]);
		if (nanos(s.st_ctim) < nanos(before[i].st_ctim)) printf(", WRONG ctime of %s", names[i]);
	}
	puts("");
}

#define TRY(call) (prepare(), show_changes(#call, call))

static long write_with_aio(void) {
	aio_context_t context = 0;
	struct iocb request = {.aio_lio_opcode = IOCB_CMD_PWRITE, .aio_fildes = fd[file], .aio_buf = (long)"x", .aio_nbytes = 1};
	syscall(SYS_io_setup, 1, &context), syscall(SYS_io_submit, context, 1, &(struct iocb *){&request});
	return syscall(SYS_io_getevents, context, 1, 1, &(struct io_event){0}, 0);
}

static void change_content(void) {
	char byte = 0;
	struct iovec one = {&byte, 1};
	TRY(write(fd[file], "x", 1)), TRY(pwrite(fd[file], "x", 1, 9)), TRY(write(fd[fifo], "x", 1));
	TRY(writev(fd[file], &one, 1)), TRY(pwritev(fd[file], &one, 1, 0)), TRY(write_with_aio());
	TRY(sendfile(fd[file], fd[other], 0, 1)), TRY(copy_file_range(fd[other], 0, fd[file], 0, 1, 0));
	TRY(truncate("file", 1)), TRY(ftruncate(fd[file], 4)), TRY(creat("file", 0600));
	TRY(fallocate(fd[file], 0, 0, 9000)), TRY(fallocate(fd[file], FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, 2));
	TRY(write(fd[file], "", 0)), TRY(read(fd[file], &byte, 1)), TRY(fsync(fd[file])), TRY(ftruncate(fd[file], -1));
}

static void change_attributes(void) {
	struct timespec old = {1}, omit = {0, UTIME_OMIT};
	struct timespec both[] = {old, old}, only_atime[] = {old, omit}, neither[] = {omit, omit};
	TRY(fchmod(fd[file], 0600)), TRY(chmod("soft", 0644)), TRY(chmod("sub", 0755));
	TRY(fchown(fd[file], getuid(), -1)), TRY(chown("file", -1, -1)), TRY(lchown("soft", -1, getgid()));
	TRY(futimens(fd[file], both)), TRY(futimens(fd[file], only_atime)), TRY(futimens(fd[file], neither));
	TRY(syscall(SYS_utime, "file", 0)), TRY(syscall(SYS_utimes, "file", 0));
}

static void change_names(void) {
	struct sockaddr_un name = {AF_UNIX, "new"};
	TRY(creat("new", 0600)), TRY(mkdir("new", 0700)), TRY(mkfifo("new", 0600)), TRY(symlink("file", "new"));
	TRY(bind(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&name, sizeof name));
	TRY(link("file", "sub/new")), TRY(unlink("other")), TRY(rmdir("sub"));
	TRY(rename("file", "sub/new")), TRY(rename("file", "other")), TRY(rename("sub", "new"));
	TRY(renameat2(AT_FDCWD, "file", AT_FDCWD, "other", RENAME_EXCHANGE));
	TRY(rename("other", "alias")), TRY(link("file", "other")), TRY(open("file", O_RDWR | O_CREAT, 0600));
}

int main(void) {
	change_content(), change_attributes(), change_names();

	// A worker of gunicorn shows in this way that it is alive.
	struct stat created, removed, changed;
	int heartbeat = creat("heartbeat", 0600);
	fstat(heartbeat, &created), unlink("heartbeat"), fstat(heartbeat, &removed);
	next_tick(), fchmod(heartbeat, 1), fstat(heartbeat, &changed);
	CHECK("a new file", nanos(created.st_ctim) >= nanos(created.st_mtim));
	CHECK("a file without a name", nanos(changed.st_ctim) > nanos(removed.st_ctim));
}
