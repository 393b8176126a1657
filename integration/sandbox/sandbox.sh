#!/bin/bash
# Runs a Kubernetes node or a Docker engine in namespaces and cgroups of its own, with no route to
# the outside. The directory of this file holds all other files. It needs root, and cgroup v1.
#
#   sandbox.sh run kubernetes|docker   prints "ready" or "failed", and cleans up when its input ends
#   sandbox.sh in COMMAND...           becomes COMMAND, inside
#
# If "run" fails before it has written the file "isolated", this machine cannot have a sandbox.
set -euo pipefail
DIR=${0%/*} IP=10.88.0.1

start() { "$@" >"$DIR/log/$1.log" 2>&1 & }

# await COMMAND... repeats a command until it succeeds.
await() {
    local limit=$((SECONDS + 300))
    until "$@" >"$DIR/log/await.log" 2>&1; do
        if ((SECONDS > limit)); then echo "no success: $*" >&2; return 1; fi
        sleep 0.4
    done
}

# make_cgroups makes them below those of the caller, so that the caller's limits still hold.
make_cgroups() {
    while IFS=: read -r _ controllers own; do
        controllers=${controllers#name=}
        parent=/sys/fs/cgroup/${controllers:-unified}${own%/}
        [[ $controllers || -d $parent ]] || continue
        group=$parent/${DIR##*/}
        echo "$group" >>"$DIR/cgroups"
        mkdir "$group"
        case ,$controllers, in
        *,cpuset,*) for file in cpuset.cpus cpuset.mems; do cat "$parent/$file" >"$group/$file"; done ;;
        *,cpu,*) echo 4096 >"$group/cpu.shares" ;; # by default, the whole sandbox counts as one thread
        esac
    done </proc/self/cgroup
}

join_cgroups() {
    while read -r group; do echo "$BASHPID" >"$group/cgroup.procs"; done <"$DIR/cgroups"
}

