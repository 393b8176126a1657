// Unix sockets: their types, names, credentials, and the descriptors that they pass.
#include "check.h"
#include <stddef.h>
#include <sys/un.h>

static int ends[2], flags;
static char data[1 << 20];

static void types(int type) {
	int unread, own;
	socketpair(AF_UNIX, type | SOCK_NONBLOCK, 0, ends);
	getsockopt(ends[0], SOL_SOCKET, SO_TYPE, &own, &(socklen_t){sizeof own});
	write(ends[1], "abc", 3), write(ends[1], "", 0), write(ends[1], "de", 2), ioctl(ends[0], FIONREAD, &unread);
	SHOW(own), SHOW(unread), SHOW(recv(ends[0], data, 9, MSG_PEEK)), SHOW(read(ends[0], data, 2));
	for (int i = 0; i < 3; i++) SHOW(read(ends[0], data, 9));
	close(ends[1]);
	SHOW(read(ends[0], data, 9)), SHOW(send(ends[0], "a", 1, MSG_NOSIGNAL));
}

static void endings(void) {
	socketpair(AF_UNIX, SOCK_STREAM, 0, ends), shutdown(ends[1], SHUT_WR);
	SHOW(read(ends[0], data, 1)), SHOW(write(ends[0], "a", 1));
	shutdown(ends[1], SHUT_RD);
	SHOW(send(ends[0], "a", 1, MSG_NOSIGNAL)), SHOW(read(ends[1], data, 9));
	socketpair(AF_UNIX, SOCK_STREAM, 0, ends), write(ends[0], "a", 1), close(ends[1]);
	SHOW(read(ends[0], data, 1)), SHOW(read(ends[0], data, 1));
	socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
	SOON(write(ends[1], data, sizeof data));
	SHOW(recv(ends[0], data, sizeof data, MSG_WAITALL)), wait(0);
	struct stat one, other;
	fstat(ends[0], &one), fstat(ends[1], &other), SHOW(one.st_ino != other.st_ino);
}

static void names(void) {
	struct sockaddr_un server = {AF_UNIX, "server"}, client = {AF_UNIX}, from = {0};
	socklen_t size = sizeof from;
	int in = socket(AF_UNIX, SOCK_DGRAM, 0), out = socket(AF_UNIX, SOCK_DGRAM, 0);
	sprintf(client.sun_path + 1, "calls %d", getpid());
	SHOW(sendto(out, "a", 1, 0, (void *)&server, sizeof server)), SHOW(write(out, "a", 1));
	SHOW(bind(in, (void *)&server, sizeof server)), SHOW(bind(out, (void *)&client, sizeof client));
	SHOW(sendto(out, "abc", 3, 0, (void *)&server, sizeof server));
	SHOW(recvfrom(in, data, 1, MSG_TRUNC, (void *)&from, &size)), SHOW(size), SHOW(!memcmp(&from, &client, size));
	SHOW(connect(in, (void *)&from, size)), SHOW(write(in, "de", 2)), SHOW(recvfrom(out, data, 9, 0, (void *)&from, &size)), SHOW(size);
	SHOW(connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&server, sizeof server));
	close(in);
	SHOW(sendto(out, "a", 1, 0, (void *)&server, sizeof server));

	struct ucred peer;
	unlink("server"), in = socket(AF_UNIX, SOCK_STREAM, 0), out = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
	bind(in, (void *)&server, sizeof server), listen(in, 1);
	SHOW(connect(out, (void *)&server, sizeof server)), SHOW(connect(out, (void *)&server, sizeof server));
	getsockopt(accept(in, 0, 0), SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer});
	SHOW(peer.pid == getpid() && peer.uid == getuid());
}

static union { struct cmsghdr header; char bytes[64]; } control;

// pass sends a byte with a descriptor, and closes that.
static int pass(int fd) {
	control.header = (struct cmsghdr){CMSG_LEN(sizeof fd), SOL_SOCKET, SCM_RIGHTS};
	memcpy(CMSG_DATA(&control.header), &fd, sizeof fd);
	int n = sendmsg(ends[1], &(struct msghdr){0, 0, &(struct iovec){"x", 1}, 1, &control, CMSG_SPACE(sizeof fd)}, 0);
	return n < 0 ? n : (close(fd), n);
}

// take returns the number of bytes. first returns the first number in their control message.
static int take(size_t room) {
	struct msghdr m = {0, 0, &(struct iovec){data, 9}, 1, &control, room};
	int n = recvmsg(ends[0], &m, MSG_CMSG_CLOEXEC);
	return flags = m.msg_flags & MSG_CTRUNC, n;
}
static int first(void) { return *(int *)CMSG_DATA(&control.header); }

static void descriptors(void) {
	int piped[2], paired[2];
	socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
	SHOW(pass(999));
	SOON(pipe2(piped, O_NONBLOCK); write(piped[1], "abc", 3); pass(piped[0]));
	wait(0), write(ends[1], "y", 1);
	SHOW(take(sizeof control)), SHOW(fcntl(first(), F_GETFD)), SHOW(fcntl(first(), F_GETFL) & O_NONBLOCK);
	SHOW(read(first(), data, 9)), SHOW(read(first(), data, 9)), SHOW(take(0));

	socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, paired), pass(paired[1]);
	SHOW(read(paired[0], data, 1)); // the message keeps it open
	take(sizeof control), write(first(), "ab", 2), pass(first());
	SHOW(read(paired[0], data, 9)), SHOW(take(0)), SHOW(flags), SHOW(read(paired[0], data, 1));

	setsockopt(ends[0], SOL_SOCKET, SO_PASSCRED, &(int){1}, sizeof(int));
	SOON(write(ends[1], "a", 1));
	SHOW(take(sizeof control)), SHOW(control.header.cmsg_type), SHOW(first() == wait(0));

	pipe(piped), pass(piped[1]), close(ends[0]);
	SHOW(read(piped[0], data, 1));
}

int main(void) { types(SOCK_STREAM), types(SOCK_DGRAM), types(SOCK_SEQPACKET), endings(), names(), descriptors(); }
