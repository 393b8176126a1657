# A coordinator in the cluster, where pods always reach it. It needs coordinator-rbac.yaml, and an image with kubectl:
# the target "coordinator" of the Dockerfile. Set that image and the image of the peers below. The Job fails if the
# suite does. Run this in the top directory of the repository:
#
#   docker build -t registry.example/peerlab-coordinator:1 --target coordinator .
#   docker push registry.example/peerlab-coordinator:1
#   kubectl -n NAMESPACE create configmap peerlab-suite --from-file=suite.lab=examples/first.lab
#   kubectl -n NAMESPACE apply -f deploy/kubernetes/coordinator-rbac.yaml -f deploy/kubernetes/coordinator-job.yaml
#   until kubectl -n NAMESPACE logs job/peerlab-coordinator | grep -q .; do sleep 1; done # waits for the pod
#   kubectl -n NAMESPACE logs -f job/peerlab-coordinator
apiVersion: batch/v1
kind: Job
metadata:
  name: peerlab-coordinator
  labels:
    app.kubernetes.io/name: peerlab
    app.kubernetes.io/component: coordinator
spec:
  backoffLimit: 0 # do not repeat a failed suite
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        app.kubernetes.io/name: peerlab
        app.kubernetes.io/component: coordinator
    spec:
      restartPolicy: Never
      serviceAccountName: peerlab-coordinator
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60 # time to delete the Job of the peers
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: coordinator
          image: registry.example/peerlab-coordinator:1
          args:
            - coordinator
            - run
            - --runner=kubernetes
            - --image=registry.example/peerlab:1
            - --listen=[$(POD_IP)]:7700
            - --bootstrap-listen=[$(POD_IP)]:7701
            - --logs=/tmp/logs
            - /suites/suite.lab
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          ports:
            - name: coordinator
              containerPort: 7700
            - name: bootstrap
              containerPort: 7701
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: suites
              mountPath: /suites
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: suites
          configMap:
            name: peerlab-suite
        - name: tmp # to keep logs and reports, use a persistent volume claim
          emptyDir: {}
