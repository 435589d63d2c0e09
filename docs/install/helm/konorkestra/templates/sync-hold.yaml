{{/* The admission policies that keep one followed binding's upgrade together. See agent/kube-sync/README.md. */}}
{{- define "konor.holdPolicies" }}
{{- $id := sha256sum .binding.configMap | trunc 10 }}
{{- $prefix := printf "%s.%s.%s" .name .binding.namespace $id }}
{{- $originals := dict "ConfigMap" .binding.configMap }}
{{- with .binding.secret }}{{ $_ := set $originals "Secret" . }}{{ end }}
{{- /* Helm stores each release in a Secret with this label. */}}
{{- $notHelms := dict "matchExpressions" (list (dict "key" "owner" "operator" "NotIn" "values" (list "helm"))) }}
---
apiVersion: {{ .apiVersion }}
kind: MutatingAdmissionPolicy
metadata:
  name: {{ $prefix }}.marks
  labels: {{- .labels | nindent 4 }}
spec:
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [configmaps], resourceNames: [{{ quote .binding.configMap }}] }
      - { apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [secrets] }
      - { apiGroups: [batch], apiVersions: [v1], operations: [CREATE], resources: [jobs] }
    objectSelector: {{ toJson $notHelms }}
  variables:
    # The resourceVersion also changes with a label, as at each new version of a chart.
    - name: edition
      expression: >-
        ['data', 'binaryData'].exists(field, object[?field].orValue({}) != oldObject[?field].orValue({}))
          ? oldObject.metadata.resourceVersion : oldObject.metadata.?annotations[?'konorkestra/edition'].orValue('')
    - name: isHook
      expression: >-
        ['helm.sh/hook', 'argocd.argoproj.io/hook', 'meta.helm.sh/release-name', 'argocd.argoproj.io/tracking-id']
          .exists(key, key in object.metadata.?annotations.orValue({}))
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          request.kind.kind == 'Job' || variables.edition == '' ? [] :
          (has(object.metadata.annotations) ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}])
          + [JSONPatch{op: 'add', path: '/metadata/annotations/konorkestra~1edition', value: variables.edition}]
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          request.kind.kind != 'Job' || !variables.isHook ? [] :
          (has(object.spec.template.metadata) ? [] : [JSONPatch{op: 'add', path: '/spec/template/metadata', value: {}}])
          + (object.spec.template.?metadata.?annotations.hasValue()
            ? [] : [JSONPatch{op: 'add', path: '/spec/template/metadata/annotations', value: {}}])
          + [JSONPatch{op: 'add', path: '/spec/template/metadata/annotations/konorkestra~1hook', value: 'true'}]
{{- include "konor.holdBinding" (list . (printf "%s.marks" $prefix) dict) }}
---
# Shows kube-sync that an upgrade has changed a Secret, without the right to read it.
apiVersion: {{ .apiVersion }}
kind: MutatingAdmissionPolicy
metadata:
  name: {{ $prefix }}.editions
  labels: {{- .labels | nindent 4 }}
spec:
  paramKind: { apiVersion: v1, kind: Secret }
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [serviceaccounts], resourceNames: [{{ include "konor.parameter" .binding | quote }}] }
  matchConditions:
    - name: asked
      expression: "request.dryRun && params.metadata.name in object.metadata.?annotations[?'konorkestra/secrets'].orValue('').split(',')"
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          [JSONPatch{op: 'add', path: '/metadata/annotations/konorkestra~1secrets', value:
            string(object.metadata.annotations['konorkestra/secrets']) + ',' + string(params.metadata.name) + '=' +
              string(params.metadata.creationTimestamp) + '/' + string(params.metadata.?annotations[?'konorkestra/edition'].orValue(''))}]
{{- include "konor.holdBinding" (list . (printf "%s.editions" $prefix) (dict "selector" $notHelms)) }}
---
# A pause would hold the template too, but Helm does not wait for a paused Deployment.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $prefix }}.hold
  labels: {{- .labels | nindent 4 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [replicasets] }
  validations:
    - expression: "!('konorkestra/held-{{ $id }}' in object.spec.template.metadata.?annotations.orValue({}))"
      message: {{ printf "this upgrade is held until its edit has passed the canary: run kubectl --namespace %s describe configmap %s" .binding.namespace .binding.configMap | quote }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $prefix }}.hold
  labels: {{- .labels | nindent 4 }}
