package gateway

import (
	"net/http"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// route is the HTTP form of a gRPC method. TestRoutes compares all routes with the OpenAPI
// description.
type route struct {
	method string // the gRPC method, without the name of the service
	verb   string
	path   string
	// body says what the HTTP body holds. It is wholeRequest, noBody, or the name of one field of
	// the gRPC request.
	body string
}

// The special values of route.body, as in google.api.HttpRule.
const (
	wholeRequest = "*"
	noBody       = ""
)

var routes = []route{
	{"Ping", http.MethodGet, "/v1/ping", noBody},
	{"Join", http.MethodPost, "/v1/join", wholeRequest},
	{"Leave", http.MethodPost, "/v1/leave", wholeRequest},
	{"Refill", http.MethodPost, "/v1/refill", wholeRequest},
	{"Renew", http.MethodPost, "/v1/renew", wholeRequest},
	{"List", http.MethodGet, "/v1/list", noBody},
	{"Reset", http.MethodPost, "/v1/reset", wholeRequest},
	{"GetConfig", http.MethodGet, "/v1/config", noBody},
	{"UpdateConfig", http.MethodPatch, "/v1/config", "config"},
	{"Watch", http.MethodGet, "/v1/watch", noBody},
}

// request describes the request message of the route.
func (r route) request() protoreflect.MessageDescriptor {
	service := bootstrapv1.File_peerlab_bootstrap_v1_bootstrap_proto.Services().ByName("BootstrapService")
	return service.Methods().ByName(protoreflect.Name(r.method)).Input()
}

// parameters returns the fields that belong in the query because they are not in the body.
func (r route) parameters() []protoreflect.FieldDescriptor {
	var out []protoreflect.FieldDescriptor
	fields := r.request().Fields()
	for i := range fields.Len() {
		if f := fields.Get(i); r.body != wholeRequest && string(f.Name()) != r.body {
			out = append(out, f)
		}
	}
	return out
}

// match finds the route of a request. If the verb is wrong, it returns the verbs that the path
// accepts.
func match(req *http.Request) (r route, found bool, verbs []string) {
	for _, r := range routes {
		if r.path != req.URL.Path {
			continue
		}
		if r.verb == req.Method {
			return r, true, nil
		}
		verbs = append(verbs, r.verb)
	}
	return route{}, false, verbs
}

// paths lists all paths for an error message.
func paths() string {
	var out []string
	for _, r := range routes {
		out = append(out, r.path)
	}
	return strings.Join(slices.Compact(out), " ")
}
