// The sizes of pipes, FIFOs, and the calls that copy between descriptors.
#include "check.h"
#include <sys/sendfile.h>

static int ends[2];
static char data[1 << 20], got[1 << 20];

static int events(int fd) {
	struct pollfd p = {fd, POLLIN | POLLOUT};
	return poll(&p, 1, 0), p.revents;
}

static void sizes(void) {
	pipe2(ends, O_NONBLOCK);
	SHOW(fcntl(ends[0], F_GETPIPE_SZ)), SHOW(fcntl(ends[0], F_SETPIPE_SZ, 100000)), SHOW(write(ends[1], data, sizeof data));
	SHOW(fcntl(ends[1], F_SETPIPE_SZ, 1)), SHOW(fcntl(open(".", O_RDONLY), F_GETPIPE_SZ));
}

static void fifos(void) {
	SHOW(mkfifo("fifo", 0600)), SHOW(mkfifo("fifo", 0600)), SHOW(open("fifo", O_WRONLY | O_NONBLOCK));
	int in = open("fifo", O_RDONLY | O_NONBLOCK);
	SHOW(events(in)), SHOW(read(in, got, 1));
	int out = open("fifo", O_WRONLY);
	SHOW(read(in, got, 1)), write(out, "lost", 4), close(out);
	SHOW(events(in)), close(in);

	SOON(write(open("fifo", O_WRONLY | O_TRUNC), "abc", 3));
	in = open("fifo", O_RDONLY);
	SHOW(read(in, got, 9)), SHOW(read(in, got, 9)), close(in), wait(0);
	SOON(SHOW(read(open("fifo", O_RDONLY), got, 9)));
	write(open("fifo", O_WRONLY), "de", 2), wait(0);
	SHOW(events(open("fifo", O_RDWR)));
}

static void copies(void) {
	int file = open("file", O_CREAT | O_RDWR, 0600), other = open("other", O_CREAT | O_RDWR, 0600);
	off_t from = 5, to = 100;
	for (int i = 0; i < sizeof data; i++) data[i] = i % 251;
	write(file, data, sizeof data), lseek(file, 0, SEEK_SET), socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
	SOON(recv(ends[0], got, sizeof got, MSG_WAITALL); SHOW(!memcmp(data, got, sizeof got)));
	long sent = sendfile(ends[1], file, 0, 2 * sizeof data);
	wait(0);
	SHOW(sent), SHOW(sendfile(ends[1], file, &from, 10)), SHOW(from), SHOW(lseek(file, 0, SEEK_CUR));

	int piped[2];
	pipe(piped);
	SHOW(splice(piped[0], 0, other, 0, 9, SPLICE_F_NONBLOCK)), SHOW(splice(file, 0, other, 0, 9, 0));
	SHOW(splice(ends[0], 0, piped[1], 0, 99, 0)), SHOW(splice(piped[0], 0, other, &to, 4, 0)), SHOW(read(piped[0], got, 99));
	SHOW(copy_file_range(file, &from, other, &to, 7, 0)), SHOW(from), SHOW(to), SHOW(copy_file_range(file, 0, other, 0, 7, 0));
	SHOW(pread(other, got, 99, 100)), SHOW(got[0]), SHOW(got[4]);
	SHOW(copy_file_range(file, 0, piped[1], 0, 1, 0)), SHOW(sendfile(open("other", O_WRONLY | O_APPEND), file, &from, 1));
	SHOW(copy_file_range(file, &(off_t){0}, other, &(off_t){0}, sizeof data, 0));
}

int main(void) { sizes(), fifos(), copies(); }
