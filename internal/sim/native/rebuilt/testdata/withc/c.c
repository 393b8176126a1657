#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>
#include "_cgo_export.h"

static int early[3];

static void report(int signal) {
	dprintf(1, "crashed\n");
	_exit(1);
}

__attribute__((constructor)) static void construct(void) {
	if (getenv("EARLY")) signal(SIGSEGV, report);
	if (getenv("REAL")) {
		early[0] = open(getenv("REAL"), O_WRONLY | O_TRUNC);
		early[1] = unlink(getenv("REAL"));
		early[2] = socket(AF_INET, SOCK_STREAM, 0);
	}
}

static void *nothing(void *p) { return p; }

void look(void) {
	pthread_t thread;
	sleep(60);
	dprintf(1, "early %d %d %d, file %d, time %ld, thread %d\n", early[0], early[1], early[2],
		open(getenv("REAL"), O_RDONLY), time(NULL), pthread_create(&thread, NULL, nothing, NULL) == 0);
}

void save(void) {
	int fd = open("saved", O_WRONLY | O_CREAT, 0600);
	dprintf(fd, "data");
	dprintf(1, "written\n");
	fsync(fd);
	dprintf(1, "synced\n");
}

// handle writes to a mapping between syncs, while it has a handler for SIGSEGV. Then it really crashes.
void handle(void) {
	int fd = open("mapped", O_RDWR | O_CREAT | O_SYNC, 0600);
	char text[4] = "";
	ftruncate(fd, 1 << 20);
	volatile char *mapped = mmap(NULL, 1 << 20, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (!getenv("EARLY")) signal(SIGSEGV, report);
	mapped[0] = 'a';
	long written = pwrite(fd, "b", 1, 1);
	mapped[2] = 'c';
	read(fd, text, 3);
	dprintf(1, "%ld %s\n", written, text);
	mprotect((char *)mapped, 1, PROT_READ);
	mapped[0] = 'd';
}

int call(int n) {
	volatile int kept = n;
	back(n);
	return kept;
}

static sem_t posted;

void post(void) { sem_post(&posted); }

int await(void) {
	struct timespec deadline = {time(NULL) + 10};
	return sem_timedwait(&posted, &deadline);
}

long fill(int fd) {
	static char data[200000];
	return write(fd, data, sizeof data);
}
