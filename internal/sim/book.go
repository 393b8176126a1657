package sim

import (
	"path/filepath"

	"peerlab.example/peerlab/internal/record"
)

// AddTo returns a function that copies the changes of a simulation into book, the caller's record
// of the run. The simulation does not know where its suite is, so the book keeps its own
// description of the run, and takes only the start time from the simulation.
func AddTo(book *record.Book) func(record.Change) {
	dir := filepath.Dir(book.Run().File)
	return func(c record.Change) {
		if c.Begin != nil {
			head := book.Run()
			head.Start = c.Begin.Start
			c.Begin = head
		}
		c.Step, c.Block, c.Repeated = withSuiteDir(dir, c.Step), withSuiteDir(dir, c.Block), withSuiteDir(dir, c.Repeated)
		book.Write(c)
	}
}

// withSuiteDir adds the suite's directory to the path of an included step, because a simulation does not
// know that directory. It does not change s, which may be nil.
func withSuiteDir(dir string, s *record.Step) *record.Step {
	if s == nil || s.File == "" || filepath.IsAbs(s.File) {
		return s
	}
	local := *s
	local.File = filepath.Join(dir, s.File)
	return &local
}
