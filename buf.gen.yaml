version: v2
plugins:
  - local: [go, tool, -modfile=tools/go.mod, protoc-gen-go]
    out: proto
    opt: paths=source_relative
  - local: [go, tool, -modfile=tools/go.mod, protoc-gen-go-grpc]
    out: proto
    opt: paths=source_relative
  - local: [go, tool, -modfile=tools/go.mod, protoc-gen-grpc-gateway]
    out: proto/peerlab/bootstrap/v1/gateway
    strategy: all # or the HTTP rules would be rejected in each directory that lacks their service
    opt:
      - module=peerlab.example/peerlab/proto/peerlab/bootstrap/v1
      - standalone=true
      - grpc_api_configuration=proto/peerlab/bootstrap/v1/http.yaml
  - local: [go, tool, -modfile=tools/go.mod, protoc-gen-openapiv2]
    out: internal/bootstrap/gateway
    strategy: all
    types: [peerlab.bootstrap.v1.BootstrapService]
    opt:
      - grpc_api_configuration=proto/peerlab/bootstrap/v1/http.yaml
      - openapi_configuration=proto/peerlab/bootstrap/v1/openapi.yaml
      - allow_merge=true
      - merge_file_name=bootstrap
      - disable_default_errors=true
