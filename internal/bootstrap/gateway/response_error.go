package gateway

import (
	"encoding/json"
	"fmt"
	"mime"
	"net/http"
	"strings"

	spb "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// responseError returns the error in an answer from the service, or from a proxy or platform in
// front of it.
func (c *Conn) responseError(resp *http.Response, body []byte) error {
	if t, _, err := mime.ParseMediaType(resp.Header.Get("Content-Type")); err == nil && t == "application/json" {
		if err := decodeError(body); err != nil {
			return err
		}
	}
	text := fmt.Sprintf("%s: HTTP %s", c.base, resp.Status)
	if location := resp.Header.Get("Location"); location != "" {
		text += " to " + quoted(location) + ": redirects are not followed; give that URL if you trust it"
	} else if line, _, _ := strings.Cut(strings.TrimSpace(string(body)), "\n"); line != "" {
		text += ": " + quoted(strings.TrimSpace(line))
	}
	return status.Error(foreignCode(resp.StatusCode), text)
}

// decodeError reads a google.rpc.Status. It returns nil if the body is something else or has code
// OK.
func decodeError(body []byte) error {
	var st spb.Status
	if decode(body, &st) != nil {
		var known errorBody // without details, because one of them may have an unknown type
		if json.Unmarshal(body, &known) != nil {
			return nil
		}
		st = spb.Status{Code: int32(known.Code), Message: known.Message} //nolint:gosec // a small number, or nonsense
	}
	return status.ErrorProto(&st)
}

// foreignCode translates the HTTP status of another server. Clients retry only UNAVAILABLE.
func foreignCode(httpStatus int) codes.Code {
	switch httpStatus {
	case http.StatusUnauthorized:
		return codes.Unauthenticated
	case http.StatusForbidden:
		return codes.PermissionDenied
	case http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusNotImplemented:
		return codes.Unimplemented // the URL is not a bootstrap service
	case http.StatusRequestEntityTooLarge, http.StatusRequestHeaderFieldsTooLarge:
		return codes.ResourceExhausted
	case http.StatusTooManyRequests, // the platform has no free instance
		http.StatusRequestTimeout, http.StatusInternalServerError,
		http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return codes.Unavailable
	}
	if httpStatus >= 300 && httpStatus < 500 {
		return codes.FailedPrecondition
	}
	return codes.Unknown
}

// quoted shortens text from another server and makes it safe to print.
func quoted(text string) string { return fmt.Sprintf("%q", phrase.CutBytes(text, 200)) }
