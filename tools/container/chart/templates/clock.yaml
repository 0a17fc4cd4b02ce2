{{- if eq .Values.clock "chrony" -}}
# chronyd answers only on the host's loopback address. This pod queries it there, and publishes the
# time and its bound in a page, so that the nodes need neither that network nor chronyd's socket.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ .Release.Name }}-clock
  labels: {{- include "meridian.labels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "meridian.labels" . | nindent 6 }}
      app.kubernetes.io/component: clock
  # A page outlives its publisher by seconds only. So the new pod starts first, and waits in flock.
  updateStrategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  template:
    metadata:
      labels:
        {{- include "meridian.labels" . | nindent 8 }}
        app.kubernetes.io/component: clock
    spec:
      {{- include "meridian.pod" . | nindent 6 }}
      hostNetwork: true
      initContainers:
        # The kubelet creates the directory for root, and applies no fsGroup to it.
        - name: chown
          image: {{ include "meridian.image" . }}
          command: [chown, {{ include "meridian.uid" . | quote }}, /run/clock]
          securityContext:
            runAsNonRoot: false
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL], add: [CHOWN]}
          {{- include "meridian.smallResources" . | nindent 10 }}
          volumeMounts:
            - {name: clock, mountPath: /run/clock}
      containers:
        - name: timed
          {{- include "meridian.container" . | nindent 10 }}
          command: [flock, --no-fork, /run/clock/lock, meridian, timed]
          args: [--page=/run/clock/page, "--source=chrony:127.0.0.1:323"]
          {{- include "meridian.smallResources" . | nindent 10 }}
          volumeMounts:
            - {name: clock, mountPath: /run/clock}
      volumes:
        - {{ include "meridian.clockVolume" . | indent 10 | trim }}
{{- end }}
