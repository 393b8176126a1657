package compose

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"strings"
	"unicode/utf8"
)

// files mounts the secrets or the configs of the service. A relative target is in dir.
func (b *block) files(kind string, uses []fileUse, sources map[string]fileSource, written map[string]object, dir string) {
	for _, use := range uses {
		target := cmp.Or(use.Target, use.Source)
		if !path.IsAbs(target) {
			target = path.Join(dir, target)
		}
		source, name := sources[use.Source], kind+"-"+filepath.Base(use.Source)
		value, isSet := b.variables[source.Environment]
		if !isSet { // an included file has its own .env
			value, isSet = written[use.Source]["x-#value"].(string)
		}
		switch {
		case source.File != "":
			b.line("mount", quote(b.relative(source.File)), quote(target))
			if kind == "secret" {
				b.maskFile(use.Source, source.File)
			}
		case isSet:
			b.mountPrivate(name, value, target)
			b.mask(source.Environment, value)
		case source.Content != "":
			b.mountPrivate(name, source.Content, target)
			b.maskVariables(use.Source, source.Content, written[use.Source]["content"])
		case source.Environment != "":
			b.reject("the %s %s without a value; set the variable %s", kind, use.Source, source.Environment)
		default:
			b.reject("the %s %s, which comes from neither a file nor a variable", kind, use.Source)
		}
		if use.UID != "" || use.GID != "" || use.Mode != nil {
			b.note("the uid, gid and mode of %s are ignored", target)
		}
	}
}

func (b *block) mountPrivate(name, content, target string) {
	b.private[name] = privateFile{0o644, []byte(content)} // for any user of the image
	b.line("mount", quote(b.privatePath(name)), quote(target))
}

// maskFile masks the content of a small text file. The "mount" line reports a file that is missing.
func (b *block) maskFile(name, file string) {
	const maxSize = 16 << 10
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || info.Size() > maxSize {
		return
	}
	if text, err := os.ReadFile(file); err == nil && utf8.Valid(text) {
		b.mask(name, strings.TrimSpace(string(text)))
	}
}
