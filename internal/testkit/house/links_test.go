package house

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

var (
	codeBlock = regexp.MustCompile("(?m)^ *```(?s:.*?)\n *```$")
	link      = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading   = regexp.MustCompile(`(?m)^#+ (.*)$`)
	dropped   = regexp.MustCompile(`[^\pL\pN _-]`) // from a heading, for its anchor
)

// TestLinks checks that each link in the manual leads to a file of the project, and to a heading there.
func TestLinks(t *testing.T) {
	t.Parallel()
	count := 0
	for _, pattern := range []string{"*.md", "*/*.md", "*/*/*.md"} {
		pages, _ := filepath.Glob("../../../" + pattern) // fails only for a wrong pattern
		for _, page := range pages {
			for _, m := range link.FindAllStringSubmatch(prose(t, page), -1) {
				checkLink(t, page, m[1])
				count++
			}
		}
	}
	if count < 100 {
		t.Errorf("found only %d links", count)
	}
}

func checkLink(t *testing.T, page, target string) {
	t.Helper()
	if strings.Contains(target, "://") {
		return
	}
	name, anchor, _ := strings.Cut(target, "#")
	file := page
	if name != "" {
		file = filepath.Join(filepath.Dir(page), name)
	}
	if _, err := os.Stat(file); err != nil {
		t.Errorf("%s links to %s, which does not exist", page, target)
	} else if anchor != "" && !slices.Contains(anchors(prose(t, file)), anchor) {
		t.Errorf("%s links to %s, but that page has no such heading", page, target)
	}
}

// prose returns a page without its blocks of code.
func prose(t *testing.T, page string) string {
	t.Helper()
	return codeBlock.ReplaceAllString(strings.ReplaceAll(testfile.Read(t, page), "\r\n", "\n"), "")
}

// anchors returns the names that GitHub gives the headings of a page.
func anchors(text string) (all []string) {
	for _, m := range heading.FindAllStringSubmatch(text, -1) {
		title := strings.ToLower(link.ReplaceAllString(m[1], ""))
		all = append(all, strings.ReplaceAll(dropped.ReplaceAllString(title, ""), " ", "-"))
	}
	return all
}
