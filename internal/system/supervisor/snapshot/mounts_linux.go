package snapshot

import (
	"os"
	"regexp"
	"strconv"
	"strings"
)

// This file decides which mounts belong to the container, and so may be restored to their first
// state, and which belong to the user or the node, and must not be touched. It can only tell them
// apart by their entries in /proc/self/mountinfo.

// These patterns match the sources of volumes that are deleted with their container. Docker and
// containerd give an image's volumes random names. peerlab's manifest adds the volumes tmp and
// data. The patterns match only the end of a source, because a source is a path within its file
// system, and any directory above the random names may be a file system of its own.
var (
	dockerVolume = regexp.MustCompile(`/[0-9a-f]{64}/_data$`)
	podVolume    = regexp.MustCompile(`/[0-9a-f]{64}/volumes/[0-9a-f]{64}$|/kubernetes\.io~empty-dir/(tmp|data)$`)
)

// These patterns match the /dev/shm that an engine creates for a container or a pod. A pod can
// instead share the /dev/shm of its node. That has another name or size, unless the node is a
// container itself.
var (
	dockerMemory = regexp.MustCompile(` / /dev/shm .* - tmpfs shm `)
	podMemory    = regexp.MustCompile(` / /dev/shm .* - tmpfs shm .*\bsize=65536k`)
)

// dockerHostname matches the host name that Docker gives a container, also one of a pod.
var dockerHostname = regexp.MustCompile(`/containers/[0-9a-f]{64}/hostname /etc/hostname `)

// readMounts reads the mounts of this process, and classifies them with parseMounts.
func readMounts() (own map[string]bool, unclear []string, err error) {
	text, err := os.ReadFile("/proc/self/mountinfo")
	own, unclear = parseMounts(string(text))
	return own, unclear, err
}

// parseMounts reports for each mount point whether it belongs to the container. See proc_pid_mountinfo(5).
//
// If Docker runs a pod, the image's volumes look like the directories that the manifest mounts from
// the node. Such mount points are listed in unclear, and do not count as the container's own.
func parseMounts(text string) (own map[string]bool, unclear []string) {
	own, ownVolume, ownMemory := map[string]bool{}, dockerVolume, dockerMemory
	if strings.Contains(text, "/etc-hosts /etc/hosts ") { // a pod; a volume of Docker may hold the files of its node
		ownVolume, ownMemory = podVolume, podMemory
	}
	for line := range strings.Lines(text) {
		if f := strings.Fields(line); len(f) > 4 {
			source, point := f[3], unescape(f[4])
			own[point] = point == "/" || ownVolume.MatchString(source) || ownMemory.MatchString(line)
			if !own[point] && dockerVolume.MatchString(source) && dockerHostname.MatchString(text) {
				unclear = append(unclear, point)
			}
		}
	}
	return own, unclear
}

// unescape replaces the octal numbers that stand for blanks and backslashes.
func unescape(path string) string {
	return regexp.MustCompile(`\\[0-3][0-7]{2}`).ReplaceAllStringFunc(path, func(octal string) string {
		b, _ := strconv.ParseUint(octal[1:], 8, 8) // the pattern allows only bytes
		return string([]byte{byte(b)})
	})
}
