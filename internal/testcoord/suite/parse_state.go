package suite

import (
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// parser reads a suite line by line. Its state is split into the embedded structs below. Checks
// that need the whole suite, such as those of peer names, are queued with the method atEnd, and run
// after the last line.
type parser struct {
	Options
	expect.Env
	parserInput
	parserPosition
	symbolTable
	parsedSoFar
	deferredChecks
	builtIn *command.Table // the built-in commands, without those that the suite defines
	suite   *Suite
	errs    Errors
}

// parserInput is the text that has not been parsed yet.
type parserInput struct {
	file    string       // the current file
	lines   []words.Line // the remaining lines of the current file
	outer   []words.Line // the remaining lines of the files that include it
	from    []sourcePos  // the "include" lines that lead to the current file
	bytes   int          // the total size of all files
	stopped bool         // whether parsing has stopped because of too many mistakes or too much input
}

// parserPosition is the current line, and the blocks around it.
type parserPosition struct {
	current  words.Line
	step     *Step                     // the step that the current line is building
	scope    *programScope             // where lines such as "program" go: the top level or a "for" block
	selected *words.Value[words.Peers] // the peers that the line has named, or nil
	blocks   []*Step                   // the innermost is last
	rounds   int                       // how often each line in the innermost block runs
	end      *words.Line               // the line that ends the innermost block, or nil
}

// symbolTable has what earlier lines have declared.
type symbolTable struct {
	vars        map[string]*parsedVariable
	firstSet    map[string]*Step // the first assignment to each variable
	rules       map[string]*declaredRule
	headerLines map[string]int          // the line number of each header keyword, to reject duplicates
	scripts     map[string][]ScriptLine // the commands of executed files, by the name of the file
	repeatable  map[string]*Step        // the "measure" steps that "again" can repeat, by name
	sections    []string                // the titles of the sections
	forBlocks   []*programScope         // the scopes of all "for" blocks
}

// parsedSoFar describes the lines so far.
type parsedSoFar struct {
	stepsBySource   map[expect.Source]*Step // the step that each line of the files became
	texts           map[string]int          // how many steps have each text
	reportedMissing map[sourcePos]bool      // lines already reported for a command that cannot run
	headerNeeds     []Ability               // what the header lines require of the runner
	linesRead       int                     // in all files
	hasSteps        bool                    // whether the current file has a step
	hasBackground   bool                    // whether a step runs in the background
	queriesPeers    bool                    // whether a step needs an answer or an event of a peer
	namesPeers      bool                    // whether a step names peers

	impliesNeedsImages bool // whether the edition implies "needs images"
	// keepsMountedLinks is set if a mount follows none of the links inside it.
	keepsMountedLinks bool
	jsonSyntax        bool       // see readsJSON
	jsonAsWords       *sourcePos // a line that jsonSyntax would have changed, or nil
	unknownEdition    *Error     // the error for an edition that this release lacks, or nil
}

// deferredChecks is the work that must wait until all lines have been read.
type deferredChecks struct {
	resolveForBlocks []func() // find the peers of "for" blocks
	preparations     []func() // the work that beforeEndChecks has queued
	endChecks        []func() // the checks that atEnd has queued
	kindCheckQueued  bool     // whether the check of the peers' programs is queued; it runs once
	finished         bool     // whether Parse has returned

	shares []program.Mount // the "share" lines, which get their volumes at the end
}
