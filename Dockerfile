# The container image of peerlab: one static program, public CA certificates, and an empty /tmp.
#
#   docker build -t registry.example/peerlab:1 .
#   docker build -t registry.example/peerlab-coordinator:1 --target coordinator .    # with kubectl
#   docker buildx build --platform linux/amd64,linux/arm64 -t registry.example/peerlab:1 --push .
#
# The program runs as an unprivileged user, and writes only to /tmp. If the root file system is
# read-only, mount a volume at /tmp.
FROM --platform=$BUILDPLATFORM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
# The same build as `task build`, for any architecture.
ARG TARGETOS TARGETARCH
RUN os=${TARGETOS:-$(go env GOOS)} arch=${TARGETARCH:-$(go env GOARCH)} \
    && go run ./internal/sim/guest/pack /tmp "$os/$arch" \
    && CGO_ENABLED=0 GOOS=$os GOARCH=$arch \
       go build -trimpath -tags peerlab_guest -overlay "/tmp/${os}_$arch.json" -ldflags='-s -w' -o /image/peerlab ./cmd/peerlab \
    && mkdir -p -m 1777 /image/tmp \
    && mkdir -p /image/etc/ssl/certs \
    && cp /etc/ssl/certs/ca-certificates.crt /image/etc/ssl/certs/

FROM scratch AS peerlab
COPY --from=build /image/ /
ENV HOME=/tmp
USER 65532:65532
ENTRYPOINT ["/peerlab"]

# A coordinator in a cluster starts its peers with kubectl.
FROM peerlab AS coordinator
COPY --from=registry.k8s.io/kubectl:v1.37.2 /bin/kubectl /bin/kubectl
ENV PATH=/bin

# The last target is the default.
FROM peerlab
