//go:build !wasip1 && !peerlab_native && !peerlab_seeded

package image

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// recheckTimeout is how long a registry may take to say whether a cached tag has moved. It is
// short, because a computer that is offline may wait this long for each image.
const recheckTimeout = 5 * time.Second

func checkName(text string) error {
	_, err := parseName(text)
	return err
}

func parseName(text string) (name.Reference, error) {
	if !strings.Contains(text, ":") && slices.Contains([]string{".tar", ".gz", ".tgz", ".zst"}, path.Ext(text)) {
		return nil, fmt.Errorf("for a file, write ./%s; for an image in a registry, add its tag", text)
	}
	ref, err := name.ParseReference(text)
	if err != nil {
		return nil, errors.New("invalid name; write one such as postgres:17, or a path such as ./api.tar")
	}
	return ref, nil
}

// fromRegistry pulls an image. It uses an earlier pull if the name still means that image, or if
// the registry fails.
func (l *loader) fromRegistry(ctx context.Context) (*Unpacked, error) {
	ref, err := parseName(l.Name)
	if err != nil {
		return nil, err
	}
	connections := remote.DefaultTransport.(*http.Transport).Clone()
	defer connections.CloseIdleConnections()
	puller, err := remote.NewPuller(
		remote.WithAuthFromKeychain(authn.DefaultKeychain), remote.WithPlatform(v1.Platform{OS: "linux", Architecture: l.arch}),
		remote.WithTransport(requireTLS{resumeDownloads{connections}, ref.Context().RegistryStr()}),
	)
	if err != nil {
		return nil, err
	}
	cached := l.labelled(ctx, ref.Name())
	if cached == nil {
		return l.pull(ctx, puller, ref)
	}
	newer, err := l.pullIfMoved(ctx, puller, ref, cached)
	if newer != nil || err != nil && ctx.Err() != nil {
		cached.Close()
		return newer, err
	}
	if err != nil {
		l.Say("using the cached image %s, which may be outdated: %s", l.Name, phrase.Clean(err.Error()))
	}
	return cached, nil
}

func (l *loader) pull(ctx context.Context, puller *remote.Puller, ref name.Reference) (*Unpacked, error) {
	found, err := puller.Get(ctx, ref)
	if err != nil {
		return nil, explainPull(err, ref)
	}
	s, err := l.remoteSource(found)
	if err != nil {
		return nil, err
	}
	return l.store(ctx, s, "pulling", ref.Name(), pinned(ref, found.Digest))
}

// pinned returns a name with a digest instead of its tag.
func pinned(ref name.Reference, digest v1.Hash) string {
	return ref.Context().Digest(digest.String()).Name()
}

// pullIfMoved returns nil if the registry has the same image under a name as the cache.
func (l *loader) pullIfMoved(ctx context.Context, puller *remote.Puller, ref name.Reference, cached *Unpacked) (*Unpacked, error) {
	if _, isPinned := ref.(name.Digest); isPinned {
		return nil, nil
	}
	soon, cancel := context.WithTimeout(ctx, recheckTimeout)
	defer cancel()
	current, err := puller.Head(soon, ref)
	if err != nil {
		return nil, explainPull(err, ref)
	}
	if cached.hasLabel(pinned(ref, current.Digest)) {
		return nil, nil
	}
	return l.pull(ctx, puller, ref)
}

func (l *loader) remoteSource(found *remote.Descriptor) (*source, error) {
	image, err := found.Image()
	if err != nil {
		return nil, fmt.Errorf("find its image for linux/%s: %w", l.arch, err)
	}
	manifest, err := image.Manifest()
	if err != nil {
		return nil, err
	}
	if c := manifest.Config; !c.MediaType.IsConfig() || c.Size < 0 || c.Size > maxJSON {
		return nil, fmt.Errorf("it is not a container image: its configuration has the type %q and %d bytes", c.MediaType, c.Size)
	}
	text, err := image.RawConfigFile()
	if err != nil {
		return nil, err
	}
	s, err := newSource(text)
	if err != nil {
		return nil, err
	}
	for _, d := range manifest.Layers {
		layer, err := image.LayerByDigest(d.Digest)
		if err != nil {
			return nil, err
		}
		s.layers = append(s.layers, blob{d.Size, layer.Compressed})
	}
	return s, s.check(l.arch)
}

func explainPull(err error, ref name.Reference) error {
	registry, said := ref.Context().RegistryStr(), phrase.Clean(phrase.Cut(err.Error(), 400))
	if answer, ok := errors.AsType[*transport.Error](err); ok {
		switch answer.StatusCode {
		case http.StatusUnauthorized, http.StatusForbidden:
			return fmt.Errorf(`%s denies access; check the name, build the image, or run "docker login %[1]s"`, registry)
		case http.StatusNotFound:
			return fmt.Errorf("%s has no such image; check its name and its tag", registry)
		}
	}
	return fmt.Errorf("cannot pull from %s: %s", registry, said)
}

// requireTLS allows plain HTTP only for a registry on loopback, as Docker does. The library would
// also send passwords in plain text to any private address.
type requireTLS struct {
	next     http.RoundTripper
	registry string
}

func (t requireTLS) RoundTrip(r *http.Request) (*http.Response, error) {
	host := r.URL.Hostname()
	isLocal := strings.HasSuffix("."+host, ".localhost") || net.ParseIP(host).IsLoopback()
	if r.URL.Scheme != "https" && r.URL.Host == t.registry && !isLocal {
		return nil, errors.New(`a registry without TLS must be on loopback; use "docker pull"`)
	}
	return t.next.RoundTrip(r)
}
