package suite

import (
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// parser reads a suite line by line. Checks that need the whole suite, such as those of peer names,
// are deferred with atEnd.
type parser struct {
	Options
	expect.Env
	parserInput
	parserPosition
	symbolTable
	parsedSoFar
	deferredChecks
	builtIn *command.Table // the commands of peerlab's own program
	suite   *Suite
	errs    Errors
}

// parserInput is the text that has not been parsed yet.
type parserInput struct {
	file    string       // the current file
	lines   []words.Line // the remaining lines of the current file
	outer   []words.Line // the remaining lines of the files that include it
	from    []sourcePos  // the lines that include the current file
	bytes   int          // the total size of all files
	stopped bool         // whether parsing has stopped because of too many mistakes or too much input
}

// parserPosition is the current line, and the blocks around it.
type parserPosition struct {
	current  words.Line
	step     *Step
	scope    *programScope
	selected *words.Value[words.Peers] // the peers that the line has named, or nil
	blocks   []*Step                   // the innermost is last
	rounds   int                       // how often each line in the innermost block runs
	end      *words.Line               // the line that ends the innermost block, or nil
}

// symbolTable has what earlier lines have declared.
type symbolTable struct {
	vars       map[string]*parsedVariable
	rules      map[string]*declaredRule
	defined    map[string]int          // the lines of header words
	scripts    map[string][]ScriptLine // the commands of executed files, by the name of the file
	repeatable map[string]*Step        // by the name of their measure
	sections   []string                // their titles
	parts      []*programScope         // of all "for" blocks
}

// parsedSoFar describes the lines so far.
type parsedSoFar struct {
	stepsBySource   map[expect.Source]*Step // see StepAt
	texts           map[string]int          // how many steps have each text
	reportedMissing map[sourcePos]bool      // see checkHasCommand
	headerNeeds     []Ability               // no condition can skip their lines
	hasSteps        bool                    // whether the current file has a step
	hasBackground   bool                    // whether a step runs in the background
	queriesPeers    bool                    // whether a step needs an answer or an event of a peer
	namesPeers      bool                    // whether a step names peers
}

// deferredChecks is the work that must wait until all lines have been read.
type deferredChecks struct {
	resolveForBlocks []func() // find the peers of "for" blocks
	endChecks        []func() // checks
	kindCheckQueued  bool     // whether checkProgramsAtEnd was called
	finished         bool     // whether Parse has returned
}
