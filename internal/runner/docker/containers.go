package docker

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/runner/supervised"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

const (
	// maxConcurrentStarts is the number of containers that start at the same time.
	maxConcurrentStarts = 6
	// minPollInterval and maxPollInterval bound the growing interval at which watch lists the
	// containers. Later in a run, the coordinator notices an exit anyway, because it loses the
	// connection.
	minPollInterval, maxPollInterval = 500 * time.Millisecond, 10 * time.Second
	// describeTimeout and linesShown limit the description of a container.
	describeTimeout, linesShown = 20 * time.Second, 12
	// unprivileged is the user and group of a container, as in pods. The containers of servers,
	// and of images that the suite names, start as root instead.
	unprivileged = "65532:65532"
)

// coordinatorUnreachable matches the output of a supervisor that waits for the coordinator, or has
// given up.
var coordinatorUnreachable = regexp.MustCompile(`^$|error: coordinator \S+: `)

// containers starts and watches the containers of a run, one for each peer. It implements
// supervised.Launcher. The first process of each container is a supervisor: a copy of peerlab that
// connects to the coordinator, and starts the peer's program. The containers are not removed here,
// but by engine.remove.
type containers struct {
	engine     *engine
	claim      runClaim // has the run's name, which labels and prefixes all its resources
	job        *lab.Job
	imageOf    func(peer string) string
	supervisor string // the path of the supervisor's binary
	// advice says what to do if containers cannot reach the coordinator.
	advice string
	stop   func() // ends watch; set by Open
}

// Open starts a container for each peer.
func (c *containers) Open(ctx context.Context, p lab.Plan, ended func(name, why string)) error {
	secrets, args := supervised.Launch(c.job, p, sharedDir)
	if err := c.fillSharedVolume(ctx, secrets); err != nil {
		return err
	}
	shares, err := c.createShares(ctx)
	if err != nil {
		return err
	}
	starting, startCtx := errgroup.WithContext(ctx)
	starting.SetLimit(maxConcurrentStarts)
	for i, peer := range c.job.Suite.Peers {
		starting.Go(func() error { return c.start(startCtx, i, peer, shares[peer], args) })
	}
	if err := starting.Wait(); err != nil {
		return err
	}
	count := phrase.Counted(len(c.job.Suite.Peers), "container")
	_, _ = fmt.Fprintf(c.job.Out, "network %s: %s, coordinator at %s\n", c.claim.name, count, p.Coordinator)
	c.stop = sleep.Background(ctx, func(ctx context.Context) { c.watch(ctx, ended) })
	return nil
}

// nameOf returns the name of a peer's container. Docker allows all characters of peers' names.
func (c *containers) nameOf(peer string) string { return c.claim.name + "-" + peer }

// createArgs returns the arguments that create a container with the volume of the run.
func (c *containers) createArgs(name, mountOption string) []string {
	return []string{
		"container", "create", "--name", name, "--label", c.claim.labelFilter(), "--pull=never",
		"--entrypoint", sharedDir + "/" + supervisorName,
		"--mount", fmt.Sprintf("type=volume,src=%s,dst=%s,volume-nocopy%s", c.claim.name, sharedDir, mountOption),
	}
}

// fillSharedVolume creates the volume of the run, and copies the supervisor and the secrets into
// it. "docker cp" needs a container as its target, so it creates one that never starts.
func (c *containers) fillSharedVolume(ctx context.Context, secrets map[string][]byte) error {
	if len(c.job.Suite.Peers) == 0 {
		return nil
	}
	supervisor, err := os.Open(c.supervisor)
	if err != nil {
		return err
	}
	defer supervisor.Close()
	archive, err := sharedArchive(supervisor, secrets)
	if err != nil {
		return err
	}
	if err := c.engine.mutate(ctx, nil, "volume", "create", "--label", c.claim.labelFilter(), c.claim.name); err != nil {
		return err
	}
	create := append(c.createArgs(c.claim.name, ""), "--network=none", "--", c.imageOf(c.job.Suite.Peers[0]))
	if err := c.engine.mutate(ctx, nil, create...); err != nil {
		return err
	}
	return c.engine.mutate(ctx, archive, "container", "cp", "-", c.claim.name+":"+sharedDir)
}

