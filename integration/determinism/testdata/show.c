#define _GNU_SOURCE
#include <cpuid.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <time.h>
#include <unistd.h>
#include <x86intrin.h>

static volatile int finished;

static void *count(void *name) {
	for (int i = 0; i < 20; i++) sched_yield(), putchar(*(char *)name);
	usleep(100);
	__sync_fetch_and_add(&finished, 1);
	return 0;
}

int main(void) {
	pthread_t t;
	for (int i = 0; i < 3; i++) pthread_create(&t, 0, count, "abc" + i);
	while (finished < 3) {}

	unsigned a, b, c, d, core;
	unsigned long entropy;
	struct rusage usage;
	struct sysinfo info;
	__cpuid(1, a, b, c, d);
	asm volatile("rdrand %0" : "=r"(entropy));
	getrusage(RUSAGE_SELF, &usage), sysinfo(&info);
	printf("\n%lx %x %x %d %llu", entropy, arc4random(), b, sched_getcpu(), __rdtscp(&core));
	printf(" %u %ld %ld %ld %lu %ld\n", core, clock(), usage.ru_maxrss, usage.ru_minflt, info.freeram, info.uptime);
	printf("%p %p %p %p %lx\n", main, &t, malloc(1), malloc(1 << 24), t);
	fflush(stdout);
	return system("env; pwd; id; umask; ulimit -a; date; nproc; uname -a; ls -lia --full-time . /suite; df . ;"
		"cat /proc/self/maps /proc/self/stat /proc/self/status /proc/meminfo /proc/loadavg /proc/cpuinfo; echo done");
}
