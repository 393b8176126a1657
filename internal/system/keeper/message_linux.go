package keeper

import (
	"bytes"
	"errors"
	"io"
	"strconv"
	"syscall"
)

// A keeper is a helper process that starts a program for its parent, and signals the program's tree
// of processes. It inherits two sockets to its parent.
const (
	parentFD = 3 // carries orders and reports
	filesFD  = 4 // brings the standard input and output of each program, just before its order
)

// Order tells a keeper to start a program or, if Path is empty, to signal the current tree.
type Order struct {
	Signal syscall.Signal

	Path, Dir string
	Args, Env []string
	// Daemon and Client say what happens when the first process exits. By default, the rest of the
	// tree is killed. With Daemon, the tree lives on if the exit was successful, or came after an
	// order to terminate. Client is for commands such as redis-cli: the exit is reported at once,
	// and the rest may keep running.
	Daemon, Client bool
	// User is empty, or has the IDs of a user, its group, and its further groups.
	User []int
	// Stop, unless it is 0, is the signal to send instead of SIGTERM. It reaches only the first
	// process.
	Stop syscall.Signal
}

// Report is a message from a keeper to its parent. Each order gets one as its answer. The end of a
// program causes another one with Done set, or two for a Client: one when its first process exits,
// and one when no process is left. Only the last can have Idle.
type Report struct {
	Errno syscall.Errno // why the program did not start
	Done  bool
	Idle  bool   // no process is left, and the keeper waits for the next program
	Text  string // the status if Done is set, or else why a signal failed
}

// Send writes the order.
func (o Order) Send(w io.Writer) error {
	var user []string
	for _, id := range o.User {
		user = append(user, strconv.Itoa(id))
	}
	head := []string{
		strconv.Itoa(int(o.Signal)), o.Path, o.Dir, strconv.FormatBool(o.Daemon), strconv.FormatBool(o.Client), strconv.Itoa(int(o.Stop)),
	}
	return send(w, head, o.Args, o.Env, user)
}

func receiveOrder(r io.Reader) (Order, error) {
	lists, err := receive(r)
	if err != nil || len(lists) != 4 || len(lists[0]) != 6 {
		return Order{}, orMalformed(err)
	}
	head, args, env, user := lists[0], lists[1], lists[2], lists[3]
	o := Order{
		Signal: syscall.Signal(number(head[0])),
		Path:   head[1],
		Dir:    head[2],
		Daemon: head[3] == "true",
		Client: head[4] == "true",
		Stop:   syscall.Signal(number(head[5])),
		Args:   args,
		Env:    env,
	}
	for _, id := range user {
		o.User = append(o.User, number(id))
	}
	return o, nil
}

func (r Report) send(w io.Writer) error {
	return send(w, []string{strconv.Itoa(int(r.Errno)), strconv.FormatBool(r.Done), strconv.FormatBool(r.Idle), r.Text})
}

// ReceiveReport reads the next report.
func ReceiveReport(r io.Reader) (Report, error) {
	lists, err := receive(r)
	if err != nil || len(lists) != 1 || len(lists[0]) != 4 {
		return Report{}, orMalformed(err)
	}
	all := lists[0]
	return Report{Errno: syscall.Errno(number(all[0])), Done: all[1] == "true", Idle: all[2] == "true", Text: all[3]}, nil
}

func orMalformed(err error) error {
	if err != nil {
		return err
	}
	return errors.New("malformed message")
}

func number(text string) int {
	n, _ := strconv.Atoi(text) // 0 for other texts
	return n
}

// sizeWidth is the number of bytes for the size of a message.
const sizeWidth = 10

// send writes a message: its size, and then a line of quoted texts for each list. The encoders of
// the standard library all need package reflect, which would delay a keeper's start; see doc.go.
func send(w io.Writer, lists ...[]string) error {
	message := bytes.Repeat([]byte(" "), sizeWidth)
	for _, list := range lists {
		for _, text := range list {
			message = append(strconv.AppendQuote(message, text), '\t')
		}
		message = append(message, '\n')
	}
	copy(message, strconv.Itoa(len(message)-sizeWidth))
	_, err := w.Write(message)
	return err
}

func receive(r io.Reader) (lists [][]string, err error) {
	size := make([]byte, sizeWidth)
	if _, err := io.ReadFull(r, size); err != nil {
		return nil, err
	}
	message := make([]byte, number(string(bytes.TrimSpace(size))))
	if _, err := io.ReadFull(r, message); err != nil {
		return nil, err
	}
	for line := range bytes.Lines(message) {
		var list []string
		for quoted := range bytes.FieldsFuncSeq(line, func(r rune) bool { return r == '\t' || r == '\n' }) {
			text, err := strconv.Unquote(string(quoted))
			if err != nil {
				return nil, err
			}
			list = append(list, text)
		}
		lists = append(lists, list)
	}
	return lists, nil
}

// receiveFiles returns the standard input and the two outputs of the next program.
func receiveFiles() ([]int, error) {
	const count, size = 3, 4
	rights := make([]byte, syscall.CmsgSpace(count*size))
	_, n, flags, _, err := syscall.Recvmsg(filesFD, make([]byte, 1), rights, syscall.MSG_CMSG_CLOEXEC)
	if err != nil {
		return nil, err
	}
	messages, err := syscall.ParseSocketControlMessage(rights[:n])
	if err != nil || len(messages) != 1 || flags&syscall.MSG_CTRUNC != 0 {
		return nil, syscall.EBADF
	}
	return syscall.ParseUnixRights(&messages[0])
}
