{{- /*
Generated once. Later runs of Helm read the Secrets from the cluster. The volumes outlive the release, so the passwords and the CA do too.
*/ -}}
{{- $name := include "kafka-lite.name" . }}
{{- /* Argo CD and `helm template` cannot read the cluster, so each run generates other values. Kubernetes must refuse those. */}}
{{- $immutable := not (lookup "v1" "Secret" .Release.Namespace "") }}
{{- if not (or .Values.insecure .Values.auth.existingSecret) }}
{{- $stored := (lookup "v1" "Secret" .Release.Namespace (printf "%s-auth" $name)).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "kafka-lite.metadata" (list . "security" "-auth") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
immutable: {{ $immutable }}
data:
  {{- range list "admin-password" "broker-password" "metrics-password" "ticket-secret" }}
  {{ . }}: {{ get $stored . | default (randAlphaNum 32 | b64enc) | quote }}
  {{- end }}
{{- end }}

{{- if not (or .Values.insecure .Values.tls.existingSecret) }}
{{- $days := 3650 }}
{{- $ca := dict }}
{{- with (lookup "v1" "Secret" .Release.Namespace (printf "%s-ca" $name)).data }}
{{- $ca = buildCustomCert (get . "tls.crt") (get . "tls.key") }}
{{- else }}
{{- $ca = genCA (printf "%s.%s CA" $name .Release.Namespace | trunc 64) $days }}
{{- end }}
---
# No pod mounts the key of the CA.
apiVersion: v1
kind: Secret
metadata:
  {{- include "kafka-lite.metadata" (list . "security" "-ca") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
immutable: {{ $immutable }}
type: kubernetes.io/tls
data:
  tls.crt: {{ b64enc $ca.Cert }}
  tls.key: {{ b64enc $ca.Key }}

{{- /* The host names of each certificate, by the suffix of its Secret. The wildcard covers brokers that are added later. */}}
{{- $certificates := dict }}
{{- if .Values.replicas }}
{{- $hosts := append (include "kafka-lite.serviceHosts" (list . $name) | splitList ",") (printf "*.%s" (include "kafka-lite.brokerDomain" .)) }}
{{- range until (ternary (int .Values.replicas) 0 .Values.external.enabled) }}
{{- $hosts = append $hosts (include "kafka-lite.externalHost" (list $ .)) }}
{{- end }}
{{- $_ := set $certificates "-tls" $hosts }}
{{- end }}
{{- if and .Values.gateway.enabled .Values.gateway.https }}
{{- $_ := set $certificates "-gateway-tls" (include "kafka-lite.serviceHosts" (list . (printf "%s-gateway" $name)) | splitList ",") }}
{{- end }}

{{- range $suffix, $own := $certificates }}
{{- $hosts := concat $own $.Values.tls.extraHosts (list "localhost" "127.0.0.1") | uniq }}
{{- $checksum := print $hosts $ca.Cert | sha256sum }}
{{- $stored := lookup "v1" "Secret" $.Release.Namespace (print $name $suffix) }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "kafka-lite.metadata" (list $ "security" $suffix) | nindent 2 }}
  annotations:
    checksum/hosts: {{ quote $checksum }}
immutable: {{ $immutable }}
type: kubernetes.io/tls
data:
  ca.crt: {{ b64enc $ca.Cert }}
  {{- if eq $checksum (dig "metadata" "annotations" "checksum/hosts" "" $stored) }}
  {{- pick $stored.data "tls.crt" "tls.key" | toYaml | nindent 2 }}
  {{- else }}
  {{- $addresses := list }}
  {{- $names := list }}
  {{- range $hosts }}
  {{- if regexMatch "^[0-9.]+$|:" . }}{{ $addresses = append $addresses . }}{{ else }}{{ $names = append $names . }}{{ end }}
  {{- end }}
  {{- $certificate := genSignedCert (first $hosts) $addresses $names $days $ca }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
  {{- end }}
{{- end }}
{{- end }}
