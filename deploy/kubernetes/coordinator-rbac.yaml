# The rights that "peerlab run --runner kubernetes" needs in a namespace, for a coordinator that runs
# there (coordinator-job.yaml). To give them to a person, bind the role to their name in the cluster.
#
#   kubectl -n NAMESPACE apply -f coordinator-rbac.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: peerlab-coordinator
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: peerlab-coordinator
rules:
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [create, delete]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  # The coordinator reads these to explain why pods do not run.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  # The coordinator shows the last lines of a pod that ends or does not attach.
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: peerlab-coordinator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: peerlab-coordinator
subjects:
  - kind: ServiceAccount
    name: peerlab-coordinator
