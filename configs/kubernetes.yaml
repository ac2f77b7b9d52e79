# Three of these nodes serve 100,000 users online. They need Redis, PostgreSQL and a Secret named kith: see docs/deployment.md.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: kith
spec:
  # Set the replicas with kubectl scale. With a number here, each apply would stop all further pods at once.
  minReadySeconds: 75  # a rollout does not wait for a pod's drain, so this separates the waves
  strategy:
    rollingUpdate: {maxSurge: 25%, maxUnavailable: 0}  # a wave starts its new pods first
  selector:
    matchLabels: {app: kith}
  template:
    metadata:
      labels: {app: kith}
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp,data  # they hold nothing of value
    spec:
      terminationGracePeriodSeconds: 195  # longer than preStop plus node.drain_within
      enableServiceLinks: false           # they would set KITH_PORT and similar variables
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: kith}
      containers:
        - name: kith
          image: kith:dev  # replace with the image that you built
          args: [serve]
          envFrom:
            - secretRef: {name: kith}
          env:
            - name: KITH_NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: KITH_NODE_DRAIN_WITHIN, value: 3m}  # a minute for each 30,000 users of a pod
            - {name: KITH_NODE_ADMIN, value: ":9090"}  # restricted by the NetworkPolicy
            # - {name: KITH_STORE_RETENTION, value: 90d}  # deletes older history; without it, history is kept forever
          ports:
            - {name: http, containerPort: 8080}
            - {name: admin, containerPort: 9090}
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 150  # migrations run at startup
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            # Pods stay ready if all have lost the database, or a balancer may close their sockets.
            httpGet: {path: "/readyz?outage=ok", port: http}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 3
          lifecycle:
            preStop:
              sleep: {seconds: 5}  # lets the Service drop the pod before SIGTERM drains it
          # For 50,000 users, a pod's share while another is down. A CPU limit would slow logins and drains.
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: data, mountPath: /data}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: data, emptyDir: {}}
---
apiVersion: v1
kind: Service
metadata:
  name: kith
spec:
  selector: {app: kith}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kith
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: kith}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: kith
spec:
  podSelector:
    matchLabels: {app: kith}
  ingress:
    - ports: [{port: 8080}]
    - from:
        - podSelector:
            matchLabels: {app: kith}
      ports: [{port: 7946}, {port: 7946, protocol: UDP}, {port: 7947}]
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: monitoring}
      ports: [{port: 9090}]
