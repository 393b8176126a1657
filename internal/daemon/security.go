package daemon

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/network"
)

// SecurityConfig names the files that protect connections to other machines. The zero value
// protects nothing, which is enough on loopback.
type SecurityConfig struct {
	// CertFile and KeyFile are the PEM certificate and key of this daemon; both or neither.
	CertFile, KeyFile string
	// CAFile has the PEM certificates that verify other daemons. Servers with a CA file also require
	// certificates of their clients (mTLS).
	CAFile string
	// CAKeyFile is the PEM key of the first certificate in CAFile. A daemon with this key and no
	// certificate makes its own when it starts, for loopback and Hosts. A host such as 0.0.0.0
	// stands for all addresses of the machine.
	CAKeyFile string
	Hosts     []string
	// CA and CAKey are the contents of CAFile and CAKeyFile, for callers that have them in memory.
	CA, CAKey []byte
	// TokenFile has the secret that all daemons of a group share, at least 16 bytes. Calls carry it,
	// and it encrypts gossip. Each further line is another token that this daemon accepts.
	TokenFile string
	// Token is the secret itself, for platforms that do not provide secrets as files.
	Token string
	// OperatorTokenFile has the secret of operators. It allows everything that the token allows,
	// and ServerConfig.OperatorMethods. OperatorToken is the secret itself.
	OperatorTokenFile, OperatorToken string
	// Insecure allows a daemon without TLS or a token to listen for other machines. It also allows
	// the daemon to send its token unencrypted.
	Insecure bool
}

// Security is a loaded SecurityConfig.
type Security struct {
	cfg        SecurityConfig
	current    *secrets // shared with the copies that Operator returns
	asOperator bool     // calls carry the token of operators, if there is one
}

// secrets has the contents of the files. Reload replaces them.
type secrets struct {
	reloading    sync.Mutex // keeps a slow Reload from storing older contents than a later one
	tokens       atomic.Pointer[tokens]
	certificates atomic.Pointer[certificates]
}

// LoadSecurity reads the files of a configuration.
func LoadSecurity(c SecurityConfig) (*Security, error) {
	t, err := readTokens(&c)
	if err != nil {
		return nil, err
	}
	certs, err := readCertificates(c)
	if err != nil {
		return nil, err
	}
	s := &Security{cfg: c, current: &secrets{}}
	s.current.tokens.Store(t)
	s.current.certificates.Store(certs)
	return s, nil
}

// Reload reads the files again. Calls, servers and gossip use the new tokens at once, and new
// connections use the new certificates. After an error in the tokens or in the certificates, the
// old ones of that kind stay in use.
func (s *Security) Reload(log zerolog.Logger) error {
	if s == nil || s.current == nil {
		return nil
	}
	s.current.reloading.Lock()
	defer s.current.reloading.Unlock()
	return errors.Join(s.reloadTokens(log), s.reloadCertificates(log))
}

func (s *Security) tokens() *tokens {
	if s == nil || s.current == nil {
		return &tokens{}
	}
	return s.current.tokens.Load()
}

// outgoingToken returns the token that calls carry; empty for none.
func (s *Security) outgoingToken() string {
	t := s.tokens()
	switch {
	case s != nil && s.asOperator && len(t.operator) > 0:
		return t.operator[0]
	case len(t.lab) > 0:
		return t.lab[0]
	}
	return ""
}

// CheckBind rejects a listen address that other machines can reach, unless both TLS and a token
// protect it, or Insecure is set. The only host name that counts as loopback is "localhost". flag
// names the setting that addr came from, such as --listen, for error messages.
func (s *Security) CheckBind(flag, addr string) error {
	if err := network.CheckAddr(addr); err != nil {
		return fmt.Errorf("%s: %w", flag, err)
	}
	if isLoopback(addr) {
		return nil
	}
	if s != nil && s.cfg.Insecure || s.ServesTLS() && len(s.tokens().lab) > 0 {
		return nil
	}
	return fmt.Errorf("%s: other machines can reach %s; protect it with --tls-cert, --tls-key, --tls-ca and --token-file, "+
		"use a loopback address such as 127.0.0.1, or allow it with --insecure", flag, addr)
}

// isLoopback reports whether host:port stays on this machine.
func isLoopback(addr string) bool { return LoopbackHost(network.HostOf(addr)) }

// checkToken refuses to send the token unencrypted to another machine.
func (s *Security) checkToken(addr string) error {
	if s.outgoingToken() == "" || s.certificates().client != nil || s.cfg.Insecure || isLoopback(addr) {
		return nil
	}
	return fmt.Errorf("the token would be sent to %s unencrypted; use TLS with --tls-ca, or allow it with --insecure", addr)
}

// Token returns the tokens of the lab, one per line, as in a token file. It returns "" if there are
// none.
func (s *Security) Token() string { return strings.Join(s.tokens().lab, "\n") }

// bearer sends the current token with each call.
type bearer struct{ *Security }

func (b bearer) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"authorization": "Bearer " + b.outgoingToken()}, nil
}

// RequireTransportSecurity returns false: on loopback and with --insecure, tokens work without TLS.
func (bearer) RequireTransportSecurity() bool { return false }
