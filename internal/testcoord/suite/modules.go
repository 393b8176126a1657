package suite

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A line does not always tell which word is a script: "node -r ./pre.js main.js" runs main.js, and
// "node --trace-warnings ./gen.js main.js" may overwrite it. So such a file is copied, with its modules.

// nodeFiles are what JavaScript finds next to a script without naming it.
var nodeFiles = []string{"package.json", "node_modules"}

// moduleName matches a word of a script that may name a module. It takes a line "#!/usr/bin/env …" as one
// word, because a folder "env" may have thousands of files.
var moduleName = regexp.MustCompile(`^#!.*|[\pL\d_-]+`)

// modulesOf returns the files and folders next to a script that have code in its language, and that the script
// or another of them names. Other files stay behind, because they may be the data of an earlier run.
func modulesOf(script Entry) (found [][]Entry) {
	if !isCode(script.From) || script.Mode.IsDir() {
		return nil
	}
	dir, language := filepath.Dir(script.From), interpreters[filepath.Ext(script.From)]
	inLanguage := func(e Entry) bool { return slices.Equal(interpreters[filepath.Ext(e.From)], language) }
	list := func(name string) []Entry {
		if from := filepath.Join(dir, name); !isAbsent(from) {
			if entries, err := List(from, path.Join(path.Dir(script.Name), name)); err == nil {
				return entries
			}
		}
		return nil // the program reports what is missing
	}
	unnamed := filesByStem(dir)
	for code := []Entry{script}; len(code) > 0; code = code[1:] {
		for _, word := range moduleName.FindAllString(string(textOf(code[0].From)), -1) {
			for _, name := range unnamed[word] {
				entries := list(name)
				if own := slices.DeleteFunc(slices.Clone(entries), func(e Entry) bool { return !inLanguage(e) }); len(own) > 0 {
					found, code = append(found, entries), append(code, own...)
				}
			}
			delete(unnamed, word)
		}
	}
	if slices.Equal(language, javaScript) {
		for _, name := range nodeFiles {
			if entries := list(name); entries != nil {
				found = append(found, entries)
			}
		}
	}
	return found
}

// filesByStem returns the names in a folder by their part before the first dot. It leaves out nodeFiles.
func filesByStem(dir string) map[string][]string {
	names := map[string][]string{}
	inside, _ := os.ReadDir(dir) // an unreadable folder has no modules
	for _, e := range inside {
		if stem, _, _ := strings.Cut(e.Name(), "."); !slices.Contains(nodeFiles, e.Name()) {
			names[stem] = append(names[stem], e.Name())
		}
	}
	return names
}
