package docker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gofrs/flock"
)

// This file removes the containers, volume and network of a run, even if its coordinator was
// killed. Each resource has a label with the name of its run, and each live run holds a file lock.
// A later run removes the resources whose lock is free.

const (
	// runLabel marks the containers, the volume and the network of a run. Its value is the name of
	// the run, which is also the prefix of their names.
	runLabel = "peerlab.example/run"
	// abandonedAfter is the age after which a run of another user or host counts as dead if it has
	// no active containers.
	abandonedAfter = time.Hour
)

// runClaim is the name of a run, and the proof that the run is alive: a locked file with that name.
// The OS releases the lock when the process exits for any reason.
type runClaim struct {
	name string
	lock *flock.Flock // nil if there is no file
}

// runName matches the names of runs. They have the engine's time in seconds, and a random part.
var runName = regexp.MustCompile(`^peerlab-([0-9a-z]{6,7})-[a-z2-7]{6}$`)

// claimsDir returns the directory for this user's lock files on this host, or "". It is separate
// for each host, because hosts that share a home directory may not see each other's locks.
func claimsDir() string {
	cache, cacheErr := os.UserCacheDir()
	host, hostErr := os.Hostname()
	if cacheErr != nil || hostErr != nil {
		return ""
	}
	return filepath.Join(cache, "peerlab", "docker", host)
}

// newClaim names a run. If it cannot lock a file in dir, later runs treat this one as another user's.
func newClaim(dir string, now time.Time) runClaim {
	c := runClaim{name: "peerlab-" + strconv.FormatInt(now.Unix(), 36) + "-" + strings.ToLower(rand.Text()[:6])}
	if dir == "" || os.MkdirAll(dir, 0o700) != nil {
		return c
	}
	c.lock = flock.New(filepath.Join(dir, c.name))
	if locked, _ := c.lock.TryLock(); !locked {
		_ = os.Remove(c.lock.Path())
		c.lock = nil
	}
	return c
}

// labelFilter returns the label of the run's resources, as KEY=VALUE.
func (c runClaim) labelFilter() string { return runLabel + "=" + c.name }

// dockerResource is a container, a volume or a network of a run.
type dockerResource struct {
	kind, name, run string
	// state and status are those of a container, such as "exited" and "Exited (1) 2 seconds ago".
	state, status string
}

// resourceKinds lists the kinds of resources in the order in which they must be removed.
var resourceKinds = []string{"container", "volume", "network"}

// list returns the resources that have a label. It skips those that only inherited it, such as
// containers from an image that somebody committed from a peer.
func (e *engine) list(ctx context.Context, labeled string, kinds ...string) (resources []dockerResource, err error) {
	for _, kind := range kinds {
		args, format := []string{kind, "ls", "--filter", "label=" + labeled}, "{{.Name}}||"
		if kind == "container" {
			args, format = append(args, "--all"), "{{.Names}}|{{.State}}|{{.Status}}"
		}
		format += `|{{.Label "` + runLabel + `"}}` // each line is NAME|STATE|STATUS|RUN
		out, err := e.call(ctx, dockerCall{args: append(args, "--format", format), ignoreInterrupt: true})
		if err != nil {
			return nil, fmt.Errorf("docker %s ls: %w", kind, err)
		}
		for _, line := range lines(out) {
			fields := strings.Split(line, "|")
			if len(fields) != 4 {
				continue
			}
			r := dockerResource{kind: kind, name: fields[0], state: fields[1], status: fields[2], run: fields[3]}
			if runName.MatchString(r.run) && strings.HasPrefix(r.name, r.run) {
				resources = append(resources, r)
			}
		}
	}
	return resources, nil
}

// remove removes all resources of a run, and releases its claim. After an error, the lock file
// stays, so that the next run tries again.
func (e *engine) remove(ctx context.Context, c runClaim) error {
	e.leaveNetwork(ctx, c)
	resources, err := e.list(ctx, c.labelFilter(), resourceKinds...)
	for _, kind := range resourceKinds {
		var names []string
		for _, r := range resources {
			if r.kind == kind {
				names = append(names, r.name)
			}
		}
		args := []string{kind, "rm"}
		if kind == "container" {
			args = append(args, "--force", "--volumes") // images may ask for volumes without a name
		}
		if len(names) > 0 {
			err = errors.Join(err, e.mutate(ctx, nil, append(args, names...)...))
		}
	}
	if c.lock != nil {
		_ = c.lock.Close()
		if err == nil {
			_ = os.Remove(c.lock.Path()) // an empty file does no harm
		}
	}
	if err != nil {
		return fmt.Errorf("remove the run %s from the Docker engine: %w", c.name, err)
	}
	return nil
}

// removeAbandoned removes what dead runs have left behind. dir has the files of this user's claims.
func (e *engine) removeAbandoned(ctx context.Context, dir string, say sayFunc) error {
	resources, err := e.list(ctx, runLabel, resourceKinds...)
	active := map[string]bool{}
	for _, r := range resources {
		active[r.run] = active[r.run] || !slices.Contains([]string{"", "created", "exited", "dead"}, r.state)
	}
	for name, active := range active {
		if c, dead := claimIfDead(dir, name, active, e.now()); dead {
			say("removing leftover Docker resources of the earlier run %s", name)
			if err := e.remove(ctx, c); err != nil {
				say("%s", err) // this run does not depend on it
			}
		}
	}
	return err
}

// claimIfDead takes over the claim of a run if the run is dead, which means that its lock is free.
// A run without a lock file belongs to another user or host. It counts as dead if it is old and has
// no active containers, which exit when they lose their coordinator.
func claimIfDead(dir, name string, active bool, now time.Time) (c runClaim, dead bool) {
	file := filepath.Join(dir, name)
	if _, err := os.Stat(file); dir != "" && err == nil {
		c = runClaim{name, flock.New(file)}
		dead, _ = c.lock.TryLock()
		return c, dead
	}
	timestamp := runName.FindStringSubmatch(name)[1]
	began, _ := strconv.ParseInt(timestamp, 36, 64) // the pattern allows only numbers
	age := now.Sub(time.Unix(began, 0))
	return runClaim{name: name}, !active && age > abandonedAfter
}
