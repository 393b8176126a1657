#include "check.h"
#include <sys/resource.h>

static int descend(int mebibytes) {
	volatile char frame[1 << 20];
	frame[0] = 1;
	return mebibytes ? descend(mebibytes - 1) + frame[0] : 0;
}

static void limit_stack(long mebibytes) {
	struct rlimit limit;
	getrlimit(RLIMIT_STACK, &limit), limit.rlim_cur = mebibytes << 20, setrlimit(RLIMIT_STACK, &limit);
}

int main(int count, char **args) {
	if (count > 1) return descend(atoi(args[1]));
	setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
	limit_stack(8);
	CHECK("the first limit", WTERMSIG(status_of(IN_CHILD(descend(20)))) == SIGSEGV);
	limit_stack(32);
	CHECK("a higher limit", descend(20) == 20);
	for (int i = 0; i < 3; i++) CHECK("after execve", status_of(IN_CHILD(execl(*args, *args, "20", NULL))) == 20 << 8);
	CHECK("beyond it", WTERMSIG(status_of(IN_CHILD(execl(*args, *args, "40", NULL)))) == SIGSEGV);
}
