// Prints the results of instructions that differ from run to run on Linux.
#include <cpuid.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

int main(void) {
	if (fork()) return wait(0), 0; // a child inherits the traps
	unsigned long wide, narrow = -1, word = -1, core = -1;
	unsigned a, b, c, d;
	char ok[3];
	register unsigned long r10 asm("r10");
	asm volatile("xor %%eax, %%eax; rdrand %1; setc %0" : "=m"(ok[0]), "=r"(r10) : : "rax");
	wide = r10;
	asm volatile("rdseed %k1; setc %0" : "=m"(ok[1]), "+c"(narrow));
	asm volatile("rdrand %w1; setc %0" : "=m"(ok[2]), "+S"(word));
	asm volatile("rdpid %0" : "+r"(core));
	printf("%lx\n%lx\n%lx\n", wide, narrow, word);
	printf("carry %d%d%d, upper bits %d %lx %lx, cores %ld", ok[0], ok[1], ok[2], wide >> 32 != 0, narrow >> 32, word >> 16, core);
	__cpuid(1, a, b, c, d);
	printf(" %d, RDRAND %d, SSE2 %d", b >> 24, !!(c & bit_RDRND), !!(d & bit_SSE2));
	__cpuid_count(0xb, 0, a, b, c, d);
	printf(", x2APIC %d", d);
}
