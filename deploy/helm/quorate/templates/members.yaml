{{- $name := include "quorate.name" . }}
# The number stands outside the pods' template, so that changing it restarts none of them.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  annotations:
    # It tells a later installation how many of the volumes belong to members.
    helm.sh/resource-policy: keep
data:
  replicas: {{ .Values.replicas | quote }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  annotations:
    quorate/replicas: {{ .Values.replicas | quote }}
    quorate/storage: {{ .Values.storage.size | quote }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.replicas }}
  # After an outage, no pod is ready until a majority of them runs.
  podManagementPolicy: Parallel
  # A rolling update would end a healthy member while another is down. The job in roll.yaml replaces the pods.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "quorate.selector" . | nindent 8 }}
    spec:
      {{- include "quorate.podSettings" . | nindent 6 }}
      automountServiceAccountToken: false
      serviceAccountName: {{ .Values.serviceAccountName | default "default" | quote }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ .Values.spread.zones }}
          labelSelector:
            matchLabels:
              {{- include "quorate.selector" . | nindent 14 }}
      {{- if .Values.spread.nodes }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "quorate.selector" . | nindent 18 }}
      {{- end }}
      containers:
        - name: quorate
          {{- include "quorate.containerSettings" . | nindent 10 }}
          command:
            - quorate
            - pod
            {{- include "quorate.setArguments" . | nindent 12 }}
            - --replicas=$(REPLICAS)
            - --name=$(POD_NAME)
            # The volume keeps a link to this folder, so it must also exist after a rollback to an earlier chart.
            - --key-dir=/tmp
            {{- range list "" (printf ".%s" .Release.Namespace) (printf ".%s.svc" .Release.Namespace) (printf ".%s.svc.cluster.local" .Release.Namespace) }}
            - --other-host={{ $name }}-client{{ . }}
            {{- end }}
            # This one serves `kubectl port-forward`.
            - --other-host=localhost
            {{- range $flag, $value := .Values.flags }}
            - {{ printf "--flag=%s=%s" $flag (ternary (toString $value) (toJson $value) (kindIs "string" $value)) | quote }}
            {{- end }}
            {{- with .Values.backup.to }}
            - {{ printf "--flag=backup-to=%s" . | quote }}
            - {{ printf "--flag=backup-encrypt-to=%s" (join "," $.Values.backup.encryptTo) | quote }}
            {{- end }}
          env:
            - { name: QUORATE_DIR, value: /var/lib/quorate/member }
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: REPLICAS, valueFrom: { configMapKeyRef: { name: {{ $name }}, key: replicas } } }
          {{- with .Values.backup.credentialsSecret }}
          envFrom: [{ secretRef: { name: {{ . | quote }} } }]
          {{- end }}
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
          # /livez needs no quorum, so an outage does not restart the healthy members. It is silent during a
          # start, which also follows the wait of an empty pod and may take minutes with a large store.
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            timeoutSeconds: 5
            failureThreshold: 12
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 2
            failureThreshold: 300
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/quorate }
            - { name: authority, mountPath: /etc/quorate, readOnly: true }
            - { name: tmp, mountPath: /tmp }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size | quote }} }
