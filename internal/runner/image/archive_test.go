//go:build linux

package image

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

const oci = "application/vnd.oci.image."

// layout has the blobs of an OCI layout, as entries for tarOf.
type layout []string

func (l *layout) blob(mediaType, content string) object {
	digest := digestOf([]byte(content))
	*l = append(*l, "blobs/"+strings.Replace(digest, ":", "/", 1)+"="+content)
	return object{"mediaType": mediaType, "digest": digest, "size": len(content)}
}

func (l *layout) manifest(config string, layer object) object {
	return l.blob(oci+"manifest.v1+json", jsonOf(object{"config": l.blob(oci+"config.v1+json", config), "layers": []object{layer}}))
}

func (l *layout) image(arch, variant, file string) object {
	m := l.manifest(configOf(arch, tarOf(file)), l.blob(oci+"layer.v1.tar+gzip", gzipped(tarOf(file))))
	m["platform"] = object{"os": "linux", "architecture": arch, "variant": variant}
	return m
}

func indexOf(manifests ...object) string { return jsonOf(object{"manifests": manifests}) }

func (l *layout) with(manifests ...object) string {
	return tarOf(append(*l, "index.json="+indexOf(manifests...))...)
}

// zstdOf returns a zstd frame with one raw block.
func zstdOf(text string) string {
	block := len(text)<<3 | 1
	return "\x28\xb5\x2f\xfd\x00\x38" + string([]byte{byte(block), byte(block >> 8), byte(block >> 16)}) + text
}

func TestFormsOfArchives(t *testing.T) {
	t.Parallel()
	l, layer := &layout{}, tarOf("a=1")
	right, arm := l.image("amd64", "", "a=1"), l.image("arm64", "", "a=2")
	for name, content := range map[string]string{
		"saved":        savedOf(layer, "", tarOf()),
		"gzip":         gzipped(savedOf(layer)),
		"zstd":         zstdOf(savedOf(layer)),
		"mixed layers": savedAs(configOf("amd64", layer, layer, layer), layer, gzipped(layer), zstdOf(layer)),
		"nested index": l.with(l.blob(oci+"index.v1+json", indexOf(arm, right))),
		"two tags":     l.with(right, right),
		"variants":     l.with(l.image("amd64", "v3", "a=3"), right),
		"artifacts":    l.with(l.blob("application/xml", "<a/>"), l.manifest("{}", l.blob("application/json", "[]")), right),
	} {
		t.Run(name, func(t *testing.T) { wantFiles(t, load(t, newCache(t), fileRef(t, content)), "a=1") })
	}
	dir := t.TempDir()
	for _, e := range append(*l, "index.json="+indexOf(right)) {
		name, content, _ := strings.Cut(e, "=")
		testfile.Write(t, filepath.Join(dir, name), content)
	}
	wantFiles(t, load(t, newCache(t), Ref{File: dir}), "a=1")
}

func TestWrongArchives(t *testing.T) {
	t.Parallel()
	l, layer, large := &layout{}, tarOf("a=1"), tarOf("a="+strings.Repeat("0", 2e6))
	config, right := configOf("amd64", layer), l.image("amd64", "", "a=1")
	for _, c := range []struct{ content, want string }{
		{"FROM scratch", "not a tar archive"},
		{layer, "docker export"},
		{savedOf(layer)[:2000], "it is truncated;"},
		{gzipped(savedOf(layer))[:100], "it is truncated;"},
		{savedAs(config, gzipped(layer)[:30]), "layer 1: it is truncated"},
		{savedAs(config, tarOf("a=2")), "layer 1: its checksum is wrong"},
		{savedAs(config, strings.Repeat("xz", 512)), "neither gzip nor zstd"},
		{savedAs(config), "different layers"},
		{savedAs(configOf("arm64")), "it is for linux/arm64"},
		{savedAs(`{"rootfs": {"type": "other"}}`), `unknown type "other"`},
		{savedOf(tarOf("a<../b")), "no file of the image"},
		{l.with(l.image("arm64", "", "a=1")), "it is for linux/arm64"},
		{l.with(right, l.image("amd64", "", "a=2")), "it has 2 images"},
		{new(layout).with(right), "it lacks the file"},
		{strings.ReplaceAll(l.with(right), "rootfs", "ROOTFS"), "the checksum of its file"},
		{savedOf(large), "larger than the cache"},
		{gzipped(savedOf(large)), "larger than the cache"},
		{savedAs(config, large[:512]), "larger than the cache"}, // the header is enough
	} {
		cache := newCache(t)
		wantError(t, cache, fileRef(t, c.content), c.want)
		if left := cache.entries(); len(left) > 0 {
			t.Errorf("%s: the cache has %q", c.want, left)
		}
	}
}

func TestLayers(t *testing.T) {
	t.Parallel()
	for layers, want := range map[string]string{
		"d/old= d/s/old= e/x=, d/s/new= d/.wh..wh..opq= .wh.e=": "d/s/new=",
		"d/x=, d=1 d/.wh.x=":   "d=1",
		"lib>usr/lib, lib/x=1": "lib>usr/lib usr/lib/x=1",
		"b=1 a<b c<b, b=2":     "a=1 b=2 c</a",
		"caf\xe9=1 p| x>y y>x": "caf\xe9=1 p| x>y y>x",
	} {
		var packed []string
		for layer := range strings.SplitSeq(layers, ",") {
			packed = append(packed, tarOf(strings.Fields(layer)...))
		}
		wantFiles(t, load(t, newCache(t), fileRef(t, savedOf(packed...))), want)
	}
}

func TestNoEntryLeadsOutOfTheCache(t *testing.T) {
	t.Parallel()
	c, outside := newCache(t), filepath.Dir(testfile.Temp(t, "mark", ""))
	up := strings.Repeat("../", 20) + outside
	u := load(t, c, fileRef(t, savedOf(tarOf(up+"/a=", "x>"+outside, "y>"+up, "x/b=", "y/c=", "x/.wh.mark="))))
	if left, _ := os.ReadDir(outside); len(left) != 1 || left[0].Name() != "mark" {
		t.Errorf("the directory outside has %v", left)
	}
	for _, link := range []string{"/x", "/y"} {
		if inside, _ := os.ReadDir(u.Root() + link); len(inside) != 3 {
			t.Errorf("%s leads to %v, want a, b and c", link, inside)
		}
	}
	testfile.WantMode(t, c.Dir, 0o700)
}

func TestAccount(t *testing.T) {
	t.Parallel()
	layer := tarOf("etc/passwd>/p", "p=root:x:0:0::/root:\napp:x:7:8::/app:", "etc/group=staff:x:9:app")
	u := load(t, newCache(t), fileRef(t, savedOf(layer)))
	for user, want := range map[string]string{
		"": "0 [0] /root", "app": "7 [8 9] /app", "7:staff": "7 [9] /app", "5": "5 [0] /", ":6": "0 [6] /root",
		"bob": `no user or group "bob"`, "app:ops": `no user or group "ops"`,
	} {
		i, err := u.Account(user)
		if got := fmt.Sprintln(i.User, i.Groups, i.Home, err); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", user, got, want)
		}
	}
}
