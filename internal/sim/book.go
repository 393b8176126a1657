package sim

import (
	"path/filepath"

	"peerlab.example/peerlab/internal/record"
)

// Into returns a function that adds the changes of a simulation to a book. The book keeps its own
// description of the run, except for the start time. The function adds the suite's folder to the
// names of included files, because a simulation does not know that folder.
func Into(book *record.Book) func(record.Change) {
	folder := filepath.Dir(book.Run().File)
	return func(c record.Change) {
		if c.Begin != nil {
			head := book.Run()
			head.Start = c.Begin.Start
			c.Begin = head
		}
		for _, s := range []**record.Step{&c.Step, &c.Block} {
			if *s != nil && (*s).File != "" && !filepath.IsAbs((*s).File) {
				local := **s
				local.File = filepath.Join(folder, local.File)
				*s = &local
			}
		}
		book.Write(c)
	}
}
