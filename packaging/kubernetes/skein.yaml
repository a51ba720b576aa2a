# Three primaries and three replicas, which form a cluster without an operator. See docs/guide/kubernetes.md.
# Generated from the Helm chart by scripts/generate-manifest.sh. In your copy, set the image to the one that you pushed.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: skein
  labels:
    app.kubernetes.io/name: skein
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: skein
---
apiVersion: v1
kind: Service
metadata:
  name: skein
  labels:
    app.kubernetes.io/name: skein
spec:
  clusterIP: None
  # The pods find each other through this name, and become ready only after they have formed the cluster.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: skein
  ports:
    - {name: redis, port: 6379}
    - {name: metrics, port: 9121}
---
# The address for clients, which leads only to ready pods.
apiVersion: v1
kind: Service
metadata:
  name: skein-client
  labels:
    app.kubernetes.io/name: skein
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: skein
  ports:
    - {name: redis, port: 6379}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: skein
  labels:
    app.kubernetes.io/name: skein
spec:
  serviceName: skein
  replicas: 6
  # With the default policy, the second pod would wait for the first, which waits for all the others.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: skein
  template:
    metadata:
      labels:
        app.kubernetes.io/name: skein
    spec:
      # A primary has up to --shutdown-timeout to hand over to a replica, and then saves.
      terminationGracePeriodSeconds: 300
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 999
        runAsNonRoot: true
        runAsUser: 999
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: skein
      affinity:
        # A spread constraint for zones would disable the one above on workers that have no zone.
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 50
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: skein
      containers:
        - name: skein
          image: "skein:0.5.0"
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          args: [
            /etc/skein/auth.conf,
            --availability-zone, "$(ZONE)",
            --cluster-announce-hostname, "$(POD_NAME).skein.$(POD_NAMESPACE).svc.cluster.local",
            --cluster-announce-ip, "$(POD_IP)",
            --cluster-enabled, "yes",
            --cluster-failback, "yes",
            --cluster-host-name, "$(NODE_NAME)",
            --cluster-node-timeout, "5000",
            --cluster-quorum, "nodes",
            --cluster-replica-exchange, "yes",
            --cluster-replicas, "1",
            --cluster-seeds, "skein.$(POD_NAMESPACE).svc.cluster.local:6379",
            --cluster-shards, "3",
            --metrics-bind, "* -::*",
            --metrics-port, "9121",
            --shutdown-timeout, "240",
            --sync-replication, "yes",
            --appendonly, "yes",
            --maxmemory, "1gb",
            --redis-compat-version, "7.4",
          ]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: bus, containerPort: 16379}
            - {name: metrics, containerPort: 9121}
          readinessProbe:
            httpGet: {path: /readyz, port: metrics, scheme: HTTP}
            periodSeconds: 2
            timeoutSeconds: 2
          # This probe passes during loading and long scripts, so no startup probe is needed.
          livenessProbe:
            httpGet: {path: /healthz, port: metrics, scheme: HTTP}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # The memory above maxmemory is for buffers, fragmentation and snapshots.
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 250m
              memory: 2Gi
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
