{{- $chrony := eq .Values.clock "chrony" -}}
{{- $stop := .Values.stop -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "meridian.labels" . | nindent 4 }}
spec:
  replicas: {{ len .Values.nodes }}
  serviceName: {{ .Release.Name }}-nodes
  # No pod is ready before a majority runs. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "meridian.nodeLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "meridian.nodeLabels" . | nindent 8 }}
      annotations:
        kubectl.kubernetes.io/default-container: meridiand
    spec:
      {{- include "meridian.pod" . | nindent 6 }}
      serviceAccountName: {{ .Release.Name }}
      # The container "watch" sends SIGHUP to meridiand.
      shareProcessNamespace: true
      # The last checkpoint gets ten minutes, as in the systemd unit.
      terminationGracePeriodSeconds: {{ add $stop.waitSeconds $stop.drainSeconds 600 }}
      topologySpreadConstraints:
        - topologyKey: {{ quote .Values.zoneLabel }}
          maxSkew: 1
          minDomains: {{ .Values.minZones }}
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- include "meridian.nodeLabels" . | nindent 14 }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "meridian.nodeLabels" . | nindent 18 }}
      initContainers:
        - name: configure
          {{- include "meridian.container" . | nindent 10 }}
          command: [/etc/meridian/chart/pod.sh, configure]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: HOST_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: REGION_LABEL, value: {{ quote .Values.regionLabel }}}
            - {name: ZONE_LABEL, value: {{ quote .Values.zoneLabel }}}
          {{- include "meridian.smallResources" . | nindent 10 }}
          volumeMounts:
            - {name: run, mountPath: /run/meridian}
            - {name: chart, mountPath: /etc/meridian/chart}
            - {name: kubernetes, mountPath: /run/kubernetes}
      containers:
        - name: meridiand
          {{- include "meridian.container" . | nindent 10 }}
          args:
            - --config=/run/meridian/meridiand.conf
            - --cluster={{ .Release.Name }}
            - --data=/var/lib/meridian/data
            - --time={{ ternary "page:/run/clock/page" "kernel" $chrony }}
            - --drain={{ int $stop.drainSeconds }}s
            - --listen-rpc=0.0.0.0:4700
            - --listen-pg=0.0.0.0:5433
            - --listen-http=0.0.0.0:8433
            - --socket-dir=/run/meridian
            - --hba-file=/etc/meridian/chart/pg_hba.conf
            - --tls-cert=/etc/meridian/tls/tls.crt
            - --tls-key=/etc/meridian/tls/tls.key
            - --rpc-cert=/etc/meridian/tls/tls.crt
            - --rpc-key=/etc/meridian/tls/tls.key
            - --rpc-ca=/etc/meridian/tls/ca.crt
            {{- range .Values.flags }}
            - {{ quote . }}
            {{- end }}
          env:
            # For "kubectl exec POD -- meridian ...".
            - name: MERIDIAN_URL
              value: host=/run/meridian port=5433 user=postgres dbname=meridian
          ports:
            - {name: rpc, containerPort: 4700}
            - {name: sql, containerPort: 5433}
            - {name: https, containerPort: 8433}
          # A restart speeds up neither a recovery nor the wait for a majority, so this allows days.
          startupProbe:
            exec: {command: [/etc/meridian/chart/pod.sh, started]}
            periodSeconds: 5
            timeoutSeconds: 30
            failureThreshold: 100000
          readinessProbe:
            httpGet: {scheme: HTTPS, port: https, path: /ready}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          livenessProbe:
            httpGet: {scheme: HTTPS, port: https, path: /health}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          lifecycle:
            preStop:
              exec:
                command: [/etc/meridian/chart/pod.sh, await-stop, "{{ int $stop.waitSeconds }}"]
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/meridian}
            - {name: run, mountPath: /run/meridian}
            - {name: chart, mountPath: /etc/meridian/chart}
            - {name: tls, mountPath: /etc/meridian/tls}
            {{- if .Values.filesSecret }}
            - {name: files, mountPath: /etc/meridian/files}
            {{- end }}
            {{- if $chrony }}
            - {name: clock, mountPath: /run/clock, readOnly: true}
            {{- end }}
        - name: watch
          {{- include "meridian.container" . | nindent 10 }}
          command: [/etc/meridian/chart/pod.sh, watch]
          {{- include "meridian.smallResources" . | nindent 10 }}
          volumeMounts:
            - {name: run, mountPath: /run/meridian}
            - {name: chart, mountPath: /etc/meridian/chart}
            - {name: tls, mountPath: /etc/meridian/tls}
            - {name: password, mountPath: /etc/meridian/password}
      volumes:
        - name: run
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
        - name: chart
          configMap: {name: {{ .Release.Name }}, defaultMode: 0555}
        - name: tls
          secret:
            secretName: {{ quote .Values.tlsSecret }}
            defaultMode: 0440
            items:
              - {key: tls.crt, path: tls.crt}
              - {key: tls.key, path: tls.key}
              - {key: ca.crt, path: ca.crt}
        - name: password
          secret:
            secretName: {{ quote .Values.passwordSecret }}
            defaultMode: 0440
            items: [{key: password, path: password}]
        - name: kubernetes
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt}
        {{- with .Values.filesSecret }}
        - name: files
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- if $chrony }}
        - {{ include "meridian.clockVolume" . | indent 10 | trim }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
