// The argument names a bug. With any other argument, the program is correct, and prints hello.
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

char *bug;
int counter, done;
pthread_mutex_t lock;
sigjmp_buf recovery;

int is(char *name) { return !strcmp(bug, name); }

int parse(volatile int *p) { return *p; }

void loop(void) {
	sleep(2);
	for (volatile long i = 0;; i++) {}
}

void handle(int s) {
	if (is("recovers")) siglongjmp(recovery, 1);
	if (is("handler-aborts")) abort();
	kill(getpid(), s);
}

void *count(void *unused) {
	usleep(1000);
	if (!is("race")) pthread_mutex_lock(&lock);
	counter++;
	if (!is("race") && !is("deadlock")) pthread_mutex_unlock(&lock);
	__atomic_store_n(&done, 1, __ATOMIC_RELAXED);
	return 0;
}

int main(int argc, char **argv) {
	bug = argv[1];
	char *text = malloc(9);
	free(text);
	if (is("freed")) return text[1];
	if (is("segv")) return parse(0);
	if (is("overflow")) counter = argc + __INT_MAX__;
	if (is("loop")) loop();
	if (is("child")) return system("echo options:$ASAN_OPTIONS");
	if (is("reraise") || is("handler-aborts") || is("recovers")) {
		sigaction(SIGSEGV, &(struct sigaction){.sa_handler = handle, .sa_flags = SA_NODEFER | SA_RESETHAND}, 0);
		if (!sigsetjmp(recovery, 1)) parse(0);
		abort();
	}
	pthread_t threads[2];
	for (int i = 0; i < 2; i++) pthread_create(&threads[i], 0, count, 0);
	if (is("spin")) while (!__atomic_load_n(&done, __ATOMIC_RELAXED)) {}
	for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
	int fd = open("data", O_CREAT | O_RDWR, 0600);
	write(fd, "jello", 5);
	text = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	text[0] = 'h';
	puts(text);
	return munmap(text, 4096);
}
