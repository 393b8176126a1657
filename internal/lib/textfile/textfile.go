// Package textfile reads text files that people edit, and appends lines to files.
//
//	token, err := textfile.Read("token.txt") // drops the byte order mark that some editors add
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
)

// errUTF16 is returned for text that an editor saved as UTF-16.
var errUTF16 = errors.New("the file is saved as UTF-16; save it as UTF-8")

// Read returns the text of a file of up to 1 MiB without a byte order mark. Errors name the file.
func Read(path string) ([]byte, error) { return ReadUpTo(path, 1<<20) }

// ReadUpTo is Read with another limit in bytes.
func ReadUpTo(path string, limit int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	var data []byte
	info, err := file.Stat()
	if err == nil && info.Size() <= limit {
		data, err = io.ReadAll(io.LimitReader(file, limit+1)) // pipes and devices have no size
	}
	if err != nil {
		return nil, err
	}
	if max(info.Size(), int64(len(data))) > limit {
		return nil, fmt.Errorf("%s: the file has more than %d bytes", path, limit)
	}
	text, err := Decode(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// Decode drops a UTF-8 byte order mark, and refuses UTF-16.
func Decode(data []byte) ([]byte, error) {
	if bytes.HasPrefix(data, []byte("\xff\xfe")) || bytes.HasPrefix(data, []byte("\xfe\xff")) {
		return nil, errUTF16
	}
	return bytes.TrimPrefix(data, []byte("\ufeff")), nil
}

// Lines writes lines. If a full disk or a crash cuts a line off, the next line still starts on its
// own line.
type Lines struct {
	w    io.Writer
	torn bool // the last line lacks its newline
}

// NewLines returns a Lines for a writer that is at the start of a line.
func NewLines(w io.Writer) *Lines { return &Lines{w: w} }

// Append opens a file to append lines, or creates it with mode 0600. The caller closes it.
func Append(path string) (*Lines, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	last := []byte{'\n'}
	if old, err := os.Open(path); err == nil { // the file may be write-only
		size, _ := old.Seek(0, io.SeekEnd)
		_, _ = old.ReadAt(last, size-1) // fails for an empty file, a pipe or a terminal
		_ = old.Close()
	}
	return &Lines{w: file, torn: last[0] != '\n'}, nil
}

// Write writes a line, which must end with a newline. After an error, part of it may have been
// written.
func (l *Lines) Write(line []byte) (int, error) {
	data := line
	if l.torn {
		data = append([]byte{'\n'}, line...)
	}
	n, err := l.w.Write(data)
	if n > 0 {
		l.torn = data[n-1] != '\n'
	}
	return max(0, n-(len(data)-len(line))), err
}

// Close closes the file that Append opened.
func (l *Lines) Close() error {
	if c, ok := l.w.(io.Closer); ok {
		return c.Close()
	}
	return nil
}
