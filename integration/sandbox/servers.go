package sandbox

import (
	"io/fs"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/need"
)

// This file has images like those that people ship.

// RedisImage returns an image with redis-server and redis-cli, and no other program.
func (s *Sandbox) RedisImage(t testing.TB) string {
	t.Helper()
	return s.once(t, "registry.example/redis:1", Contents{
		Programs: []string{"redis-server", "redis-cli"}, Entrypoint: []string{"redis-server"},
	})
}

// EtcdImage returns an image with etcd, etcdctl and sh.
func (s *Sandbox) EtcdImage(t testing.TB) string {
	t.Helper()
	return s.once(t, "registry.example/etcd:1", Contents{
		Programs: []string{"etcd", "etcdctl", "sh"}, Entrypoint: []string{"etcd"},
	})
}

// listModules prints the interpreter, and the files that it needs for the modules of a small node.
const listModules = `import json, os, sys, threading, time, encodings.ascii, encodings.utf_8
print(os.path.realpath(sys.executable))
for module in list(sys.modules.values()):
    print(getattr(module, "__file__", None) or "")`

// PythonImage returns an image with /usr/bin/env, and python3 with json, threading and time.
func (s *Sandbox) PythonImage(t testing.TB) string {
	t.Helper()
	need.Programs(t, "python3")
	output, err := exec.Command("python3", "-I", "-S", "-c", listModules).Output()
	check(t, err)
	paths := strings.Fields(string(output))
	files := map[string]string{"/bin/python3": paths[0], "/usr/bin/env": "/usr/bin/env"}
	for _, path := range paths[1:] {
		files[path] = path
	}
	return s.once(t, "registry.example/python:1", Contents{
		Files: files, Entrypoint: []string{"python3"},
		Env: []string{"PYTHONHOME=" + filepath.Dir(filepath.Dir(paths[0]))},
	})
}

// accounts returns a user and a group with the ID 999, and further texts.
func accounts(name string, texts map[string]string) map[string]string {
	texts["/etc/passwd"] = "root:x:0:0::/root:/bin/sh\n" + name + ":x:999:999::/tmp:/bin/sh\n"
	texts["/etc/group"] = "root:x:0:\n" + name + ":x:999:\n"
	return texts
}

const serve = `#!/bin/sh
trap 'echo got SIGUSR1 >> /data/log; exit' USR1
rm -f /tmp/ready
sleep 1
echo "$1 as $(id -u) in $PWD is $COLOUR" >> /data/log
echo "$HOME" > /tmp/home
: > /tmp/ready
sleep 600 & wait
`

// SettingsImage returns an image whose program writes down how it runs. See testdata/settings.lab.
func (s *Sandbox) SettingsImage(t testing.TB) string {
	t.Helper()
	return s.once(t, "registry.example/settings:1", Contents{
		Programs: []string{"sh", "sleep", "id", "cat", "rm", "test"},
		Texts:    accounts("app", map[string]string{"/app/serve": serve}), Volumes: []string{"/data"},
		Entrypoint: []string{"./serve"}, Cmd: []string{"first"}, Healthcheck: []string{"CMD-SHELL", "test -e /tmp/ready"},
		User: "app", WorkingDir: "/app", StopSignal: "SIGUSR1", Env: []string{"COLOUR=blue", "HOME=/root"},
	})
}

const postgresEntry = `#!/bin/sh -e
if [ ! -e "$PGDATA/PG_VERSION" ]; then
	initdb --no-sync
	echo "host all all all $POSTGRES_HOST_AUTH_METHOD" >> "$PGDATA/pg_hba.conf"
	printf '%s\n' "listen_addresses = '*'" "unix_socket_directories = '/tmp'" >> "$PGDATA/postgresql.conf"
fi
exec "$@"
`

// PostgresImage returns an image with Debian's PostgreSQL, which has its own user, entry point and volume.
func (s *Sandbox) PostgresImage(t testing.TB) string {
	t.Helper()
	const data = "/var/lib/postgresql/data"
	home, files := PostgresFiles(t)
	return s.once(t, "registry.example/postgres:1", Contents{
		Programs: []string{"sh", "sleep", "locale"}, Files: files, Volumes: []string{data},
		Texts:      accounts("postgres", map[string]string{"/bin/docker-entrypoint.sh": postgresEntry}),
		Entrypoint: []string{"docker-entrypoint.sh"}, Cmd: []string{"postgres"}, User: "postgres", StopSignal: "SIGINT",
		Env: []string{"PATH=/bin:" + home + "/bin", "PGDATA=" + data},
	})
}

// PostgresFiles returns the directory of the installed PostgreSQL, and the files that an image needs.
func PostgresFiles(t testing.TB) (home string, files map[string]string) {
	t.Helper()
	homes, _ := filepath.Glob("/usr/lib/postgresql/*") // the pattern is valid
	home = append(homes, "postgresql")[0]
	need.Programs(t, home+"/bin/postgres")
	files = map[string]string{}
	for _, name := range []string{"bin/postgres", "bin/initdb", "bin/psql", "bin/pg_isready", "lib/plpgsql.so", "lib/dict_snowball.so"} {
		files[home+"/"+name] = home + "/" + name
	}
	for _, dir := range []string{"/usr/share/postgresql/" + filepath.Base(home), "/usr/share/zoneinfo/Etc"} {
		check(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Type().IsRegular() {
				files[path] = path
			}
			return err
		}))
	}
	return home, files
}
