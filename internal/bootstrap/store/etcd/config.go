package etcd

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/daemon"
)

const defaultPrefix = "peerlab"

// Config configures a Store. Only Endpoints are required.
type Config struct {
	// Endpoints are the members of the cluster, host:port each. Any of them may fail.
	Endpoints []string
	// Prefix begins all keys. It has no slash at either end; "" means peerlab.
	Prefix string
	// MaxGroups limits the number of groups; 0 means bootstrap.DefaultMaxGroups.
	MaxGroups int
	// Security has the CA of the cluster and, if etcd requires one, a certificate. nil means no
	// encryption.
	Security *daemon.Security
	// Username and Password are for a user that may read and write all keys with the prefix.
	Username, Password string
}

// errAddress does not show the address, which may contain a password.
var errAddress = errors.New("etcd store: the address must be etcd://[user:password@]host:port[,host:port...][/prefix]; " +
	"the prefix may contain only a-z A-Z 0-9 . _ - and /; in user and password, write %25 for %, %2F for / and %40 for @")

// Parse reads an address such as etcd://127.0.0.1:2379/lab. errAddress describes all forms.
func Parse(spec string) (Config, error) {
	address := regexp.MustCompile(`^etcd://(?:([^:@/]+):([^@/]+)@)?([^@/?#%\s]+)(?:/([a-zA-Z0-9._/-]*))?$`)
	m := address.FindStringSubmatch(spec)
	if m == nil {
		return Config{}, errAddress
	}
	escapedUser, escapedPassword, endpoints, prefix := m[1], m[2], m[3], m[4]
	user, errUser := url.PathUnescape(escapedUser)
	password, errPassword := url.PathUnescape(escapedPassword)
	if errUser != nil || errPassword != nil {
		return Config{}, errAddress
	}
	c := Config{Endpoints: strings.Split(endpoints, ","), Prefix: strings.Trim(prefix, "/"), Username: user, Password: password}
	for _, endpoint := range c.Endpoints {
		host, port, err := net.SplitHostPort(endpoint)
		portNumber, errPort := strconv.ParseUint(port, 10, 16)
		if err != nil || errPort != nil || host == "" || portNumber == 0 {
			return Config{}, fmt.Errorf("etcd store: endpoint %q must be host:port, as in 127.0.0.1:2379", endpoint)
		}
	}
	// The key x/groups/meta would be the meta key of prefix x/groups, and group "meta" of prefix x.
	if slices.Contains(strings.Split(c.Prefix, "/"), "groups") {
		return Config{}, fmt.Errorf("etcd store: prefix %q must not have an element \"groups\"", c.Prefix)
	}
	return c, nil
}

// String returns the address of the store without user and password.
func (c Config) String() string {
	return "etcd://" + strings.Join(c.Endpoints, ",") + "/" + cmp.Or(c.Prefix, defaultPrefix)
}
