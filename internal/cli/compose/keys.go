package compose

import (
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// A key that is in none of these lists is rejected, and so is each key that Compose adds later.
var (
	convertedKeys = []string{
		"ports", "expose",
		"image", "build", "command", "entrypoint", "environment", "env_file", "user", "depends_on", "healthcheck",
		"restart", "stop_signal", "volumes", "tmpfs", "secrets", "configs", "networks", "hostname", "container_name", "links",
		"scale", "deploy", "deploy.replicas", "deploy.restart_policy", "deploy.resources", "networks.aliases",
		"working_dir", "extra_hosts",
	}
	// irrelevantKeys do not change what the services do to each other.
	irrelevantKeys = []string{
		"labels", "label_file", "annotations", "logging", "pull_policy", "profiles", "init", "develop", "attach",
		"deploy.mode", "deploy.labels", "deploy.placement", "deploy.update_config", "deploy.rollback_config", "deploy.endpoint_mode",
	}
	// droppedKeys get only a comment. Most of them restrict a service, which also runs without them.
	droppedKeys = []string{
		"platform", "ulimits", "sysctls", "shm_size", "pids_limit", "read_only", "cap_drop", "security_opt",
		"stop_grace_period", "tty", "stdin_open", "mem_limit", "mem_reservation", "mem_swappiness", "memswap_limit",
		"cpus", "cpuset", "cpu_count", "cpu_percent", "cpu_period", "cpu_quota", "cpu_shares",
	}
)

// otherKeys handles the settings that no line expresses. It names no values, which can be secrets.
func (b *block) otherKeys() {
	var dropped []string
	for _, key := range b.service.allKeys() {
		switch {
		case slices.Contains(convertedKeys, key), slices.Contains(irrelevantKeys, key):
		case slices.Contains(droppedKeys, key):
			dropped = append(dropped, key)
		default:
			b.reject("the Compose key %s", key)
		}
	}
	switch r := b.service.Deploy.Resources; {
	case r.Reservations["devices"] != nil:
		b.reject("the Compose key deploy.resources.reservations.devices")
	case len(r.Limits)+len(r.Reservations) > 0:
		dropped = append(dropped, "deploy.resources")
	}
	if len(dropped) > 0 {
		b.comment("runs without %s", phrase.List(dropped))
	}
}

// allKeys returns the keys of the service, of its "deploy" and of its networks, without extensions.
func (s *service) allKeys() []string {
	found := map[string]bool{}
	add := func(prefix string, value any) {
		settings, _ := value.(object)
		for key := range settings {
			if !strings.HasPrefix(key, "x-") {
				found[prefix+key] = true
			}
		}
	}
	add("", s.keys)
	add("deploy.", s.keys["deploy"])
	for network := range s.Networks {
		add("networks.", field(s.keys, "networks", network))
	}
	return sortedKeys(found)
}