# remove_cgroups DIR kills the processes of a sandbox. It fails if a cgroup is still in use.
remove_cgroups() {
    local group busy=0
    while read -r group; do
        [[ -d $group && ${group##*/} == "${1##*/}" ]] || continue
        find "$group" -name freezer.state -exec sh -c 'echo THAWED >"$0"' {} \;
        find "$group" -name cgroup.procs -exec cat {} + | xargs -r kill -9
        find "$group" -depth -type d -delete || busy=1
    done <"$1/cgroups"
    return $busy
}

# remove DIR takes a sandbox down. Its mounts and its network end with its processes.
remove() { await remove_cgroups "$1" && rm -rf --one-file-system "$1"; }

# remove_abandoned removes the sandboxes whose "run" was killed, and so has lost its lock.
remove_abandoned() {
    for other in "${DIR%/*}"/peerlab-sandbox-*; do
        if [[ -O $other && ! -L $other && -e $other/cgroups ]]; then
            (flock -n 8 && remove "$other") 8<"$other" || true
        fi
    done
}

isolate_kernel() {
    mount --make-rshared / # unshare has made it private, so nothing reaches the machine
    umount -Rl /sys
    mount -t sysfs -o ro sysfs /sys
    mount -t tmpfs tmpfs /sys/fs/cgroup
    while IFS=: read -r _ controllers _; do
        point=/sys/fs/cgroup/${controllers#name=}
        if [[ $controllers ]]; then
            mount --mkdir -t cgroup -o "$controllers" cgroup "$point"
        elif grep -q /unified/ cgroups; then
            mount --mkdir -t cgroup2 cgroup2 /sys/fs/cgroup/unified
        fi
    done </proc/self/cgroup
    # Only the settings of this network stay writable. kubelet sees copies with the values it wants.
    for part in vm kernel fs; do mount --bind -o ro /proc/sys/$part /proc/sys/$part; done
    for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
        kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
        copy=$(mktemp)
        echo "${setting#*=}" >"$copy"
        mount --bind "$copy" "/proc/sys/${setting%=*}"
    done
}

isolate_files() {
    for top in etc opt; do
        mkdir -p $top/upper $top/work
        mount -t overlay -o "lowerdir=/$top,upperdir=$DIR/$top/upper,workdir=$DIR/$top/work" overlay /$top
    done
    mount -t tmpfs tmpfs /run # hides the sockets of the machine's own engine
    mkdir -p var/lib var/log
    mount --bind var/lib /var/lib
    mount --bind var/log /var/log
    rm -rf /etc/resolv.conf /etc/hosts /etc/cni /etc/containerd /etc/docker
}

isolate_network() {
    echo "nameserver $IP" >/etc/resolv.conf
    printf '127.0.0.1 localhost\n%s node\n' $IP >/etc/hosts
    hostname node
    ip link set lo up
    ip link add cni0 address 02:00:00:00:00:01 type bridge
    ip address add $IP/24 dev cni0
    ip link set cni0 up
    # Containers need these two features of the kernel.
    ip link add probe type veth
    ip link delete probe
    iptables -t nat -A POSTROUTING -o probe -m comment --comment probe -j MASQUERADE
    iptables -t nat -F
}

# without_pulls makes every pull fail at once, at a closed port of this network.
without_pulls() { HTTPS_PROXY=http://127.0.0.1:9 HTTP_PROXY=http://127.0.0.1:9 "$@"; }

start_docker() {
    # The volumes are on a file system of their own, as on a second disk. Containers then see less of their paths.
    mount --mkdir -t tmpfs tmpfs /var/lib/docker/volumes
    without_pulls start dockerd --host "$DOCKER_HOST" --bip 10.89.0.1/24 \
        --default-address-pool base=10.90.0.0/16,size=24
    await docker version
}

configure_kubernetes() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert -subj /CN=node \
        -addext "subjectAltName=IP:$IP,IP:10.96.0.1" 2>log/openssl.log
    token=$(openssl rand -hex 16)
    echo "$token,admin,admin,system:masters" >tokens
    cat >kubeconfig <<END
apiVersion: v1
kind: Config
clusters: [{name: sandbox, cluster: {server: "https://$IP:6443", certificate-authority: "$DIR/cert"}}]
users: [{name: sandbox, user: {token: "$token", as: ""}}]
contexts: [{name: sandbox, context: {cluster: sandbox, user: sandbox, namespace: "default"}}]
current-context: sandbox
END
    mkdir -p /etc/cni/net.d /etc/containerd
    cat >/etc/cni/net.d/pods.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
  "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "10.88.0.0/24"}}]}
END
    # Without CAP_SYS_RESOURCE, nothing may lower its OOM score or raise a limit.
    cat >/etc/containerd/config.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "registry.example/pause:1"
restrict_oom_score_adj = true
cni.bin_dir = "/usr/lib/cni"
END
    cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
protectKernelDefaults: true
oomScoreAdj: $(</proc/self/oom_score_adj)
maxOpenFiles: $(ulimit -Hn)
maxPods: 200
volumePluginDir: /var/lib/volumes
evictionHard: {memory.available: 0%}
imageGCHighThresholdPercent: 100
clusterDNS: [$IP]
clusterDomain: cluster.local
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
END
    # Answers stay in the cache for 5 s, even "no such name". Most clusters keep them for 30 s.
    cat >Corefile <<END
cluster.local {
    bind $IP
    kubernetes {
        kubeconfig $DIR/kubeconfig sandbox
    }
    cache 5
}
. {
    bind $IP
    template ANY ANY {
        rcode NXDOMAIN
    }
}
END
}

start_kubernetes() {
    configure_kubernetes
    start etcd --data-dir /run/etcd
    without_pulls start containerd
    start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $IP \
        --service-cluster-ip-range 10.96.0.0/24 --tls-cert-file cert --tls-private-key-file key \
        --token-auth-file tokens --authorization-mode RBAC --service-account-issuer https://$IP:6443 \
        --service-account-key-file cert --service-account-signing-key-file key
    await ctr --namespace k8s.io images import pause.tar
    await kubectl get --raw /readyz
    start kubelet --kubeconfig kubeconfig --config kubelet.yaml --node-ip $IP
    start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --root-ca-file cert \
        --service-account-private-key-file key --flex-volume-plugin-dir /var/lib/volumes \
        --kube-api-qps 200 --kube-api-burst 200 --node-monitor-grace-period 1h
    start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
    # The size of the conntrack table is a setting of the whole machine.
    start kube-proxy --kubeconfig kubeconfig --conntrack-max-per-core 0 --oom-score-adj "$(</proc/self/oom_score_adj)"
    start coredns
    await kubectl wait --for condition=Ready node/node
    await kubectl get serviceaccount default
}

case $1 in
run)
    cd "$DIR"
    exec 9<"$DIR"
    flock 9
    trap '[[ $? == 0 ]] || { echo failed || true; cat >/dev/null; }; remove "$DIR"' EXIT
    trap '' PIPE # the reader of the output may be gone
    remove_abandoned
    make_cgroups
    (
        trap - PIPE
        join_cgroups
        echo "$BASHPID" >pid
        exec unshare --net --mount --pid --uts --ipc --cgroup --kill-child --mount-proc bash "$0" init "$2"
    ) 9<&-
    ;;
init) # process 1 of the sandbox: all others end with it
    (
        trap '[[ $? == 0 ]] || echo failed' EXIT
        isolate_kernel
        isolate_files
        isolate_network
        touch isolated
        "start_$2"
        echo ready
    ) </dev/null &
    cat >/dev/null
    ;;
in)
    # Entering the namespace of process IDs needs a fork, and then signals would miss the command.
    # So the command stays outside of that one, and gets a /proc that fits.
    shift
    join_cgroups
    exec nsenter --target "$(<"$DIR/pid")" --net --mount --uts --ipc \
        unshare --mount-proc --propagation slave env -C "$PWD" "$@"
    ;;
esac
