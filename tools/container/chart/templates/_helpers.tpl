{{- define "meridian.labels" -}}
app.kubernetes.io/name: meridian
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "meridian.nodeLabels" -}}
{{ include "meridian.labels" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* The DNS domain of the pods. */}}
{{- define "meridian.domain" -}}
{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "meridian.image" -}}
"{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
{{- end }}

{{/* The user of the image. */}}
{{- define "meridian.uid" }}10001{{ end }}

{{/* What the pods of the nodes and of the clock have in common. */}}
{{- define "meridian.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: {{ include "meridian.uid" . }}
  runAsGroup: {{ include "meridian.uid" . }}
  fsGroup: {{ include "meridian.uid" . }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "meridian.container" -}}
image: {{ include "meridian.image" . }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "meridian.smallResources" -}}
resources:
  requests: {cpu: 10m, memory: 64Mi}
  limits: {memory: 64Mi}
{{- end }}

{{/* The host's directory of the time page. */}}
{{- define "meridian.clockVolume" -}}
name: clock
hostPath:
  path: /run/meridian-clock/{{ .Release.Namespace }}/{{ .Release.Name }}
  type: DirectoryOrCreate
{{- end }}
