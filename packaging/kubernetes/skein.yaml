# Three primaries and three replicas, which form a cluster without an operator. See docs/guide/kubernetes.md.
apiVersion: v1
kind: Service
metadata:
  name: skein
  labels: {app.kubernetes.io/name: skein}
spec:
  clusterIP: None
  # The pods find each other through this name, and become ready only after they have formed the cluster.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: skein}
  ports:
    - {name: redis, port: 6379}
    - {name: metrics, port: 9121}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: skein
  labels: {app.kubernetes.io/name: skein}
spec:
  serviceName: skein
  replicas: 6
  # With the default policy, the second pod would wait for the first, which waits for all six.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: skein}
  template:
    metadata:
      labels: {app.kubernetes.io/name: skein}
    spec:
      # A primary has up to --shutdown-timeout to hand over to a replica, and then saves.
      terminationGracePeriodSeconds: 300
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: skein}
      containers:
        - name: skein
          image: skein  # Replace this with the name under which you pushed the image.
          args: [
            /etc/skein/auth.conf,
            --cluster-enabled, "yes",
            --cluster-seeds, "skein.$(POD_NAMESPACE).svc.cluster.local:6379",
            --cluster-shards, "3",
            --cluster-replicas, "1",
            --cluster-announce-hostname, "$(POD_NAME).skein.$(POD_NAMESPACE).svc.cluster.local",
            --availability-zone, "$(NODE_NAME)",
            --cluster-failback, "yes",
            --shutdown-timeout, "240",
            --sync-replication, "yes",
            --redis-compat-version, "7.4",
            --appendonly, "yes",
            --maxmemory, 1gb,
            --metrics-port, "9121",
            --metrics-bind, "* -::*",
          ]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: bus, containerPort: 16379}
            - {name: metrics, containerPort: 9121}
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # The memory above maxmemory is for buffers, and for copy-on-write while a child process saves.
          resources:
            requests: {cpu: 250m, memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: auth, mountPath: /etc/skein, readOnly: true}
      volumes:
        - name: auth
          secret: {secretName: skein}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 8Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: skein
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: skein}
