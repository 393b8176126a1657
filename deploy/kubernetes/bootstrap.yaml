# A bootstrap service for peers that run in the cluster without a suite, at peerlab-bootstrap:7700, with TLS and a
# token. Runs of the coordinator start their own service, and do not need this one. Set the image below, and run
# this in the directory of this file:
#
#   peerlab certs --host peerlab-bootstrap,peerlab-bootstrap.NAMESPACE.svc bootstrap
#   (umask 077; head -c 32 /dev/urandom | base64 > token)
#   kubectl -n NAMESPACE create secret generic peerlab-bootstrap --from-file=token \
#       --from-file=tls.crt=certs/bootstrap.crt --from-file=tls.key=certs/bootstrap.key
#   kubectl -n NAMESPACE apply -f bootstrap.yaml
#   kubectl -n NAMESPACE rollout status deployment/peerlab-bootstrap
#
# Each peer needs a certificate for its own address. A pod gets its address when it starts, so the peer makes the
# certificate with the key of the CA. Give the pods of peers the three files and POD_IP (as below), and start them with:
#
#   peerlab peer --bootstrap peerlab-bootstrap:7700 --listen "[$POD_IP]:0" --gossip "[$POD_IP]:0" \
#       --token-file token --tls-ca certs/ca.crt --tls-ca-key certs/ca.key
apiVersion: v1
kind: Service
metadata:
  name: peerlab-bootstrap
  labels:
    app.kubernetes.io/name: peerlab
    app.kubernetes.io/component: bootstrap
spec:
  selector:
    app.kubernetes.io/name: peerlab
    app.kubernetes.io/component: bootstrap
  ports:
    - name: grpc
      port: 7700
      targetPort: grpc
    - name: https
      port: 7780
      targetPort: https
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: peerlab-bootstrap
  labels:
    app.kubernetes.io/name: peerlab
    app.kubernetes.io/component: bootstrap
spec:
  replicas: 1 # several replicas need a store that they share: --store etcd://…
  strategy:
    type: Recreate # during an update, two services without a shared store would give different answers
  selector:
    matchLabels:
      app.kubernetes.io/name: peerlab
      app.kubernetes.io/component: bootstrap
  template:
    metadata:
      labels:
        app.kubernetes.io/name: peerlab
        app.kubernetes.io/component: bootstrap
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: bootstrap
          image: registry.example/peerlab:1
          args:
            - bootstrap
            - --listen=[$(POD_IP)]:7700
            - --http=[$(POD_IP)]:7780
            - "--store=memory:"
            - --tls-cert=/etc/peerlab/tls.crt
            - --tls-key=/etc/peerlab/tls.key
            - --token-file=/etc/peerlab/token
            - --drain-delay=5s # wait until the Service sends no more requests to this pod
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          ports:
            - name: grpc
              containerPort: 7700
            - name: https
              containerPort: 7780
          # With --tls-ca, the service requires client certificates. Kubelets have none, so use tcpSocket here too.
          readinessProbe:
            httpGet:
              path: /healthz
              port: https
              scheme: HTTPS
            periodSeconds: 2
          livenessProbe:
            tcpSocket:
              port: grpc
            periodSeconds: 10
          resources:
            requests:
              cpu: 50m
              memory: 64Mi
            limits:
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: secrets
              mountPath: /etc/peerlab
              readOnly: true
      volumes:
        - name: secrets
          secret:
            secretName: peerlab-bootstrap
            defaultMode: 0440
