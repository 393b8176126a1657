package record

// Place is a line of a suite.
type Place struct {
	// File is set if the line is in an included file.
	File string `json:"file,omitempty"`
	Line int    `json:"line,omitempty"`
}
