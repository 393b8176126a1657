// Each program in this directory runs on Linux and on a simulated machine, and must print the same on both.
// It runs in an empty directory, and may sleep only briefly.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define CHECK(name, holds) (printf("%s %s\n", (holds) ? "ok" : "WRONG", name), fflush(stdout))
#define FAILS(call, error) ((long)(call) == -1 && errno == (error))

// SHOW prints an expression with its value, or with errno if that is negative.
#define SHOW(value) show_value(#value, value)

static inline void show_value(const char *name, long value) {
	printf(value < 0 ? "%s: errno %ld\n" : "%s: %ld\n", name, value < 0 ? errno : value);
	fflush(stdout);
}

// IN_CHILD runs some statements in a new process, and returns its ID.
#define IN_CHILD(...) ({ pid_t child_ = fork(); if (!child_) { __VA_ARGS__; _exit(0); } child_; })

// SOON is IN_CHILD after a moment, in which the parent can begin to wait.
#define SOON(...) IN_CHILD(usleep(5000); __VA_ARGS__)

static inline int status_of(pid_t child) {
	int status = -1;
	while (FAILS(waitpid(child, &status, 0), EINTR)) {}
	return status;
}

static inline void handle(int s, void (*handler)(int), int flags) {
	sigaction(s, &(struct sigaction){.sa_handler = handler, .sa_flags = flags}, 0);
}

static inline sigset_t only(int s) {
	sigset_t set;
	sigemptyset(&set), sigaddset(&set, s);
	return set;
}

static inline double now(void) {
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

static inline void *shared_page(void) { return mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0); }