spec:
  policyName: {{ $prefix }}.hold
  validationActions: [Deny]
  matchResources:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: {{ quote .binding.namespace }} } }
{{- range $kind, $original := $originals }}
{{- $policy := printf "%s.%s-hold" $prefix (lower $kind) }}
---
apiVersion: {{ $.apiVersion }}
kind: MutatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  labels: {{- $.labels | nindent 4 }}
spec:
  paramKind: { apiVersion: v1, kind: {{ $kind }} }
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [deployments, statefulsets, daemonsets] }
  matchConditions:
    - { name: bound, expression: "'konorkestra/released-{{ $id }}' in oldObject.metadata.?annotations.orValue({})" }
    - { name: another-writer, expression: "request.options.?fieldManager.orValue('') != 'konor-kube-sync'" }
  variables:
    - { name: released, expression: "oldObject.metadata.annotations['konorkestra/released-{{ $id }}'].split(',')" }
    - name: edition
      expression: >-
        string(params.metadata.creationTimestamp) + '/' + params.metadata.?annotations[?'konorkestra/edition'].orValue('')
    - { name: isEdited, expression: "variables.edition != variables.released[{{ eq $kind "Secret" | ternary 1 0 }}]" }
    - { name: before, expression: "oldObject.spec.template.metadata.?annotations.orValue({})" }
    - { name: after, expression: "object.spec.template.metadata.?annotations.orValue({})" }
    # Another policy rewrites the references, in any order. They are therefore not compared.
    - name: essences
      expression: >-
        [oldObject, object].map(one, [
          dyn(one.spec.template.metadata.?annotations.orValue({}).transformMap(key, text, !key.startsWith('konorkestra/')
            {{- if eq $kind "ConfigMap" }} && (!key.matches('(?i)checksum|hash') || key.matches('(?i)secret')){{ end }}, text)),
          dyn(one.spec.template.spec.?volumes.orValue([]).map(v, v.name)),
          dyn((one.spec.template.spec.containers + one.spec.template.spec.?initContainers.orValue([])).map(c, [
            dyn(c.image), dyn(c.?command.orValue([])), dyn(c.?args.orValue([])), dyn(c.?volumeMounts.orValue([])),
            dyn(c.?env.orValue([]).map(e, e.name + '=' + e.?value.orValue('')))]))])
    - { name: isDeploy, expression: "variables.essences[0] != variables.essences[1]" }
    {{- if eq $kind "ConfigMap" }}
    - { name: isPending, expression: "variables.isEdited || 'konorkestra/held-{{ $id }}' in variables.before" }
    # The annotation stays for the policies of other bindings. `kubectl rollout undo` can restore an earlier value of it.
    - name: isForced
      expression: >-
        request.options.?fieldManager.orValue('') == 'kubectl-annotate' && 'konorkestra/release' in object.metadata.?annotations.orValue({}) &&
          object.metadata.annotations['konorkestra/release'] != oldObject.metadata.annotations[?'konorkestra/release'].orValue('')
    # With Recreate, Kubernetes stops the pods before it creates the ReplicaSet.
    - name: holds
      expression: >-
        variables.isPending && !variables.isForced && variables.released[2] == 'hold' && object.spec.strategy.type != 'Recreate'
    - name: bypasses
      expression: "variables.isPending && !variables.holds && (variables.isDeploy || variables.isForced)"
    {{- else }}
    - { name: bypasses, expression: "variables.isEdited && variables.isDeploy" }
    {{- end }}
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          (has(object.spec.template.metadata.annotations)
            ? [] : [JSONPatch{op: 'add', path: '/spec/template/metadata/annotations', value: {}}])
          + (!variables.bypasses ? []
            : [JSONPatch{op: 'add', path: '/spec/template/metadata/annotations/konorkestra~1direct-{{ $id }}', value: 'true'}])
          {{- if eq $kind "ConfigMap" }}
          + (variables.holds
            ? [JSONPatch{op: 'add', path: '/spec/template/metadata/annotations/konorkestra~1held-{{ $id }}', value: 'true'}]
            : 'konorkestra/held-{{ $id }}' in variables.after
            ? [JSONPatch{op: 'remove', path: '/spec/template/metadata/annotations/konorkestra~1held-{{ $id }}'}] : [])
          + (has(object.metadata.annotations) ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}])
          + [JSONPatch{op: 'add', path: '/metadata/annotations/konorkestra~1released-{{ $id }}', value:
              [variables.isForced ? variables.edition : variables.released[0], variables.released[1], variables.released[2]].join(',')}]
          {{- end }}
{{- include "konor.holdBinding" (list $ $policy (dict "name" $original)) }}
{{- end }}
{{- end }}

{{/* Takes the context of konor.holdPolicies, the name of a policy, and the name or selector of its parameters. */}}
{{- define "konor.holdBinding" }}
{{- $context := first . }}
{{- $namespace := $context.binding.namespace }}
---
apiVersion: {{ $context.apiVersion }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: {{ index . 1 }}
  labels: {{- $context.labels | nindent 4 }}
spec:
  policyName: {{ index . 1 }}
  {{- with index . 2 }}
  paramRef: {{ merge (dict "namespace" $namespace "parameterNotFoundAction" "Allow") . | toJson }}
  {{- end }}
  matchResources:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: {{ quote $namespace }} } }
{{- end }}
