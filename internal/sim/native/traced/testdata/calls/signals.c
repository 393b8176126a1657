#include "check.h"
#include <setjmp.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <ucontext.h>

static volatile int caught, calls;
static int ends[2];
static siginfo_t latest;
static sigjmp_buf back;
static char other_stack[1 << 16], *guarded;

static void note(int s) { caught = s, calls++; }
static void feed(int s) { caught = write(ends[1], "x", 1); }
static void note_info(int s, siginfo_t *info, void *_) { latest = *info, calls++; }
static void leave(int s) { siglongjmp(back, (char *)&s > other_stack && (char *)&s < other_stack + sizeof other_stack ? 2 : 1); }
static void unguard(int s, siginfo_t *info, void *_) {
	latest = *info, mprotect(guarded, 4096, PROT_READ | PROT_WRITE);
	asm volatile("pxor %%xmm7, %%xmm7" ::: "xmm7");
}
static void skip(int s, siginfo_t *info, void *context) { ((ucontext_t *)context)->uc_mcontext.gregs[REG_RIP] += 2; }
static void handle_info(int s, void (*h)(int, siginfo_t *, void *)) {
	sigaction(s, &(struct sigaction){.sa_sigaction = h, .sa_flags = SA_SIGINFO}, 0);
}
static void alarm_every(int microseconds) { setitimer(ITIMER_REAL, &(struct itimerval){{0, microseconds}, {0, microseconds}}, 0); }
static int recurse(volatile char *above) { volatile char here[1000] = {*above}; return here[0] ? 0 : recurse(here) + 1; }
static void *await(void *set) { int s; return sigwait(set, &s), (void *)(long)s; }

int main(void) {
	char c;
	if (pipe(ends)) return 1;
	handle(SIGALRM, note, 0), alarm_every(10000);
	CHECK("EINTR", FAILS(read(ends[0], &c, 1), EINTR) && caught == SIGALRM);
	handle(SIGALRM, note, SA_RESTART);
	struct timespec rest;
	CHECK("a sleep is never restarted", FAILS(nanosleep(&(struct timespec){100}, &rest), EINTR) && rest.tv_sec > 50);
	handle(SIGALRM, feed, SA_RESTART);
	CHECK("SA_RESTART", read(ends[0], &c, 1) == 1);
	alarm_every(0);
	CHECK("alarm", alarm(100) == 0 && alarm(0) == 100);

	sigset_t set = only(SIGUSR1), old, pending;
	sigprocmask(SIG_BLOCK, &set, &old);
	handle(SIGUSR1, note, 0), calls = 0, raise(SIGUSR1), raise(SIGUSR1), sigpending(&pending);
	CHECK("a blocked signal waits", calls == 0 && sigismember(&pending, SIGUSR1));
	CHECK("sigsuspend", FAILS(sigsuspend(&old), EINTR) && calls == 1);
	raise(SIGUSR1);
	CHECK("the mask of ppoll", calls == 1 && FAILS(ppoll(0, 0, 0, &old), EINTR) && calls == 2);
	raise(SIGUSR1);
	CHECK("ppoll without a wait", FAILS(ppoll(0, 0, &(struct timespec){0}, &old), EINTR) && calls == 3);
	raise(SIGUSR1);
	CHECK("pselect without a wait", FAILS(pselect(0, 0, 0, 0, &(struct timespec){0}, &old), EINTR) && calls == 4);
	CHECK("sigtimedwait", FAILS(sigtimedwait(&set, 0, &(struct timespec){0, 1000000}), EAGAIN));

	pthread_t t;
	void *result;
	pthread_create(&t, 0, await, &set), kill(getpid(), SIGUSR1), pthread_join(t, &result);
	CHECK("sigwait in a thread", (long)result == SIGUSR1);
	struct signalfd_siginfo info;
	pid_t child = IN_CHILD(usleep(1000), kill(getppid(), SIGUSR1));
	CHECK("signalfd", read(signalfd(-1, &set, 0), &info, sizeof info) == sizeof info && info.ssi_pid == child && !status_of(child));

	set = only(SIGRTMIN), sigprocmask(SIG_BLOCK, &set, 0), handle_info(SIGRTMIN, note_info), calls = 0;
	for (int i = 1; i <= 3; i++) sigqueue(getpid(), SIGRTMIN, (union sigval){i});
	sigprocmask(SIG_UNBLOCK, &set, 0);
	CHECK("real-time signals queue", calls == 3 && latest.si_value.sival_int == 3 && latest.si_code == SI_QUEUE);

	timer_t timer;
	sigprocmask(SIG_BLOCK, &set, 0);
	timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_signo = SIGRTMIN, .sigev_value = {42}}, &timer);
	timer_settime(timer, 0, &(struct itimerspec){{0, 1000000}, {0, 1000000}}, 0), usleep(10000);
	CHECK("a timer overruns", sigwaitinfo(&set, &latest) == SIGRTMIN && latest.si_value.sival_int == 42 && latest.si_overrun > 5);
	CHECK("timer_delete", !timer_delete(timer) && FAILS(timer_getoverrun(timer), EINVAL));

	guarded = mmap(0, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), handle_info(SIGSEGV, unguard);
	long kept;
	asm volatile("movq %2, %%xmm7; movb $1, (%1); movq %%xmm7, %0" : "=r"(kept) : "r"(guarded + 5), "r"(77L) : "xmm7", "memory");
	CHECK("a fault is repeated, with its registers", kept == 77 && latest.si_addr == guarded + 5 && latest.si_code == SEGV_ACCERR);
	handle_info(SIGILL, skip);
	asm volatile("ud2");
	CHECK("a handler changes its context", 1);
	sigaltstack(&(stack_t){other_stack, 0, sizeof other_stack}, 0), handle(SIGSEGV, leave, SA_ONSTACK);
	int where = sigsetjmp(back, 1);
	if (!where) recurse("");
	CHECK("a full stack", where == 2);

	CHECK("SA_RESETHAND", status_of(IN_CHILD(handle(SIGUSR2, note, SA_RESETHAND), raise(SIGUSR2), raise(SIGUSR2))) == SIGUSR2);
	CHECK("SIGPIPE", status_of(IN_CHILD(_exit(pipe(ends) + close(ends[0]) + write(ends[1], "x", 1)))) == SIGPIPE);
	pid_t paused = IN_CHILD(setpgid(0, 0), usleep(20000));
	usleep(1000), kill(paused, SIGTSTP), kill(paused, SIGCONT);
	CHECK("SIGCONT cancels a stop", !status_of(paused));
	CHECK("abort", WTERMSIG(status_of(IN_CHILD(prctl(PR_SET_DUMPABLE, 0), abort()))) == SIGABRT);
}
