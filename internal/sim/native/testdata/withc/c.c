#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>
#include "_cgo_export.h"

static int early[3];

__attribute__((constructor)) static void construct(void) {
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
