package program

import "slices"

// Image has the settings of a container image, as far as the runner knows them.
type Image struct {
	Entrypoint, Cmd []string
	// Health is the command of HEALTHCHECK.
	Health       []string
	HealthTiming HealthTiming
	// Expose has the entries of EXPOSE, such as 80/tcp.
	Expose []string
	// User and StopSignal are as in a Dockerfile. If the runner cannot read the image's user,
	// UserFile names a file in which peerlab's supervisor process in the container finds it.
	User, UserFile, StopSignal string
	// Home is the value of ENV HOME, or "".
	Home string
}

// Command returns what the image runs. Arguments replace its CMD.
func (i Image) Command(args []string) []string {
	if len(args) == 0 {
		args = i.Cmd
	}
	if slices.Equal(i.Entrypoint, []string{""}) { // this removes the entry point of a base image
		return args
	}
	return slices.Concat(i.Entrypoint, args)
}

// applyImageDefaults takes the command and the readiness probe from the image, unless the suite
// sets them.
func (s *Spec) applyImageDefaults(i Image) {
	if len(s.Start) == 0 {
		s.Start = i.Command(s.ImageArgs)
	}
	if s.IsServer() && !s.Once {
		s.applyHealthCheck(i)
		s.applyPorts(i)
	}
}
