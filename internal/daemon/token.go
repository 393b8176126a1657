package daemon

import (
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/rs/zerolog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/lib/textfile"
)

// minToken is the length of the shortest token, in bytes.
const minToken = 16

// keyRounds makes each guess of a token cost about 50 ms for an attacker who recorded gossip. A
// peer pays this once for each token.
const keyRounds = 100_000

// tokens are the shared secrets in use. Lab tokens admit the nodes of one lab, and encrypt their
// gossip. Operator tokens also allow administrative calls.
//
// Nodes send the first token of a kind, and accept all. So a running lab can change its token: add
// the new one to all files, then make it the first, and then remove the old one.
type tokens struct {
	lab, operator []string
	// keys caches the gossip keys that are derived from the lab tokens. It maps the name of a group
	// to a func() []cipher.AEAD.
	keys sync.Map
}

// none reports whether there are no tokens. Then everyone is trusted.
func (t *tokens) none() bool { return len(t.lab) == 0 && len(t.operator) == 0 }

func readTokens(c *SecurityConfig) (*tokens, error) {
	lab, err := loadTokens("token", c.TokenFile, c.Token)
	if err != nil {
		return nil, err
	}
	operator, err := loadTokens("operator token", c.OperatorTokenFile, c.OperatorToken)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(lab, func(token string) bool { return slices.Contains(operator, token) }) {
		return nil, errors.New("the operator token must differ from the lab token")
	}
	return &tokens{lab: lab, operator: operator}, nil
}

// loadTokens reads the tokens in the file at path, or in text if path is empty. Errors begin with
// the parameter what.
func loadTokens(what, path, text string) ([]string, error) {
	if path != "" {
		data, err := textfile.Read(path)
		if err != nil {
			return nil, Blame(fmt.Errorf("%s file: %w", what, err), Setting(what+" file"))
		}
		what, text = what+" file "+path, string(data)
	} else if text == "" {
		return nil, nil
	}
	all := strings.Split(strings.TrimSpace(text), "\n")
	for i, line := range all {
		all[i] = strings.TrimSpace(line)
		if err := tokenError(all[i]); err != nil {
			return nil, fmt.Errorf("%s: %w", what, err)
		}
	}
	return all, nil
}

// tokenError says why a token cannot be used: it is too short, or does not fit into a header.
func tokenError(token string) error {
	for i, r := range []rune(token) {
		if r > unicode.MaxASCII || !unicode.IsPrint(r) {
			return fmt.Errorf("a token may have only printable ASCII characters, but character %d is %q", i+1, r)
		}
	}
	if len(token) < minToken {
		return fmt.Errorf("a token must have at least %d bytes, but this one has %d", minToken, len(token))
	}
	return nil
}

func (s *Security) reloadTokens(log zerolog.Logger) error {
	if s.cfg.TokenFile == "" && s.cfg.OperatorTokenFile == "" {
		return nil
	}
	t, err := readTokens(&s.cfg)
	if err != nil {
		return fmt.Errorf("cannot reload the tokens; the old ones stay in use: %w", err)
	}
	s.tokens().keys.Range(func(group, _ any) bool {
		t.gossipKeys(group.(string)) // derive the new keys now, so that gossip need not wait for them
		return true
	})
	s.current.tokens.Store(t)
	log.Info().Int("tokens", len(t.lab)).Int("operator_tokens", len(t.operator)).Msg("tokens reloaded")
	return nil
}

// GossipKeys returns a function that returns the current keys for the gossip of a group. Without a
// token, GossipKeys returns nil. The first call for a group takes about 50 ms for each token.
func (s *Security) GossipKeys(group string) func() []cipher.AEAD {
	if len(s.tokens().lab) == 0 {
		return nil
	}
	s.tokens().gossipKeys(group)
	return func() []cipher.AEAD { return s.tokens().gossipKeys(group) }
}

