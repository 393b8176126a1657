package peer

import (
	"errors"
	"regexp"
	"strings"

	"peerlab.example/peerlab/internal/peer"
)

var errNoMember = errors.New("the peer is not in a group")

// fields maps the flags of "peerlab peer", which errors name, to fields of Config.
var fields = map[string]string{
	"token-file": "TokenFile", "tls-cert": "TLSCert", "tls-key": "TLSKey", "tls-ca": "TLSCA", "tls-ca-key": "TLSCAKey",
}

// phrases are the beginnings of errors that name no flag.
var phrases = strings.NewReplacer("token file: ", "Config.TokenFile: ", `name "`, `Config.Name "`, "bootstrap join at ", "Config.Bootstrap ", "TLS certificate ", "Config.TLSCert ",
	"TLS key ", "Config.TLSKey ", "CA file ", "Config.TLSCA ", "CA key file ", "Config.TLSCAKey ", "unknown profile ", "Config.Profile ")

var flag = regexp.MustCompile(`--([a-z][a-z-]*)`)

// inFields names the peer in an error, and fields of Config instead of flags. The text of an
// application stays as it is, because its flags are its own.
func inFields(name string, err error) error {
	prefix := "peer " + name + ": "
	if _, ofApp := errors.AsType[*peer.AppError](err); ofApp {
		return &startError{prefix + err.Error(), err}
	}
	text := phrases.Replace(strings.TrimPrefix(err.Error(), prefix))
	return &startError{prefix + withFields(text), err}
}

// withFields replaces flags by fields of Config.
func withFields(text string) string {
	return flag.ReplaceAllStringFunc(text, func(f string) string {
		f = f[2:]
		if field := fields[f]; field != "" {
			return "Config." + field
		}
		return "Config." + strings.ToUpper(f[:1]) + f[1:]
	})
}

type startError struct {
	text  string
	cause error
}

func (e *startError) Error() string { return e.text }

// Unwrap returns the cause.
func (e *startError) Unwrap() error { return e.cause }
