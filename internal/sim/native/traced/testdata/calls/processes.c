#include "check.h"
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/stat.h>

static siginfo_t latest;
static void note(int s, siginfo_t *info, void *_) { latest = *info; }

static void write_file(const char *name, const char *text, int mode) {
	int fd = open(name, O_WRONLY | O_CREAT, mode);
	if (write(fd, text, strlen(text)) < 0 || close(fd)) abort();
}

static int prints(const char *command, const char *want) {
	char got[100] = "";
	FILE *out = popen(command, "r");
	return fread(got, 1, sizeof got - 1, out) && !strcmp(got, want) && pclose(out) == 0;
}

int main(void) {
	int status, ends[2];
	pid_t self = getpid(), child;
	CHECK("fork", status_of(IN_CHILD(_exit(getppid() == self ? 3 : 4))) == 3 << 8);
	CHECK("no child", FAILS(wait(0), ECHILD));
	volatile int borrowed = 0;
	if (!(child = vfork())) usleep(1000), borrowed = 1, _exit(0);
	CHECK("vfork", borrowed && !status_of(child));

	CHECK("a pipeline", prints("echo b a | tr ' ' '\\n' | sort | head -1 & wait", "a\n"));
	CHECK("a missing file", posix_spawn(&child, "/missing", 0, 0, (char *[]){"x", 0}, 0) == ENOENT);
	write_file("text", "text", 0600), write_file("junk", "junk", 0700), write_file("script", "#! /bin/echo one  word \n", 0700);
	CHECK("files that are no programs", FAILS(execl("text", "x", NULL), EACCES) && FAILS(execl("junk", "x", NULL), ENOEXEC));
	CHECK("a script", prints("./script more", "one  word ./script more\n"));
	CHECK("a copied program", prints("cat /bin/echo >echo && chmod +x echo && ./echo copy", "copy\n"));
	dup2(1, 8), dup3(1, 9, O_CLOEXEC);
	CHECK("O_CLOEXEC", prints("exec 2>&-; true >&8 && echo open; (true >&9) || echo closed", "open\nclosed\n"));

	child = IN_CHILD(for (;;) pause());
	CHECK("WNOHANG", waitpid(child, &status, WNOHANG) == 0);
	CHECK("SIGSTOP", !kill(child, SIGSTOP) && waitpid(child, &status, WUNTRACED) == child && WSTOPSIG(status) == SIGSTOP);
	CHECK("SIGCONT", !kill(child, SIGCONT) && waitpid(child, &status, WCONTINUED) == child && WIFCONTINUED(status));
	siginfo_t info;
	CHECK("a process group", !setpgid(child, 0) && !kill(-child, SIGTERM));
	CHECK("waitid", !waitid(P_PID, child, &info, WEXITED | WNOWAIT) && info.si_code == CLD_KILLED && status_of(child) == SIGTERM);

	sigaction(SIGCHLD, &(struct sigaction){.sa_sigaction = note, .sa_flags = SA_SIGINFO}, 0);
	status_of(child = IN_CHILD(_exit(5)));
	CHECK("SIGCHLD", latest.si_pid == child && latest.si_status == 5 && latest.si_code == CLD_EXITED);

	if (pipe(ends)) return 1;
	child = IN_CHILD(IN_CHILD(prctl(PR_SET_PDEATHSIG, SIGKILL), status = write(ends[1], "x", 1), pause()), status = read(ends[0], &info, 1));
	close(ends[1]), status_of(child);
	CHECK("PR_SET_PDEATHSIG", read(ends[0], &info, 1) == 0);

	struct flock whole = {.l_type = F_WRLCK};
	int fd = open("text", O_RDWR);
	fcntl(fd, F_SETLK, &whole);
	CHECK("a record lock excludes a child", !status_of(IN_CHILD(fcntl(fd, F_GETLK, &whole), _exit(whole.l_pid != self))));

	CHECK("credentials", !setuid(getuid()) && !setgid(getgid()) && geteuid() == getuid());
	CHECK("a new session", !status_of(IN_CHILD(_exit(setsid() != getpid() || getsid(0) != getpgrp()))));

	handle(SIGCHLD, SIG_IGN, 0), IN_CHILD(usleep(1000));
	CHECK("no zombies", FAILS(wait(0), ECHILD));
}
