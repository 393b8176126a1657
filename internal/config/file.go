package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/lib/textfile"
)

// Each configuration file begins with "version: 1". The number changes with the format.
const (
	versionKey = "version"
	version    = "1"
)

// Load reads and parses a configuration file.
func (t *Table) Load(path string) (Settings, error) {
	data, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	return t.Parse(path, data)
}

// blanks replaces tabs and no-break spaces with spaces. They look like indentation, but YAML does
// not accept them as such. Parse tries again without them if a file is invalid.
var blanks = strings.NewReplacer("\t", "  ", "\u00a0", " ")

// Parse parses a configuration file. Each error begins with name. After an error, the settings are
// nil.
func (t *Table) Parse(name string, data []byte) (Settings, error) {
	var root, second yaml.Node
	documents := yaml.NewDecoder(bytes.NewReader(data))
	if err := documents.Decode(&root); err != nil && !errors.Is(err, io.EOF) {
		if plain := blanks.Replace(string(data)); plain != string(data) {
			return t.Parse(name, []byte(plain))
		}
		return nil, fmt.Errorf("%s: not YAML: %s", name, strings.TrimPrefix(err.Error(), "yaml: "))
	}
	var nodes []*yaml.Node // keys and values, alternating
	if len(root.Content) > 0 && root.Content[0].Kind == yaml.MappingNode {
		nodes = root.Content[0].Content
	}
	if len(nodes) == 0 || nodes[0].Value != versionKey {
		return nil, fmt.Errorf("%s: this is not a configuration, which begins with \"%s: %s\"", name, versionKey, version)
	}
	if err := documents.Decode(&second); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%s: the file has more than one YAML document", name)
	}
	place := func(n *yaml.Node) string { return fmt.Sprintf("%s:%d:%d", name, n.Line, n.Column) }
	fileVersion := nodes[1]
	if isEmpty(fileVersion) {
		return nil, fmt.Errorf("%s: the version is empty; write \"%s: %s\"", place(fileVersion), versionKey, version)
	}
	if fileVersion.Value != version {
		return nil, fmt.Errorf("%s: this program reads version %s, not %q; try a newer peerlab", place(fileVersion), version, fileVersion.Value)
	}
	return t.parseFields(nodes[2:], place)
}

// parseFields parses the fields after the version. nodes are their keys and values, alternating.
// place returns the position of a node, such as "peer.yaml:3:1".
func (t *Table) parseFields(nodes []*yaml.Node, place func(*yaml.Node) string) (Settings, error) {
	settings, lineByKey := Settings{}, map[string]int{}
	var errs []error
	for i := 0; i+1 < len(nodes); i += 2 {
		key, value := nodes[i], nodes[i+1]
		f, err := t.field(key.Value)
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("%s: %w", place(key), err))
			continue
		case lineByKey[f.Key] > 0:
			errs = append(errs, fmt.Errorf("%s: %s is already in line %d", place(key), f.Key, lineByKey[f.Key]))
			continue
		}
		lineByKey[f.Key] = key.Line
		text, err := f.fromYAML(value)
		if err == nil {
			err = settings.set(f, text, File, place(key))
		}
		if err != nil && isEmpty(value) {
			err = errEmpty
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %s: %w", place(value), f.Key, err))
		}
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return settings, nil
}

const nullTag = "!!null"

var errEmpty = errors.New("the value is empty; write one, or remove the line to use the default")

// isEmpty reports whether a value is missing, null or blank.
func isEmpty(value *yaml.Node) bool {
	return value.Kind == yaml.ScalarNode && (value.Tag == nullTag || strings.TrimSpace(value.Value) == "")
}

// fromYAML returns the text of a value. Levels can also be a mapping.
func (f Field) fromYAML(value *yaml.Node) (string, error) {
	switch {
	case value.Kind == yaml.MappingNode && f.Kind == Levels:
		return levelsFromYAML(value)
	case value.Kind == yaml.MappingNode:
		return "", errors.New("write one value, not a mapping")
	case value.Kind == yaml.SequenceNode:
		return "", errors.New("write one value, not a list; commas separate several addresses")
	case value.Kind == yaml.AliasNode:
		return "", errors.New("write the value itself, not an alias")
	case value.Tag == nullTag:
		return "", errEmpty
	}
	return value.Value, nil
}

// levelsFromYAML returns the text of a mapping from names to levels.
func levelsFromYAML(mapping *yaml.Node) (string, error) {
	levels := map[string]string{}
	if mapping.Decode(levels) != nil {
		return "", errors.New("write each name once, with one level")
	}
	return FormatLevels(levels), nil
}

// marshal returns a configuration file with all fields that differ from their defaults.
func (v Values) marshal() ([]byte, error) {
	var out bytes.Buffer
	fmt.Fprintf(&out, "# Configuration of %s; fields that are not here have their defaults.\n%s: %s\n", v.table.role, versionKey, version)
	for _, f := range v.table.fields {
		setting, ok := v.settings[f.Key]
		if !ok || setting.Text == v.fallback(f.Key).Text {
			continue
		}
		var value any = setting.Text
		switch f.Kind {
		case app.Bool:
			value = setting.Text == "true"
		case app.Int:
			value, _ = strconv.Atoi(setting.Text)
		case Levels:
			value = ParseLevels(setting.Text)
		}
		line, err := yaml.Marshal(map[string]any{f.Key: value})
		if err != nil {
			return nil, fmt.Errorf("configuration: %w", err)
		}
		out.Write(line)
	}
	return out.Bytes(), nil
}

// Save writes a complete file with mode 0600, or nothing. Unless force is set, Save replaces only
// an empty file or a file that Parse accepts. This protects other files when a path is mistyped.
func (v Values) Save(path string, force bool) error {
	data, err := v.marshal()
	if err != nil {
		return err
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target // replace the file, not the link to it
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return fmt.Errorf("%s: this is not a regular file", path)
	}
	if !force {
		old, err := textfile.Read(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if _, err := v.table.Parse(path, old); err != nil && len(old) > 0 {
			return fmt.Errorf("%s already exists and is another kind of file; --force replaces it: %w", path, err)
		}
	}
	if err := atomicfile.Write(path, 0o600, true, data); err != nil {
		return fmt.Errorf("configuration: %w", err)
	}
	return nil
}
