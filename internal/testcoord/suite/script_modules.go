package suite

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// This file finds the modules that must be copied to a peer together with a script, such as a
// Python file and its imports. A script that is recognized on a command line runs in place. But the
// line does not always reveal it: "node -r ./pre.js main.js" runs main.js, while "node
// --trace-warnings ./gen.js main.js" runs gen.js, which may write to main.js. To protect the
// original, such a file is copied, and the copy then needs its modules.

// nodeFiles are the files that a JavaScript runtime loads without the script naming them.
var nodeFiles = []string{"package.json", "node_modules"}

var (
	// moduleName matches a word of a script that may name a module. It takes a line "#!/usr/bin/env
	// …" as one word, because a directory "env" may have thousands of files.
	moduleName = regexp.MustCompile(`^#!.*|[\pL\d_-]+`)
	fileName   = regexp.MustCompile(`[\pL\d_.-]+`)
	// importStatement matches a statement that loads a module, such as "import app" or
	// "require('./conf.json')".
	importStatement = regexp.MustCompile(`(?m)^[ \t]*(import|from \S+ import|source|\.) [^;#\n]*|\brequire\w*[ (]+["'][^"'\n]*`)
)

// modulesOf returns the nearby source files, in the script's language, whose names appear in the
// script or in another such module. Other files may be data from an earlier run, so they are
// included only if an import statement names them. Each element of found is one file, or one
// directory with its contents.
func modulesOf(script Entry) (found [][]Entry) {
	if !isCode(script.From) || script.Mode.IsDir() {
		return nil
	}
	language := interpreters[filepath.Ext(script.From)]
	codeIn := func(entries []Entry) []Entry {
		isOther := func(e Entry) bool { return !slices.Equal(interpreters[filepath.Ext(e.From)], language) }
		return slices.DeleteFunc(slices.Clone(entries), isOther)
	}
	// unnamed has the nearby files that no code has mentioned yet, by their name up to the first
	// dot.
	unnamed := map[string][]Entry{}
	for _, e := range filesNextTo(script) {
		if base := path.Base(e.Name); !slices.Contains(nodeFiles, base) {
			stem, _, _ := strings.Cut(base, ".")
			unnamed[stem] = append(unnamed[stem], e)
		} else if slices.Equal(language, javaScript) {
			found = appendListed(found, e)
		}
	}
	// Search the script for those names. Each source file that is found is searched in turn.
	var named [][]Entry
	imported := map[string]bool{}
	for queue := []Entry{script}; len(queue) > 0; queue = queue[1:] {
		text := string(textOf(queue[0].From))
		firstNew := len(named)
		for _, name := range importedBy(text) {
			imported[name] = true
		}
		for _, word := range moduleName.FindAllString(text, -1) {
			named = appendListed(named, unnamed[word]...)
			delete(unnamed, word)
		}
		queue = append(queue, codeIn(slices.Concat(named[firstNew:]...))...)
	}
	// Copy an imported file or package whole. Of anything that is merely mentioned, copy only the
	// source files.
	for _, entries := range named {
		top, code := entries[0], codeIn(entries)
		if imported[path.Base(top.Name)] && (len(code) > 0 || !top.Mode.IsDir()) {
			found = append(found, entries)
		} else {
			found = slices.AppendSeq(found, slices.Chunk(code, 1))
		}
	}
	return found
}

// importedBy returns the words in the imports of a script. "app.db" may be a file, or a module in
// the directory "app".
func importedBy(text string) (names []string) {
	for _, name := range fileName.FindAllString(strings.Join(importStatement.FindAllString(text, -1), " "), -1) {
		stem, _, _ := strings.Cut(name, ".")
		names = append(names, name, stem)
	}
	return names
}

// filesNextTo returns the files and directories next to a script. For "src/main.py", it adds those
// next to "src": it goes up for as long as the path of the copy (Name) matches that of the original
// (From). The Mode of the entries is not set.
func filesNextTo(script Entry) (all []Entry) {
	for name, from := script.Name, script.From; path.Base(name) == filepath.Base(from) && name != "."; {
		name, from = path.Dir(name), filepath.Dir(from)
		inside, _ := os.ReadDir(from) // an unreadable directory has no modules
		for _, e := range inside {
			all = append(all, Entry{Name: path.Join(name, e.Name()), From: filepath.Join(from, e.Name())})
		}
	}
	return all
}

// appendListed appends the result of List for each file that can be copied. If the script needs one
// of the others, it reports that itself when it runs.
func appendListed(lists [][]Entry, files ...Entry) [][]Entry {
	for _, e := range files {
		if isAbsent(e.From) {
			continue
		}
		if entries, err := List(e.From, e.Name); err == nil {
			lists = append(lists, entries)
		}
	}
	return lists
}
