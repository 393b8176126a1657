// Package term is the prompt of the console on a terminal: a line editor with completion and
// history. Output appears above the text that the user types.
//
// It uses these parts of go-prompt v0.2.6:
//
//   - Buffer and Document have the text and the cursor, and find words.
//   - Key and GetKey name the keys.
//
// The rest is our own, because go-prompt lacks it or does it wrong:
//
//   - tty sets the modes of the terminal and reads keys. go-prompt leaves the terminal raw at the
//     end (its issue 228).
//   - screen draws the prompt, and puts lines above it. go-prompt lets output tear the prompt
//     (issue 18), and clears the screen when a line is longer than the window (issue 37).
//   - Run is the loop around them: it reads a line and runs it. In go-prompt's loop, Ctrl-C does not
//     stop a command (issue 20).
//   - editor moves the cursor, undoes edits, and pastes text that was cut. go-prompt's functions for
//     keys, such as GoLineEnd, count bytes as characters and separate an accent from its letter.
//   - popup offers words. go-prompt's CompletionManager does not say which row is selected.
//   - historyCursor and historySearch find older lines.
//
// Known limits: some terminals draw a combined emoji in another width than expected. When
// the window of an xterm on another machine becomes narrower, the prompt may cover lines above it. On
// Windows, lines are read without editing.
package term
