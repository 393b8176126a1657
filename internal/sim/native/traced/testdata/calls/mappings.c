// Memory that a plain fork would lose or share. The pauses let a test copy the process.
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>
#include <wait.h>

enum { page = 4096, rw = PROT_READ | PROT_WRITE };

int main(void) {
	char *own = mmap(0, 2 * page, rw, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	madvise(own, page, MADV_DONTFORK);
	madvise(own + page, page, MADV_WIPEONFORK);
	char *shared = mmap(0, 2 * page, rw, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	shared[0] = shared[page] = 10;
	mmap(shared, page, rw, MAP_SHARED | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
	int fd = open("file", O_RDWR | O_CREAT, 0600);
	ftruncate(fd, page);
	char *file = mmap(0, page, rw, MAP_SHARED, fd, 0);
	for (int i = 0; i < 5; i++) {
		struct timespec now;
		for (int j = 0; j < 60; j++) clock_gettime(CLOCK_MONOTONIC, &now);
		printf("%d %d %d %d %d\n", own[0]++, own[page]++, shared[0]++, shared[page]++, file[0]++);
		for (int j = 0; j < 60; j++) clock_gettime(CLOCK_MONOTONIC, &now);
		usleep(50);
	}
	if (!fork()) _exit(own[page]);
	int status;
	wait(&status);
	printf("the child has %d\n", WEXITSTATUS(status));
}