// start starts the container of the peer with an index.
func (c *containers) start(ctx context.Context, index int, peer string, shareFlags, args []string) error {
	program := c.job.Suite.Program.Of(peer)
	flags := append(mountFlags(c.job.Suite, peer), shareFlags...)
	for _, alias := range program.Aliases {
		flags = append(flags, "--network-alias", alias)
	}
	if program.WorkDir != "" {
		flags = append(flags, "--workdir", program.WorkDir)
	}
	rights := []string{"--user", unprivileged, "--cap-drop=ALL", "--security-opt=no-new-privileges"}
	if program.IsServer() {
		rights = []string{"--user=0:0", "--cap-add=NET_ADMIN"}
	} else if program.HasImage() { // the supervisor changes to its USER
		rights = []string{"--user=0:0"}
	}
	// The container gets a second host name to listen on, because the peer's own name may not
	// resolve to its address, for example if it is "localhost". The second name begins with a
	// digit, so no peer can have it.
	name, host := c.nameOf(peer), strconv.Itoa(index)+"-peerlab"
	err := c.engine.mutate(ctx, nil, slices.Concat(c.createArgs(name, ",readonly"), rights, flags, []string{
		"--network", c.claim.name, "--hostname", peer, "--network-alias", peer, "--network-alias", host,
		"--init=false", "--no-healthcheck", "--", c.imageOf(peer),
		"peer", "--name", peer, "--listen", host + ":7800", "--gossip", host + ":7946", "--data", dataDir,
	}, args)...)
	if err == nil && len(program.Mounts) > 0 {
		err = c.copyMounts(ctx, peer, program.Mounts)
	}
	if err == nil {
		err = c.engine.mutate(ctx, dataArchive(), "container", "cp", "-", name+":/")
	}
	if err == nil {
		err = c.engine.mutate(ctx, nil, "container", "start", name)
	}
	return err
}

// watch reports each container that ends, until ctx ends. It asks repeatedly, because a waiting docker
// command would outlive a killed coordinator.
func (c *containers) watch(ctx context.Context, ended func(name, why string)) {
	running := slices.Clone(c.job.Suite.Peers)
	for pause := minPollInterval; sleep.For(ctx, pause) == nil; pause = min(pause+pause/4, maxPollInterval) {
		resources, err := c.engine.list(ctx, c.claim.labelFilter(), "container")
		if err != nil {
			continue // the containers may be fine
		}
		running = slices.DeleteFunc(running, func(peer string) bool {
			_, over := c.statusOf(resources, peer)
			if over {
				ended(peer, "its container has exited")
			}
			return over
		})
	}
}

// statusOf describes the container of a peer, and reports whether it has ended.
func (c *containers) statusOf(resources []dockerResource, peer string) (status string, over bool) {
	name := c.nameOf(peer)
	at := slices.IndexFunc(resources, func(r dockerResource) bool { return r.name == name })
	if at < 0 {
		return "container " + name + ": removed", true
	}
	r := resources[at]
	return "container " + name + ": " + strings.ToLower(r.status), r.state == "exited" || r.state == "dead"
}

// Describe returns the status and the last lines of a peer's container.
func (c *containers) Describe(peer string) (described []string) {
	ctx, cancel := context.WithTimeout(context.Background(), describeTimeout)
	defer cancel()
	if resources, err := c.engine.list(ctx, c.claim.labelFilter(), "container"); err == nil {
		status, _ := c.statusOf(resources, peer)
		described = []string{status}
	}
	logs := dockerCall{args: []string{"container", "logs", "--tail", strconv.Itoa(linesShown), c.nameOf(peer)}, mergeStderr: true}
	out, _ := c.engine.call(ctx, logs) // some logging drivers keep no lines
	if described = append(described, lines(out)...); coordinatorUnreachable.MatchString(out) {
		described = append(described, c.advice)
	}
	return described
}

// Close stops watching the containers.
func (c *containers) Close(context.Context, bool) error {
	c.stop()
	return nil
}
