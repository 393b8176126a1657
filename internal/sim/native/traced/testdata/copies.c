// Each argument leads to a state that is hard to copy.
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/socket.h>
#include <unistd.h>

static void lock(void) {
	pthread_mutex_t *m = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	pthread_mutexattr_t a;
	pthread_mutexattr_init(&a);
	pthread_mutexattr_setpshared(&a, PTHREAD_PROCESS_SHARED);
	pthread_mutexattr_setrobust(&a, PTHREAD_MUTEX_ROBUST);
	pthread_mutex_init(m, &a);
	if (fork()) usleep(1000);
	if (pthread_mutex_lock(m) == EOWNERDEAD) puts("owner died"), exit(0);
}

static void message(void) {
	int pair[2];
	socketpair(AF_UNIX, SOCK_STREAM, 0, pair);
	struct cmsghdr control[2] = {{.cmsg_len = CMSG_LEN(4), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS}};
	struct iovec data = {"x", 1};
	struct msghdr m = {.msg_iov = &data, .msg_iovlen = 1, .msg_control = control, .msg_controllen = CMSG_SPACE(4)};
	sendmsg(pair[0], &m, 0); // passes descriptor 0
}

int main(int argc, char **argv) {
	char *state = argv[1];
	if (!strcmp(state, "count")) {
		int *count = shmat(shmget(1, 4096, IPC_CREAT | 0600), 0, 0);
		printf("%d\n", (*count)++);
		return 0;
	}
	if (!strcmp(state, "lock")) lock();
	if (!strcmp(state, "message")) message();
	if (!strcmp(state, "inherit")) memset(malloc(16 << 20), 1, 16 << 20), fork();
	if (!strcmp(state, "vfork") && !vfork()) sleep(2), _exit(0);
	if (!strcmp(state, "epoll")) {
		int ep = epoll_create(1);
		if (!fork()) epoll_ctl(ep, EPOLL_CTL_ADD, eventfd(0, 0), &(struct epoll_event){EPOLLIN}), sleep(2), _exit(0);
	}
	sleep(5);
	puts("done");
}
