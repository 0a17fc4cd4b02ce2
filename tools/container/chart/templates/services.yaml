# For clients: the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "meridian.labels" . | nindent 4 }}
spec:
  selector: {{- include "meridian.nodeLabels" . | nindent 4 }}
  ports:
    - {name: sql, port: 5433, targetPort: sql}
    - {name: https, port: 8433, targetPort: https}
---
# A name for each pod. Nodes must find each other before any of them can be ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "meridian.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "meridian.nodeLabels" . | nindent 4 }}
  ports:
    - {name: rpc, port: 4700, targetPort: rpc}
    - {name: sql, port: 5433, targetPort: sql}
    - {name: https, port: 8433, targetPort: https}
