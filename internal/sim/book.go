package sim

import (
	"path/filepath"

	"peerlab.example/peerlab/internal/record"
)

// AddTo returns a function that adds the changes of a simulation to a book. The book keeps its own
// description of the run, except for the start time.
func AddTo(book *record.Book) func(record.Change) {
	folder := filepath.Dir(book.Run().File)
	return func(c record.Change) {
		if c.Begin != nil {
			head := book.Run()
			head.Start = c.Begin.Start
			c.Begin = head
		}
		c.Step, c.Block, c.Repeated = withSuiteDir(folder, c.Step), withSuiteDir(folder, c.Block), withSuiteDir(folder, c.Repeated)
		book.Write(c)
	}
}

// withSuiteDir adds the suite's folder to the path of an included step, because a simulation does not
// know that folder. It does not change s, which may be nil.
func withSuiteDir(folder string, s *record.Step) *record.Step {
	if s == nil || s.File == "" || filepath.IsAbs(s.File) {
		return s
	}
	local := *s
	local.File = filepath.Join(folder, s.File)
	return &local
}
