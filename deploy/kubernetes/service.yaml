# Three instances of a service with a peer inside, such as examples/service. They find each other with the
# records of a headless service. This needs no bootstrap service.
apiVersion: v1
kind: Service
metadata:
  name: orders-peers
spec:
  clusterIP: None # headless: DNS lists all instances
  publishNotReadyAddresses: true # they find each other before they are ready
  selector:
    app.kubernetes.io/name: orders
  ports:
    - name: gossip
      port: 7946
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders
spec:
  replicas: 3
  serviceName: orders-peers
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: orders
  template:
    metadata:
      labels:
        app.kubernetes.io/name: orders
    spec:
      automountServiceAccountToken: false
      securityContext: # with that of the container, this meets the Pod Security Standard "restricted"
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: orders
          image: registry.example/orders:1
          args:
            - --name=$(POD)
            # Pods get the former addresses of other pods. A group of its own keeps each deployment apart.
            - --group=orders.$(NAMESPACE) # at most 64 characters
            - --bootstrap=dns:orders-peers:7946
            - --listen=0.0.0.0:7800
            - --gossip=0.0.0.0:7946
            - --advertise=$(IP)
            - --http=0.0.0.0:8080
            - --insecure # or set TLS and a token
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
          ports:
            - {name: http, containerPort: 8080}
            - {name: gossip, containerPort: 7946}
          readinessProbe:
            httpGet: {path: /peer/readyz, port: http}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          workingDir: /data
          volumeMounts:
            - {name: data, mountPath: /data}
      volumes:
        - {name: data, emptyDir: {}}
