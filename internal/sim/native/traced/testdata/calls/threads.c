#include "check.h"
#include <linux/futex.h>
#include <semaphore.h>
#include <sys/prctl.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static int count, words[2];
static __thread int own;

static void *add(void *mutex) {
	for (int i = 0; i < 50; i++) {
		pthread_mutex_lock(mutex);
		int old = count;
		sched_yield();
		count = old + 1, own++;
		pthread_mutex_unlock(mutex);
	}
	return (void *)(long)own;
}

static int counts_right(pthread_mutex_t *mutex) {
	pthread_t t[3];
	void *result;
	int right = 1;
	count = 0;
	for (int i = 0; i < 3; i++) pthread_create(&t[i], 0, add, mutex);
	for (int i = 0; i < 3; i++) pthread_join(t[i], &result), right &= (long)result == 50;
	return right && count == 150;
}

static void *abandon(void *mutex) { return pthread_mutex_lock(mutex), NULL; }
static void *wait_at_word(void *_) { return (void *)syscall(SYS_futex, words, FUTEX_WAIT_PRIVATE, 0, 0); }
static void *outlive(void *first) { pthread_join((pthread_t)first, 0), exit(7); }
static void *execute(void *_) { execl("/bin/sh", "sh", "-c", "exit 8", NULL); return 0; }

int main(void) {
	pthread_t t;
	void *result;
	CHECK("a mutex, and thread-local data", counts_right(&lock));

	pthread_mutexattr_t how;
	pthread_mutex_t *mutex = shared_page();
	pthread_mutexattr_init(&how), pthread_mutexattr_setprotocol(&how, PTHREAD_PRIO_INHERIT);
	CHECK("priority inheritance", !pthread_mutex_init(mutex, &how) && counts_right(mutex));

	pthread_mutexattr_init(&how), pthread_mutexattr_setrobust(&how, PTHREAD_MUTEX_ROBUST);
	pthread_mutexattr_setpshared(&how, PTHREAD_PROCESS_SHARED), pthread_mutex_init(mutex, &how);
	pthread_create(&t, 0, abandon, mutex), pthread_join(t, 0);
	CHECK("a robust mutex of a thread", pthread_mutex_lock(mutex) == EOWNERDEAD);
	pthread_mutex_consistent(mutex), pthread_mutex_unlock(mutex);
	sem_t *locked = shared_page();
	sem_init(locked, 1, 0);
	pid_t child = IN_CHILD(abandon(mutex), sem_post(locked), usleep(10000), raise(SIGKILL));
	CHECK("a semaphore of two processes", !sem_wait(locked));
	CHECK("a robust mutex of a killed process", pthread_mutex_lock(mutex) == EOWNERDEAD && status_of(child) == SIGKILL);

	struct timespec end;
	double start = now();
	clock_gettime(CLOCK_REALTIME, &end);
	end.tv_sec += (end.tv_nsec + 20000000) / 1000000000, end.tv_nsec = (end.tv_nsec + 20000000) % 1000000000;
	pthread_mutex_lock(&lock);
	CHECK("a timeout", pthread_cond_timedwait(&changed, &lock, &end) == ETIMEDOUT && now() - start > 0.019);

	CHECK("a changed word", FAILS(syscall(SYS_futex, words, FUTEX_WAIT_PRIVATE, 1, 0), EAGAIN));
	pthread_create(&t, 0, wait_at_word, 0);
	while (!syscall(SYS_futex, words, FUTEX_CMP_REQUEUE_PRIVATE, 0, 1, words + 1, 0)) usleep(1000);
	CHECK("requeue", syscall(SYS_futex, words, FUTEX_WAKE_PRIVATE, 1) == 0);
	long woken = syscall(SYS_futex, words, FUTEX_WAKE_OP_PRIVATE, 1, 1, words + 1, FUTEX_OP(FUTEX_OP_ADD, 5, FUTEX_OP_CMP_EQ, 0));
	CHECK("FUTEX_WAKE_OP", woken == 1 && words[1] == 5 && !pthread_join(t, &result) && !result);

	char name[16];
	CHECK("a name", !prctl(PR_SET_NAME, "a rather long name") && !prctl(PR_GET_NAME, name) && !strcmp(name, "a rather long n"));

	pthread_attr_t attributes;
	size_t size;
	pthread_getattr_np(pthread_self(), &attributes), pthread_attr_getstack(&attributes, &result, &size);
	CHECK("the first stack", (void *)&size > result && (void *)&size < result + size);

	child = IN_CHILD(pthread_create(&t, 0, outlive, (void *)pthread_self()), pthread_exit(0));
	CHECK("a thread outlives the first one", status_of(child) == 7 << 8);
	CHECK("exec in a thread", status_of(IN_CHILD(pthread_create(&t, 0, execute, 0), pause())) == 8 << 8);
}
