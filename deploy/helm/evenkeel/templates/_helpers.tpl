{{- define "evenkeel.name" -}}
{{- if contains "evenkeel" .Release.Name }}{{ .Release.Name | trunc 40 | trimSuffix "-" }}{{ else }}{{ printf "%s-evenkeel" .Release.Name | trunc 40 | trimSuffix "-" }}{{ end }}
{{- end }}

{{- define "evenkeel.selector" -}}
app.kubernetes.io/name: evenkeel
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "evenkeel.labels" -}}
{{ include "evenkeel.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{- define "evenkeel.image" -}}
{{- with .Values.image -}}
{{ .repository }}:{{ .tag | default $.Chart.AppVersion }}{{ with .digest }}@{{ . }}{{ end }}
{{- end }}
{{- end }}

{{- /* Renders a generated RBAC file. Arguments: `file`, and the `role` that it defines. Only names are changed, and
       what it grants in the sample namespace `reference` is left out. */ -}}
{{- define "evenkeel.rbac" -}}
{{- $root := .root }}
{{- $own := printf "%s-%s" (include "evenkeel.name" $root) .role }}
{{- $text := $root.Files.Get .file | replace (printf "evenkeel-%s" .role) $own }}
{{- range splitList "\n---\n" $text }}
{{- $made := fromYaml . }}
{{- $kind := get $made "kind" }}
{{- if and (has $kind (list "ClusterRole" "Role" "ClusterRoleBinding" "RoleBinding")) (or $.evidence (not (hasSuffix "-evidence" $made.metadata.name))) }}
{{- $metadata := $made.metadata }}
{{- if ne (get $metadata "namespace") "reference" }}
{{- $_ := set $metadata "labels" (include "evenkeel.labels" $root | fromYaml) }}
{{- range get $made "subjects" | default list }}{{ $_ := set . "namespace" $root.Release.Namespace }}{{ end }}
---
{{ toYaml $made }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "evenkeel.pod" -}}
restartPolicy: Never
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  # Reports are readable by their owner only. The default policy would make them group-readable at every start.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{ toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toYaml . | nindent 2 }}
{{- end }}
volumes:
  - name: settings
    configMap: {name: {{ include "evenkeel.name" . }}}
  - name: tmp
    emptyDir: {sizeLimit: 1Gi}
  - name: reports
    {{- if .Values.reports.volume.enabled }}
    persistentVolumeClaim: {claimName: {{ .Values.reports.volume.existingClaim | default (include "evenkeel.name" .) }}}
    {{- else }}
    emptyDir: {sizeLimit: {{ .Values.reports.volume.size }}}
    {{- end }}
{{- end }}

{{- /* `store`: whether the container uploads runs to the object store. */ -}}
{{- define "evenkeel.container" -}}
{{- $store := .root.Values.reports.store }}
{{- $copies := and .store $store.url }}
image: {{ include "evenkeel.image" .root | quote }}
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
env:
  - {name: KUBECONFIG, value: /etc/evenkeel/kubeconfig}
  - {name: EVENKEEL_RUNS, value: /reports/runs}
  - {name: EVENKEEL_STATE, value: /reports/state}
  {{- if $copies }}
  - {name: EVENKEEL_STORE, value: {{ $store.url | quote }}}
  {{- with $store.endpoint }}
  - {name: AWS_ENDPOINT_URL, value: {{ . | quote }}}
  {{- end }}
  {{- with $store.region }}
  - {name: AWS_REGION, value: {{ . | quote }}}
  {{- end }}
{{- if $store.secret }}
envFrom:
  - secretRef: {name: {{ $store.secret }}}
{{- end }}
  {{- end }}
volumeMounts:
  - {name: settings, mountPath: /etc/evenkeel, readOnly: true}
  - {name: reports, mountPath: /reports}
  - {name: tmp, mountPath: /tmp}
{{- end }}

{{- /* A run that was killed or evicted is retried once; a run that has a result is not. */ -}}
{{- define "evenkeel.once" -}}
{{- $exits := "onExitCodes: {operator: In, values: [1, 2, 3, 4, 5]}" -}}
{{- if .shared }}
backoffLimitPerIndex: 1
podFailurePolicy:
  rules:
    - action: FailIndex # the other pods audit other clusters and go on
      {{ $exits }}
{{- else }}
backoffLimit: 1
podFailurePolicy:
  rules:
    - action: FailJob
      {{ $exits }}
{{- end }}
{{- end }}
