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

// Reads the time stamp counter in several stack frames.
__attribute__((noinline)) static void time_work(int depth) {
	if (depth > 0) time_work(depth - 1);
	__rdtsc();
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
	IN("frames") while (!done) time_work(2);
	// BTS with a register can write far from its operand: here, 1 MiB behind it.
	static long bits[1 << 18];
	IN("bit") while (!done) asm volatile("btsq %1, %0" : "+m"(bits) : "r"(8L << 20));

	// These are no spins, although their general registers repeat.
	static long laps;
	long computes = microseconds();
	IN("memory") asm volatile("1: incq %0; testq $1 << 27, %0; .rept 8; nop; .endr; jz 1b" : "+m"(laps));
	static __thread long own_laps;
	IN("thread") asm volatile("1: incq %0; testq $1 << 27, %0; .rept 8; nop; .endr; jz 1b" : "+m"(own_laps));
	IN("anywhere") asm volatile("1: btsq %2, %1; incq %0; testq $1 << 25, %0; .rept 8; nop; .endr; jz 1b"
		: "+m"(laps), "+m"(bits) : "r"(8L << 20));
	IN("vector") for (double x = 0; x < 2e8; x++) asm volatile("" : "+x"(x));

	IN("timed") {
		for (int i = 0; i < 2000; i++) time_work(2);
		return puts(microseconds() - computes < 50000 ? "worked" : "WRONG") < 0;
	}
	IN("calls") {
		for (int i = 0; i < 1000; i++) getppid();
		return 0;
	}

	long now = microseconds(), took = (now - began) / 1000;
	long most = strcmp(args[1], "lock") ? 100 : 1000; // the spinner may be parked with the lock several times
	puts(!done && now - computes <= 1 ? "computed" : done && took >= 50 && took < most ? "waited" : "WRONG");
}
