package proctree

import (
	"bytes"
	"cmp"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/system/keeper"
)

// link is the parent's connection to a keeper: a helper process that starts a program, and adopts,
// signals and kills all its descendants on the parent's orders.
type link struct {
	cmd         *exec.Cmd
	complaint   bytes.Buffer // the keeper's standard error
	conn, files *os.File     // for orders and reports, and for the standard files of programs
}

// findKeeper takes an idle keeper from opt.Spare, or starts a new one. It sends the keeper the
// standard input, output and error of the program.
func findKeeper(opt Options, files []*os.File) (*link, error) {
	for l := opt.Spare.take(); l != nil; l = opt.Spare.take() {
		if l.sendFiles(files) == nil {
			return l, nil
		}
		l.close() // somebody has killed it
	}
	cmd, err := opt.Itself(keeper.Command)
	if err == nil {
		cmd, err = opt.enter(cmd)
	}
	if err != nil {
		return nil, err
	}
	l, err := startKeeper(cmd)
	if err == nil {
		_ = l.sendFiles(files) // if the keeper has ended, its first order fails too
	}
	return l, err
}

func startKeeper(cmd *exec.Cmd) (*link, error) {
	conn, theirConn, err := socketPair(syscall.SOCK_NONBLOCK)
	if err != nil {
		return nil, err
	}
	defer func() { _ = theirConn.Close() }()
	files, theirFiles, err := socketPair(0)
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	defer func() { _ = theirFiles.Close() }()
	l := &link{cmd: cmd, conn: conn, files: files}
	cmd.Stderr, cmd.ExtraFiles = &l.complaint, []*os.File{theirConn, theirFiles}
	cmd.Env = append(cmd.Environ(), "GOMAXPROCS=1") // saves threads and memory; the program has its own variables
	ownGroup(cmd)
	if err := cmd.Start(); err != nil {
		_, _ = conn.Close(), files.Close()
		return nil, err
	}
	return l, nil
}

func socketPair(flags int) (a, b *os.File, err error) {
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC|flags, 0)
	if err != nil {
		return nil, nil, err
	}
	return os.NewFile(uintptr(pair[0]), "keeper"), os.NewFile(uintptr(pair[1]), "parent"), nil
}

// sendFiles sends the standard input and the two outputs of the next program.
func (l *link) sendFiles(files []*os.File) error {
	var numbers []int
	for _, f := range files {
		numbers = append(numbers, int(f.Fd()))
	}
	return unix.Sendmsg(int(l.files.Fd()), []byte{0}, unix.UnixRights(numbers...), nil, unix.MSG_NOSIGNAL)
}

// close ends the keeper, and returns its error message, or "" if it has not failed.
func (l *link) close() string {
	_, _ = l.conn.Close(), l.files.Close()
	if err := l.cmd.Wait(); err != nil {
		return cmp.Or(strings.TrimSpace(l.complaint.String()), err.Error())
	}
	return ""
}
