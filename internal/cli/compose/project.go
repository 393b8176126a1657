package compose

import (
	"cmp"
	"maps"
	"slices"
)

// object is a JSON object.
type object = map[string]any

// project is a Compose file, as Compose has resolved it.
type project struct {
	Name             string
	Services         map[string]*service
	Secrets, Configs map[string]fileSource
	Networks         map[string]struct{ External bool }
	Volumes          map[string]struct {
		External bool
		Driver   string
		Options  object `json:"driver_opts"`
	}

	dir       string // absolute
	written   writtenProject
	variables map[string]string // those that are set, and that the files use
	notes     []string          // for the user
}

type service struct {
	Image, Hostname, Restart, User string
	ContainerName                  string `json:"container_name"`
	StopSignal                     string `json:"stop_signal"`
	// Command and Entrypoint are nil if those of the image apply.
	Command, Entrypoint []string
	WorkingDir          string   `json:"working_dir"`
	ExtraHosts          []string `json:"extra_hosts"`
	Links               []string
	// Environment includes the variables of env_file. An unset variable is nil.
	Environment      map[string]*string
	DependsOn        map[string]struct{ Condition string } `json:"depends_on"`
	Volumes          []volume
	Tmpfs            []string // PATH or PATH:OPTION,…
	Secrets, Configs []fileUse
	Expose           []string
	Ports            []port
	Healthcheck      healthcheck
	Networks         map[string]struct{ Aliases []string }
	Scale            *int
	Deploy           struct {
		Replicas  *int
		Resources struct{ Limits, Reservations object }
		Restart   *struct{ Condition string } `json:"restart_policy"`
	}

	name  string
	keys  object   // all settings, also those without a field
	peers []string // one for each replica
}

func (s *service) replicas() int { return *cmp.Or(s.Scale, s.Deploy.Replicas, new(1)) }

type port struct {
	Target   int
	Protocol string
}

type healthcheck struct {
	Test              []string
	Interval, Timeout string
	StartPeriod       string `json:"start_period"`
	StartInterval     string `json:"start_interval"`
	Retries           int
	Disable           bool
}

type volume struct {
	Type, Source, Target string
	ReadOnly             bool `json:"read_only"`
	Tmpfs                struct{ Mode uint32 }
	Volume               struct {
		NoCopy  bool
		Subpath string
	}
}

// fileSource defines a secret or a config, and fileUse gives it to a service.
type (
	fileSource struct{ File, Content, Environment string }
	fileUse    struct {
		Source, Target, UID, GID string
		Mode                     any
	}
)

// services returns the services, sorted by name.
func (p *project) services() []*service {
	return slices.SortedFunc(maps.Values(p.Services), func(a, b *service) int { return cmp.Compare(a.name, b.name) })
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// field returns the value at a path of keys in JSON objects, or nil.
func field(value any, path ...string) any {
	for _, key := range path {
		inside, _ := value.(object)
		value = inside[key]
	}
	return value
}
