// Waits until another thread or a signal sets a flag after 50 ms. The first argument selects how.
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <x86intrin.h>

static volatile int done;
static pthread_spinlock_t lock;

static void finish(int _) { done = 1; }

static void *finish_later(void *_) {
	usleep(50000);
	pthread_spin_lock(&lock), done = 1, pthread_spin_unlock(&lock);
	return 0;
}

static long microseconds(void) {
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1000000 + t.tv_nsec / 1000;
}

int main(int count, char **args) {
#define IN(mode) if (!strcmp(args[1], mode))
	pthread_t t;
	long began = microseconds();
	pthread_spin_init(&lock, 0);
	IN("signal") signal(SIGALRM, finish), ualarm(50000, 0);
	else pthread_create(&t, 0, finish_later, 0);

	IN("signal") while (!done) {}
	IN("flag") while (!done) _mm_pause();
	IN("lock") for (int seen = 0; !seen; pthread_spin_unlock(&lock)) pthread_spin_lock(&lock), seen = done;
	IN("yield") while (!done) sched_yield();
	IN("clock") while (!done) microseconds();
	IN("counter") while (!done) __rdtsc();

	// These are no spins, although their general registers repeat.
	static long laps;
	long computes = microseconds();
	IN("memory") asm volatile("1: incq %0; testq $1 << 27, %0; .rept 8; nop; .endr; jz 1b" : "+m"(laps));
	IN("vector") for (double x = 0; x < 2e8; x++) asm volatile("" : "+x"(x));

	long now = microseconds(), took = (now - began) / 1000;
	long most = strcmp(args[1], "lock") ? 100 : 1000; // the spinner may be parked with the lock several times
	puts(!done && now - computes <= 1 ? "computed" : done && took >= 50 && took < most ? "waited" : "WRONG");
}
