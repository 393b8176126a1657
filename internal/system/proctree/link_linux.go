package proctree

import (
	"bytes"
	"cmp"
	"encoding/gob"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// link is the parent's side of a keeper.
type link struct {
	cmd         *exec.Cmd
	complaint   bytes.Buffer // the keeper's standard error
	conn, files *os.File     // see parentFD
	orders      *gob.Encoder
	reports     *gob.Decoder
}

// findKeeper takes a spare keeper or starts one, and sends it the standard files of the program.
func findKeeper(opt Options, files []*os.File) (*link, error) {
	for l := opt.Spare.take(); l != nil; l = opt.Spare.take() {
		if l.sendFiles(files) == nil {
			return l, nil
		}
		l.close() // somebody has killed it
	}
	cmd, err := opt.Itself(KeeperCommand)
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
	l := &link{cmd: cmd, conn: conn, files: files, orders: gob.NewEncoder(conn), reports: gob.NewDecoder(conn)}
	cmd.Stderr, cmd.ExtraFiles = &l.complaint, []*os.File{theirConn, theirFiles}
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

// receiveFiles is the keeper's side of sendFiles.
func receiveFiles() ([]int, error) {
	const count, size = 3, 4
	rights := make([]byte, unix.CmsgSpace(count*size))
	_, n, flags, _, err := unix.Recvmsg(filesFD, make([]byte, 1), rights, unix.MSG_CMSG_CLOEXEC)
	if err != nil {
		return nil, err
	}
	messages, err := unix.ParseSocketControlMessage(rights[:n])
	if err != nil || len(messages) != 1 || flags&unix.MSG_CTRUNC != 0 {
		return nil, syscall.EBADF
	}
	return unix.ParseUnixRights(&messages[0])
}

// close ends the keeper, and returns how it failed.
func (l *link) close() string {
	_, _ = l.conn.Close(), l.files.Close()
	if err := l.cmd.Wait(); err != nil {
		return cmp.Or(strings.TrimSpace(l.complaint.String()), err.Error())
	}
	return ""
}
