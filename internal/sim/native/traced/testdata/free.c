// Executes CPUID and asks for memory argv[1] times. It prints whether time has passed meanwhile.
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <x86intrin.h>

static unsigned long long duration(int rounds) {
	unsigned long long began = __rdtsc();
	for (int leaf; rounds > 0; rounds--) {
		__asm__ volatile("cpuid" : "=a"(leaf) : "a"(0) : "ebx", "ecx", "edx");
		sbrk(16);
	}
	return __rdtsc() - began;
}

int main(int argc, char **argv) {
	unsigned long long empty = duration(0);
	puts(duration(atoi(argv[1])) > 5 * empty ? "time passes" : "free");
}
