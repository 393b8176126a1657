#include "check.h"
#include <semaphore.h>
#include <sys/prctl.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/vfs.h>

static char *map(int fd, int flags) { return ftruncate(fd, 8192) ? 0 : mmap(0, 8192, PROT_READ | PROT_WRITE, flags, fd, 0); }

int main(void) {
	char *page = shared_page(), got[8];
	CHECK("anonymous memory", !status_of(IN_CHILD(*page = 7)) && *page == 7);
	int zero = open("/dev/zero", O_RDWR);
	char *ours = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, zero, 0), *mine = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE, zero, 0);
	CHECK("/dev/zero", !status_of(IN_CHILD(*ours = *mine = 5)) && *ours == 5 && *mine == 0);
	CHECK("/dev/zero, only to read", FAILS(mmap(0, 4096, PROT_WRITE, MAP_SHARED, open("/dev/zero", O_RDONLY), 0), EACCES));
	char *end = sbrk(1 << 20);
	end[(1 << 20) - 1] = 1;
	CHECK("brk", sbrk(0) == end + (1 << 20));

	int fd = open("file", O_RDWR | O_CREAT, 0600);
	char *file = map(fd, MAP_SHARED);
	status_of(IN_CHILD(strcpy(file, "child")));
	CHECK("a mapped file", !strcmp(file, "child") && pread(fd, got, 6, 0) == 6 && !strcmp(got, "child"));
	char *copy = map(fd, MAP_PRIVATE);
	CHECK("a private mapping", *copy == 'c' && (*copy = 'x') && *file == 'c');
	char *view = mmap(0, 8192, PROT_READ, MAP_PRIVATE, fd, 0);
	CHECK("a read-only one follows its file", pwrite(fd, "w", 1, 9) && !madvise(view, 8192, MADV_DONTNEED) && *view == 'c' && view[9] == 'w');
	CHECK("a read into a mapping", pread(fd, file + 4096, 6, 0) == 6 && !msync(file, 8192, MS_SYNC) && pread(fd, got, 1, 4097) && *got == 'h');
	CHECK("munmap", !munmap(file, 8192) && WTERMSIG(status_of(IN_CHILD(prctl(PR_SET_DUMPABLE, 0), *file = 1))) == SIGSEGV);

	char *ring = mmap(0, 3 * 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	for (int i = 0; i < 2; i++) mmap(ring + i * 4096, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0);
	status_of(IN_CHILD(memcpy(ring + 4094, "ring", 4)));
	CHECK("a ring buffer", !memcmp(ring, "ng", 2) && pread(fd, got, 3, 0) == 3 && !memcmp(got, "ngi", 3));
	mprotect(ring, 3 * 4096, PROT_READ | PROT_WRITE), ring[0] = ring[8192] = 'p';
	CHECK("mprotect of a file and private memory", pread(fd, got, 1, 0) && *got == 'p');
	munmap(ring, 4096), mmap(ring, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	mmap(ring + 4096, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
	CHECK("private memory in place of a file", !status_of(IN_CHILD(_exit(ring[0] + ring[4096]))));
	file = map(fd, MAP_SHARED);
	CHECK("a file in place of a file", mmap(file + 4096, 4096, PROT_READ, MAP_SHARED | MAP_FIXED, fd, 0) == file + 4096 && file[4096] == 'p');

	fd = memfd_create("test", MFD_CLOEXEC);
	sem_t *turns = (sem_t *)map(fd, MAP_SHARED);
	sem_init(turns, 1, 0), sem_init(turns + 1, 1, 0);
	pid_t child = IN_CHILD(turns = (sem_t *)map(fd, MAP_SHARED); for (int i = 0; i < 20; i++) sem_wait(turns), sem_post(turns + 1));
	for (int i = 0; i < 20; i++) sem_post(turns), sem_wait(turns + 1);
	CHECK("futexes in a memfd, at other addresses", !status_of(child));

	struct { pthread_mutex_t lock; int count; } *table = (void *)map(open("table", O_RDWR | O_CREAT, 0600), MAP_SHARED);
	pthread_mutexattr_t robust;
	pthread_mutexattr_init(&robust), pthread_mutexattr_setpshared(&robust, 1), pthread_mutexattr_setrobust(&robust, 1);
	pthread_mutex_init(&table->lock, &robust);
	child = IN_CHILD(pthread_mutex_lock(&table->lock), sem_post(turns), pause());
	sem_wait(turns), usleep(1000), table->count = 1, kill(child, SIGKILL), status_of(child);
	CHECK("the owner of a lock in a file dies", pthread_mutex_lock(&table->lock) == EOWNERDEAD && table->count == 1);

	char name[32];
	sprintf(name, "/peerlab-test-%d", getpid());
	*map(shm_open(name, O_RDWR | O_CREAT, 0600), MAP_SHARED) = 9;
	struct stat shm, below, disk;
	struct statfs fs;
	stat("/dev/shm", &shm), fstat(shm_open(name, O_RDONLY, 0), &below), stat("/usr", &disk), statfs("/dev/shm", &fs);
	CHECK("/dev/shm is a tmpfs", shm.st_dev == below.st_dev && shm.st_dev != disk.st_dev && fs.f_type == 0x01021994);
	CHECK("shm_open", (status_of(IN_CHILD(_exit(*map(shm_open(name, O_RDWR, 0), MAP_SHARED)))) == 9 << 8) & !shm_unlink(name));

	struct shmid_ds state;
	int id = shmget(IPC_PRIVATE, 100, 0600);
	char *segment = shmat(id, 0, 0);
	shmctl(id, IPC_RMID, 0);
	int attached = status_of(IN_CHILD(*(char *)shmat(id, 0, 0) = 3, shmctl(id, IPC_STAT, &state), _exit(state.shm_nattch))) >> 8;
	CHECK("a segment", attached == 3 && *segment == 3 && !shmctl(id, IPC_STAT, &state) && state.shm_nattch == 1 && state.shm_segsz == 100);
	CHECK("shmdt", !shmdt(segment) && FAILS(shmctl(id, IPC_STAT, &state), EINVAL));

	id = semget(IPC_PRIVATE, 2, 0600);
	CHECK("IPC_NOWAIT", FAILS(semop(id, &(struct sembuf){0, -1, IPC_NOWAIT}, 1), EAGAIN));
	child = IN_CHILD(usleep(1000), semop(id, (struct sembuf[]){{0, 1}, {1, 4, SEM_UNDO}}, 2));
	CHECK("semop waits", !semop(id, &(struct sembuf){0, -1}, 1) && !status_of(child));
	CHECK("SEM_UNDO", semctl(id, 1, GETVAL) == 0 && semctl(id, 1, GETPID) == child);
	CHECK("a removed semaphore", !semctl(id, 0, IPC_RMID) && FAILS(semctl(id, 0, GETVAL), EINVAL));
}
