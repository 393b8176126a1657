// Package gateway offers the bootstrap service as HTTP/JSON. It has a handler in front of the gRPC
// service, and a connection that lets a gRPC client speak HTTP/JSON.
//
// The mapping is in proto/peerlab/bootstrap/v1/http.yaml. /openapi.json serves the description that
// is generated from it. The code of an error determines the HTTP status. The body is a
// google.rpc.Status as JSON, together with the first invalid field:
//
//	{"code":3,"message":"peer.port: must be 1 to 65535, not 0","field":"peer.port","details":[…]}
//
// Requests are rejected if they have unknown fields or parameters, more than one body, or a body
// that is not declared as JSON. So the service never ignores a part of a request.
//
// Watch streams lines of {"result":{"roster":…}}, and ends with {"error":…}. [Conn] does not use
// this stream, but polls List.
package gateway
