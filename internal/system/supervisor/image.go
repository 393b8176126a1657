package supervisor

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/system/proctree"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// imageSettings has the settings of a container image. The supervisor is the container's first
// program, in place of the image's own. It applies these settings, so that the programs that it
// starts run as they would without it.
type imageSettings struct {
	account
	workDir string // the WORKDIR
	stop    int    // the number of the STOPSIGNAL
}

// account is the USER of an image.
type account struct {
	proctree.User
	Home string
}

// newImage looks up the settings of an image in its container.
func newImage(asked *supervisorv1.Image) (i *imageSettings, err error) {
	i = &imageSettings{}
	if i.workDir, err = os.Getwd(); err != nil {
		return nil, err
	}
	if i.stop, err = proctree.SignalNumber(cmp.Or(asked.GetStopSignal(), "SIGTERM")); err != nil {
		return nil, fmt.Errorf("image STOPSIGNAL: %w", err)
	}
	if file := asked.GetUserFile(); file != "" {
		i.account, err = readAccount(file)
	} else {
		i.account, err = findAccount(cmp.Or(asked.GetUser(), "0"))
	}
	if err != nil {
		return nil, fmt.Errorf(`the "user" line or the image USER: %w`, err)
	}
	i.Home = cmp.Or(asked.GetHome(), i.Home)
	// This process runs as root, so the engine gives it root's home, unless the image or the manifest sets HOME.
	if root, _ := findAccount("0"); os.Getenv("HOME") != root.Home {
		i.Home = os.Getenv("HOME")
	}
	for _, mount := range asked.GetMounts() {
		if err := i.chownAll(mount, asked.GetVolumes()); err != nil {
			return nil, fmt.Errorf("mount at %s: %w", mount, err)
		}
	}
	return i, nil
}

// existing returns those of some paths that exist. They are relative to the WORKDIR.
func existing(paths []string) []string {
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool {
		_, err := os.Stat(path)
		return err != nil
	})
}

// findAccount looks up "USER" or "USER:GROUP" as engines do. A number needs no entry in /etc/passwd.
func findAccount(text string) (account, error) {
	name, group, _ := strings.Cut(text, ":")
	u, err := user.Lookup(name)
	if isNumber(name) {
		if u, err = user.LookupId(name); err != nil {
			u, err = &user.User{Uid: name, Gid: "0"}, nil
		}
	}
	if err != nil {
		return account{}, err
	}
	a := account{User: proctree.User{ID: number(u.Uid), Group: number(u.Gid)}, Home: cmp.Or(u.HomeDir, "/")}
	switch {
	case group == "":
		others, _ := u.GroupIds() // none without /etc/group
		for _, id := range others {
			a.Groups = append(a.Groups, number(id))
		}
	case isNumber(group):
		a.Group = number(group)
	default:
		g, err := user.LookupGroup(group)
		if err != nil {
			return account{}, err
		}
		a.Group = number(g.Gid)
	}
	return a, nil
}

func isNumber(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

func number(text string) int {
	n, _ := strconv.Atoi(text) // the callers have only digits
	return n
}

// NoteUser saves the user of this process in a file, which newImage reads later. An init container
// of the image calls it, because Kubernetes does not reveal the USER of an image.
func NoteUser(file string) error {
	groups, err := os.Getgroups()
	if err != nil {
		return err
	}
	text, err := json.Marshal(account{proctree.User{ID: os.Getuid(), Group: os.Getgid(), Groups: groups}, os.Getenv("HOME")})
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o644) //nolint:gosec // no secret
}

func readAccount(file string) (a account, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return a, err
	}
	err = json.Unmarshal(text, &a)
	return a, err
}

// chown makes the user of the image the owner of a file. Without an image, it does nothing.
func (i *imageSettings) chown(path string) error {
	if i == nil {
		return nil
	}
	return os.Lchown(path, i.ID, i.Group)
}

// chownAll is like chown, but includes all that a directory has, except for some paths.
func (i *imageSettings) chownAll(root string, except []string) error {
	return filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || !slices.Contains(except, path):
			return cmp.Or(err, i.chown(path))
		case entry.IsDir():
			return fs.SkipDir
		}
		return nil
	})
}