// gossipKeys returns an AES-256 key for each token. It derives them once; other callers wait.
func (t *tokens) gossipKeys(group string) []cipher.AEAD {
	keys, ok := t.keys.Load(group)
	if !ok {
		derive := sync.OnceValue(func() []cipher.AEAD { return deriveKeys(t.lab, group) })
		keys, _ = t.keys.LoadOrStore(group, derive)
	}
	deriveOnce := keys.(func() []cipher.AEAD)
	return deriveOnce()
}

// deriveKeys returns a key for each token. The group is the salt.
func deriveKeys(tokens []string, group string) []cipher.AEAD {
	const keySize = 32 // bytes, for AES-256
	var keys []cipher.AEAD
	for _, token := range tokens {
		secret, err := pbkdf2.Key(sha256.New, token, []byte("peerlab gossip "+group), keyRounds, keySize)
		if err != nil {
			panic(err) // the parameters are valid
		}
		block, err := aes.NewCipher(secret)
		if err != nil {
			panic(err)
		}
		key, err := cipher.NewGCMWithRandomNonce(block)
		if err != nil {
			panic(err)
		}
		keys = append(keys, key)
	}
	return keys
}

// Operator returns the security for connections to a service that has operators. Calls carry the
// token of operators if there is one, else the token of the lab.
func (s *Security) Operator() *Security {
	if len(s.tokens().operator) == 0 {
		return s
	}
	view := *s
	view.asOperator = true
	return &view
}

// Guard rejects HTTP requests without a valid token, if there are tokens. Programs send the token
// as a bearer token. A browser asks for a name and a password: the password is the token, and the
// name does not matter.
func (s *Security) Guard(h http.Handler) http.Handler {
	if s.tokens().none() {
		return h
	}
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		_, token, ok := req.BasicAuth()
		if !ok {
			token = bearerOf(req.Header.Get("Authorization"))
		}
		token = strings.TrimSpace(token)
		if known := s.tokens(); !matchesAny(token, known.lab) && !matchesAny(token, known.operator) {
			w.Header().Set("WWW-Authenticate", `Basic realm="the token of this lab is the password", charset="UTF-8"`)
			http.Error(w, "send the token of this lab as the password, with any name, or as Authorization: Bearer TOKEN", http.StatusUnauthorized)
			return
		}
		h.ServeHTTP(w, req)
	})
}

// bearerOf returns the bearer token in a header for authorization, or "".
func bearerOf(header string) string {
	scheme, token, _ := strings.Cut(header, " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(token)
}

// matchesAny reports whether the token is one of the secrets, in constant time.
func matchesAny(token string, secrets []string) bool {
	found := 0
	for _, s := range secrets {
		found |= subtle.ConstantTimeCompare([]byte(token), []byte(s))
	}
	return found == 1
}

// authorize checks the token in the authorization header of a call.
func (s *Server) authorize(header, method string) error {
	known := s.cfg.Security.tokens()
	if known.none() {
		return nil
	}
	token := bearerOf(header)
	isMember := len(known.lab) == 0 || matchesAny(token, known.lab)
	isOperator := matchesAny(token, known.operator)
	needsOperator := slices.Contains(s.cfg.OperatorMethods, method)
	switch {
	case isOperator, isMember && !needsOperator:
		return nil
	case !isMember && token == "":
		return status.Error(codes.Unauthenticated, "this lab requires a token: send it as authorization: Bearer TOKEN (--token-file)")
	case !isMember:
		return status.Error(codes.Unauthenticated, "this is not the token of this lab")
	case len(known.operator) == 0:
		return status.Errorf(codes.PermissionDenied,
			"%s needs the role operator, but this service was started with a token and without %s",
			path.Base(method), cmp.Or(s.cfg.OperatorSetting, "--operator-token-file"))
	}
	return status.Errorf(codes.PermissionDenied,
		"%s needs the role operator: send the token of operators as authorization: Bearer TOKEN (--operator-token-file)", path.Base(method))
}
