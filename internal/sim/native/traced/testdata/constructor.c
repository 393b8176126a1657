// Prints what the constructor of a library has read. With -DLIBRARY, this file is that library.
#include <stdio.h>
#include <sys/auxv.h>
#include <sys/random.h>
#include <time.h>

#ifdef LIBRARY
char seen[200];

__attribute__((constructor)) static void look(int count, char **args) {
	struct timespec now;
	long id;
	clock_gettime(CLOCK_REALTIME, &now);
	getrandom(&id, sizeof id, 0);
	long seed = *(long *)getauxval(AT_RANDOM);
	snprintf(seen, sizeof seen, "argument=%s clock=%ld getrandom=%lx AT_RANDOM=%lx", args[1], now.tv_nsec, id, seed);
}
#else
extern char seen[200];

int main(void) { puts(seen); }
#endif
