package snapshot

import (
	"os"
	"regexp"
	"strconv"
	"strings"
)

// These patterns match the sources of volumes that end with their container. Docker and containerd
// give an image's volumes random names. peerlab's manifest adds the volumes tmp and data.
var (
	dockerVolume = regexp.MustCompile(`/volumes/[0-9a-f]{64}/_data$`)
	podVolume    = regexp.MustCompile(`/containers/[0-9a-f]{64}/volumes/[0-9a-f]{64}$|/kubernetes\.io~empty-dir/(tmp|data)$`)
)

// These patterns match the shared memory that an engine gives a container or a pod. A pod can also have that
// of its node, which has another name or size unless the node is a container itself.
var (
	dockerMemory = regexp.MustCompile(` / /dev/shm .* - tmpfs shm `)
	podMemory    = regexp.MustCompile(` / /dev/shm .* - tmpfs shm .*\bsize=65536k`)
)

// readMounts is parseMounts for this process.
func readMounts() (own map[string]bool, err error) {
	text, err := os.ReadFile("/proc/self/mountinfo")
	return parseMounts(string(text)), err
}

// parseMounts reports for each mount point whether it belongs to the container. See proc_pid_mountinfo(5).
func parseMounts(text string) (own map[string]bool) {
	own, ownVolume, ownMemory := map[string]bool{}, dockerVolume, dockerMemory
	if strings.Contains(text, "/etc-hosts /etc/hosts ") { // a pod; a volume of Docker may hold the files of its node
		ownVolume, ownMemory = podVolume, podMemory
	}
	for line := range strings.Lines(text) {
		if f := strings.Fields(line); len(f) > 4 {
			source, point := f[3], unescape(f[4])
			own[point] = point == "/" || ownVolume.MatchString(source) || ownMemory.MatchString(line)
		}
	}
	return own
}

// unescape replaces the octal numbers that stand for blanks and backslashes.
func unescape(path string) string {
	return regexp.MustCompile(`\\[0-3][0-7]{2}`).ReplaceAllStringFunc(path, func(octal string) string {
		b, _ := strconv.ParseUint(octal[1:], 8, 8) // the pattern allows only bytes
		return string([]byte{byte(b)})
	})
}
