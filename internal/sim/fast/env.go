package fast

import (
	"fmt"
	"slices"
	"strings"
)

// getenv returns the function behind app.Getenv, for a peer with these variables as NAME=VALUE. The
// peer does not see the environment of this process, which all peers share.
func (s *simulation) getenv(env []string) func(name string) string {
	values := map[string]string{}
	for _, variable := range env {
		name, value, _ := strings.Cut(variable, "=")
		values[name] = value
	}
	return func(name string) string {
		s.envRead.Store(name, true)
		return values[name]
	}
}

// checkEnvRead returns an error if the suite sets a variable that no peer has read with app.Getenv.
// The application may use os.Getenv instead, and the run has then tested another variant.
func (s *simulation) checkEnvRead() error {
	var unread []string
	for _, variable := range s.suite.Program.Env {
		name, _, _ := strings.Cut(variable, "=")
		if _, read := s.envRead.Load(name); !read && !slices.Contains(unread, name) {
			unread = append(unread, name)
		}
	}
	if len(unread) == 0 {
		return nil
	}
	return fmt.Errorf("env %s had no effect: all peers share one process, so os.Getenv does not see it; "+
		"call app.Getenv(peer, %q) in Start, or leave out --fast (in go test, add -labseed 1)",
		strings.Join(unread, ", "), unread[0])
}
