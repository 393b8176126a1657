# The peers of one run of "peerlab coordinator run --runner kubernetes", each in a pod of its own.
#
# To change anything here, save this file, edit it, and name it when you run suites:
#
#   peerlab coordinator manifest > peers.yaml
#   peerlab coordinator run --runner kubernetes --manifest peers.yaml ...
#
# This is a Go template (https://pkg.go.dev/text/template). The function "yaml" writes a value so that
# no character in it can break the file. The file must have one Job. You can add other objects, such as
# a NetworkPolicy: they belong to the Job, and the cluster deletes them with it.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{yaml .Name}}
  labels:
    app.kubernetes.io/name: peerlab
    app.kubernetes.io/component: peer
    app.kubernetes.io/managed-by: peerlab
  annotations:
    peerlab.example/suite: {{yaml .Suite}}
spec:
  # Pod 0 is the first peer of the suite, pod 1 the second.
  completionMode: Indexed
  completions: {{len .Peers}}
  parallelism: {{len .Peers}}
  # A pod that ends is not started again, and the others continue.
  backoffLimitPerIndex: 0
  # The coordinator deletes the Job after the run. If it was killed, these limits clean up.
  activeDeadlineSeconds: {{.DeadlineSeconds}}
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        app.kubernetes.io/name: peerlab
        app.kubernetes.io/component: peer
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 10
      automountServiceAccountToken: false
      # Otherwise a service named "peerlab" would set variables that peers read as settings.
      enableServiceLinks: false
      # nodeSelector:
      #   kubernetes.io/arch: amd64
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        # peerlab reads the state and the log of the container with this name.
        - name: peer
          image: {{yaml .Image}}
          # imagePullPolicy: Always
          args:
            - peer
            - --config=/etc/peerlab/$(JOB_COMPLETION_INDEX).yaml
            - --listen=[$(POD_IP)]:7800
            - --gossip=[$(POD_IP)]:7946
            {{- range .Args}}
            - {{yaml .}}
            {{- end}}
            - --data=/data
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          ports:
            - name: rpc
              containerPort: 7800
            - name: gossip
              containerPort: 7946
            - name: gossip-udp
              containerPort: 7946
              protocol: UDP
          # Peers without enough CPU look like failed ones to the others, so set no CPU limit.
          # resources:
          #   requests: {cpu: 100m, memory: 64Mi}
          #   limits: {memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: files
              mountPath: /etc/peerlab
              readOnly: true
            - name: data
              mountPath: /data
      volumes:
        - name: files
          secret:
            secretName: {{yaml .Name}}
            defaultMode: 0440
        - name: data
          emptyDir: {}
---
# The token and the CA of the run, and a file with the name of each peer.
apiVersion: v1
kind: Secret
metadata:
  name: {{yaml .Name}}
  labels:
    app.kubernetes.io/name: peerlab
    app.kubernetes.io/managed-by: peerlab
immutable: true
data: {{yaml .Files}}
