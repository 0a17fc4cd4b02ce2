{{- $name := .Release.Name }}
{{- $domain := include "meridian.domain" . }}
{{- $initial := list 1 2 3 }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "meridian.labels" . | nindent 4 }}
data:
  pod.sh: | {{- .Files.Get "pod.sh" | nindent 4 }}
  pg_hba.conf: |
    # Only the pod's own containers can reach the Unix socket.
    local all postgres trust
    {{- join "\n" .Values.hostRules | nindent 4 }}
  {{- /* Ids and peers are not in the pod template, so that a new node restarts no other one. */}}
  {{- range $pod, $id := .Values.nodes }}
  {{- $joins := not (has (int $id) $initial) }}
  {{- if and (not $joins) (ne (int $id) (add1 $pod | int)) }}
  {{- fail (printf "nodes: id %d belongs to pod %d, not to pod %d" (int $id) (sub $id 1) $pod) }}
  {{- end }}
  {{ $name }}-{{ $pod }}.conf: |
    node = {{ int $id }}
    advertise-rpc = {{ $name }}-{{ $pod }}.{{ $domain }}:4700
    join = {{ $joins }}
    {{- range $other, $otherId := ternary $.Values.nodes $initial $joins }}
    {{- if ne $other $pod }}
    peer = {{ int $otherId }}={{ $name }}-{{ $other }}.{{ $domain }}:4700
    {{- end }}
    {{- end }}
  {{- end }}
