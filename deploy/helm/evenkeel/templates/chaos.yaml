{{- if .Values.chaos.enabled }}
{{- $name := include "evenkeel.name" . }}
{{- $namespaces := dig "night" "namespaces" list .Values.policy | uniq }}
{{- if not $namespaces }}
{{- fail "policy.night.namespaces: name the namespaces whose services may be disrupted" }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-chaos
  labels: {{ include "evenkeel.labels" . | nindent 4 }}
spec:
  schedule: {{ .Values.chaos.schedule | quote }}
  timeZone: {{ .Values.audit.timeZone }}
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 600 # a fault scheduled for the night must not start in the morning
  successfulJobsHistoryLimit: 3
  failedJobsHistoryLimit: 3
  jobTemplate:
    metadata:
      labels: {{ include "evenkeel.labels" . | nindent 8 }}
    spec:
      activeDeadlineSeconds: {{ int .Values.chaos.deadlineSeconds }}
      {{- include "evenkeel.once" (dict "shared" false) | nindent 6 }}
      template:
        metadata:
          labels: {{ include "evenkeel.jobLabels" (dict "root" . "component" "chaos") | nindent 12 }}
          annotations:
            cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
        spec:
          {{- include "evenkeel.pod" . | nindent 10 }}
            {{- with .Values.chaos.tests }}
            - name: tests
              configMap: {name: {{ . | quote }}}
            {{- end }}
          hostname: chaos # stable, because only the same hostname rolls back the changes of a killed run
          terminationGracePeriodSeconds: 300 # time for the rollback, and for the clean-up of journeys
          serviceAccountName: {{ $name }}-disruptor
          initContainers:
            - name: heal
              args:
                - cluster
                - heal
                {{- range .Values.chaos.dismiss }}
                - {{ printf "--dismiss=%s" . | quote }}
                {{- end }}
              resources: {{ toYaml .Values.chaos.resources | nindent 16 }}
              {{- include "evenkeel.container" (dict "root" . "store" false) | nindent 14 }}
          containers:
            - name: chaos
              args:
                - run
                - {{ printf "--context=%s" .Values.clusterName | quote }}
                - --allow-disruption
                - --profile={{ .Values.profile }}
                - --policy=/etc/evenkeel/evenkeel.yaml
                {{- range .Values.chaos.arguments }}
                - {{ . | quote }}
                {{- end }}
              resources: {{ toYaml .Values.chaos.resources | nindent 16 }}
              {{- include "evenkeel.container" (dict "root" . "store" true) | nindent 14 }}
                {{- if .Values.chaos.tests }}
                - {name: tests, mountPath: /etc/evenkeel/tests, readOnly: true}
                {{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-disruptor
  labels: {{ include "evenkeel.labels" . | nindent 4 }}
  {{- with .Values.chaos.serviceAccountAnnotations }}
  annotations: {{ toYaml . | nindent 4 }}
  {{- end }}
{{- if ne .Release.Namespace "evenkeel" }}
{{- /* A run may have created the namespace, and may be using it. Helm can't adopt it, and must not delete it. */}}
{{- $existing := get (lookup "v1" "Namespace" "" "evenkeel") "metadata" | default dict }}
{{- if $existing.deletionTimestamp }}
{{- fail "the namespace evenkeel is being deleted, as after a run: retry when `kubectl wait --for=delete namespace/evenkeel` has returned" }}
{{- end }}
{{- $owner := $existing.annotations | default dict }}
{{- $isOwn := and (eq (get $owner "meta.helm.sh/release-name") .Release.Name) (eq (get $owner "meta.helm.sh/release-namespace") .Release.Namespace) }}
{{- if or (not $existing) $isOwn }}
---
# A Lease in this namespace allows only one run at a time.
apiVersion: v1
kind: Namespace
metadata:
  name: evenkeel
  labels:
    app.kubernetes.io/managed-by: evenkeel
    pod-security.kubernetes.io/enforce: restricted
{{- end }}
---
# No run deletes the namespace, and with it the night's roles, while it holds a ConfigMap of the chart.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-keeps-namespace
  namespace: evenkeel
  labels: {{ include "evenkeel.labels" . | nindent 4 }}
{{- end }}
{{ include "evenkeel.rbac" (dict "root" . "file" "files/disruptor.yaml" "role" "disruptor" "evidence" true) }}
{{- $planned := list }}
{{- range splitList "\n---\n" (.Files.Get "files/disruptor-namespace.yaml") }}
{{- $planned = concat $planned (get (fromYaml .) "rules" | default list) }}
{{- end }}
{{- range append $namespaces "evenkeel" | uniq }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-night
  namespace: {{ . | quote }}
  labels: {{ include "evenkeel.labels" $ | nindent 4 }}
rules:
  # The relay to Services, for journeys, tests and Locust. With a mesh, it runs in the application's namespace.
  - {apiGroups: [""], resources: [pods/exec], verbs: [create, get]}
  {{- if has . $namespaces }}
  {{- toYaml $planned | nindent 2 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-night
  namespace: {{ . | quote }}
  labels: {{ include "evenkeel.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-night}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-disruptor, namespace: {{ $.Release.Namespace }}}
{{- end }}
---
# The controls and the load test need the same read access as the audit.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}-disruptor-audits
  labels: {{ include "evenkeel.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}-auditor}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-disruptor, namespace: {{ .Release.Namespace }}}
{{- end }}
