package peer

import (
	"errors"
	"regexp"
	"strings"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/peer"
)

// The internal packages word their errors for users of the command line, as in "choose another
// --name". This file rewrites them for users of this package: "choose another Config.Name".

var errNoMember = errors.New("the peer is not in a group")

// flagFields maps flags of "peerlab peer" to fields of Config, where capitalizing is not enough.
var flagFields = map[string]string{
	"token-file": "TokenFile", "tls-cert": "TLSCert", "tls-key": "TLSKey", "tls-ca": "TLSCA", "tls-ca-key": "TLSCAKey",
}

// settingFields maps the settings that errors name without a flag to fields of Config.
var settingFields = map[daemon.Setting]string{
	daemon.SettingName: "Name", daemon.SettingProfile: "Profile", daemon.SettingBootstrap: "Bootstrap",
	daemon.SettingTokenFile: "TokenFile", daemon.SettingCert: "TLSCert", daemon.SettingKey: "TLSKey",
	daemon.SettingCA: "TLSCA", daemon.SettingCAKey: "TLSCAKey",
}

var flag = regexp.MustCompile(`--([a-z][a-z-]*)`)

// rewriteForConfig adds the peer's name to an error, and replaces the flags in its text by fields
// of Config. The error of an application keeps its text, because its flags are its own.
func rewriteForConfig(name string, err error) error {
	prefix := "peer " + name + ": "
	if _, ofApp := errors.AsType[*peer.AppError](err); ofApp {
		return &startError{prefix + err.Error(), err}
	}
	text := strings.TrimPrefix(err.Error(), prefix)
	if wrong, ok := errors.AsType[*daemon.SettingError](err); ok {
		text = strings.Replace(text, wrong.Error(), settingsToFields(wrong), 1)
	}
	return &startError{prefix + flagsToFields(text), err}
}

// settingsToFields returns the text of an error with fields of Config instead of its settings.
func settingsToFields(e *daemon.SettingError) string {
	text := e.Error()
	for _, name := range e.Names {
		if field := settingFields[name]; field != "" {
			text = strings.Replace(text, string(name), "Config."+field, 1)
		}
	}
	return text
}

// flagsToFields replaces flags by fields of Config.
func flagsToFields(text string) string {
	return flag.ReplaceAllStringFunc(text, func(match string) string {
		name := strings.TrimPrefix(match, "--")
		if field := flagFields[name]; field != "" {
			return "Config." + field
		}
		return "Config." + strings.ToUpper(name[:1]) + name[1:]
	})
}

type startError struct {
	text  string
	cause error
}

func (e *startError) Error() string { return e.text }

// Unwrap returns the cause.
func (e *startError) Unwrap() error { return e.cause }
