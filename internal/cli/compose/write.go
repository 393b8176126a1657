// Package compose converts a Compose file to a suite, for "peerlab new --compose". Docker Compose
// itself resolves the file. This call writes shop.system.lab, shop.lab and shop.private:
//
//	err := compose.Write(ctx, os.Stdout, []string{"compose.yaml"}, "shop")
//
// Each setting that a program could notice becomes a line, a comment, or an "unsupported" line,
// which the parser rejects. A note is printed only if the user must act.
package compose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// These suffixes follow the name of the suite.
const (
	systemSuffix  = ".system.lab"
	privateSuffix = ".private"
)

// generatedMark begins the system and the .gitignore of the private directory. Write replaces only
// what has this mark.
const generatedMark = suite.ComposeMark

// editionLine matches a suite that needs no --fast. A kept suite may lack the line.
var editionLine = regexp.MustCompile(`(?m)^edition\s`)

// Write converts Compose files, writes the result next to the first one, and tells out about it.
func Write(ctx context.Context, out io.Writer, files []string, name string) error {
	if !words.ValidName(name) || strings.Contains(name, ".") {
		return fmt.Errorf(`invalid suite name %q: use a letter, then letters, digits, "-" or "_"`, name)
	}
	p, err := load(ctx, files)
	if err != nil {
		return err
	}
	return convert(p, name).write(out, filepath.Join(filepath.Dir(files[0]), name))
}

// write writes all files. base is the path of the suite without its extension.
func (c *converter) write(out io.Writer, base string) error {
	system, private, suite := base+systemSuffix, base+privateSuffix, base+".lab"
	if err := errors.Join(checkGenerated(system, system), checkGenerated(private, filepath.Join(private, ".gitignore"))); err != nil {
		return err
	}
	if err := c.writePrivate(private); err != nil {
		return err
	}
	if err := atomicfile.Write(system, 0o644, false, c.systemText()); err != nil {
		return err
	}
	fmt.Fprintf(out, "wrote %s\n", system)
	if len(c.private) > 0 {
		fmt.Fprintf(out, "wrote %s, which git ignores\n", private)
	}
	verb := "kept"
	if _, err := os.Lstat(suite); errors.Is(err, fs.ErrNotExist) {
		if err := atomicfile.Write(suite, 0o644, false, c.suiteText()); err != nil {
			return err
		}
		verb = "wrote"
	}
	fmt.Fprintf(out, "%s %s\n", verb, suite)
	if len(c.sharedPaths) > 0 {
		fmt.Fprintf(out, "shared between peers, without disk faults: %s\n", oneLine(phrase.List(c.sharedPaths)))
	}
	for _, note := range c.notes {
		fmt.Fprintf(out, "note: %s\n", note)
	}
	if len(c.gaps) > 0 {
		return fmt.Errorf("%s cannot run yet, because peerlab does not support:\n  %s\n"+
			`Change the Compose file and convert it again, or delete the "unsupported" lines of %s`,
			suite, strings.Join(c.gaps, "\n  "), system)
	}
	flags := ""
	if text, _ := os.ReadFile(suite); !editionLine.Match(text) {
		flags = " --fast"
	}
	_, err := fmt.Fprintf(out, "\nTry it:\n\n  peerlab explore%s %s\n", flags, phrase.ShellWords(suite))
	return err
}

// checkGenerated returns an error if path exists, and the file marked lacks generatedMark.
func checkGenerated(path, marked string) error {
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if text, err := os.ReadFile(marked); err != nil || !strings.HasPrefix(string(text), generatedMark) {
		return fmt.Errorf("%s exists, and is not from an earlier conversion; move it, or choose another name", path)
	}
	return nil
}

// writePrivate replaces the private directory. Its own .gitignore hides it from git, so the user's
// needs no change.
func (c *converter) writePrivate(dir string) error {
	if err := os.RemoveAll(dir); err != nil || len(c.private) == 0 {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	ignore := generatedMark + ", which replaces this directory.\n*\n"
	if err := os.WriteFile(filepath.Join(dir, ".gitignore"), []byte(ignore), 0o600); err != nil {
		return err
	}
	var errs []error
	for name, file := range c.private {
		path := filepath.Join(dir, name)
		if file.mode.IsDir() {
			errs = append(errs, os.Mkdir(path, file.mode.Perm()))
		} else {
			errs = append(errs, os.WriteFile(path, file.data, file.mode))
		}
	}
	return errors.Join(errs...)
}
