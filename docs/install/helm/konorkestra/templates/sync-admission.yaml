{{- /* agent/kube-sync/README.md describes the parameter that this policy reads. */}}
{{- if and (.Values.sync).bindings (include "konor.admission" .) }}
{{- $apiVersion := "" }}
{{- range list "v1alpha1" "v1beta1" "v1" }}
{{- if $.Capabilities.APIVersions.Has (printf "admissionregistration.k8s.io/%s/MutatingAdmissionPolicy" .) }}
{{- $apiVersion = printf "admissionregistration.k8s.io/%s" . }}
{{- end }}
{{- end }}
{{- if not $apiVersion }}
{{- fail "sync.admission needs MutatingAdmissionPolicy, which this cluster does not serve. It is on by default if a binding has follow. Use Kubernetes 1.36, enable its feature gate and API, or set sync.admission=false, which lets a deploy bypass the canary. With helm template, add --api-versions admissionregistration.k8s.io/v1/MutatingAdmissionPolicy" }}
{{- end }}
{{- $name := printf "%s-sync.%s" (include "konor.name" .) .Release.Namespace }}
{{- $labels := include "konor.labels" (list . "sync") }}
{{- $bound := dict }}
{{- $parameters := list }}
{{- $markers := dict }}
{{- $direct := dict }}
{{- $sources := dict }}
{{- range .Values.sync.bindings }}
{{- $originals := dict "ConfigMap" .configMap }}
{{- with .secret }}{{ $_ := set $originals "Secret" . }}{{ end }}
{{- $_ := set $bound (printf "%s/%s" .namespace (include "konor.parameter" .)) $originals }}
{{- $namespace := .namespace }}
{{- $_ := set $direct (printf "%s/%s" .namespace (include "konor.parameter" .)) (empty .follow | ternary "" (printf "konorkestra/direct-%s" (sha256sum .configMap | trunc 10))) }}
{{- range $kind, $original := $originals }}
{{- $id := printf "%s/%s" $kind $original }}
{{- $_ := set $markers $id (printf "konorkestra/keys-%s" (sha256sum $id | trunc 10)) }}
{{- $_ := set $sources $kind (append (get $sources $kind | default list) (dict "name" $original "namespace" $namespace) | uniq) }}
{{- end }}
{{- $parameters = append $parameters (include "konor.parameter" .) }}
{{- end }}
apiVersion: {{ $apiVersion }}
kind: MutatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  paramKind: { apiVersion: v1, kind: ServiceAccount }
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments, statefulsets, daemonsets] }
      # A Job's template is immutable, so a second apply of a rewritten Job would fail.
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods] }
      - { apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [serviceaccounts], resourceNames: {{ uniq $parameters | toJson }} }
  variables:
    # The bound names come from the chart, so the parameter cannot add any.
    - name: originals
      expression: {{ printf "%s[params.metadata.namespace + '/' + params.metadata.name]" (toJson $bound) | quote }}
    - { name: isPod, expression: "request.kind.kind == 'Pod'" }
    - name: isJob
      expression: >-
        variables.isPod && object.metadata.?ownerReferences.orValue([]).exists(o, o.kind == 'Job' && o.apiVersion == 'batch/v1')
    # Empty without `follow`. sync-hold.yaml sets this annotation, and that of a hook.
    - name: directMarker
      expression: {{ printf "%s[params.metadata.namespace + '/' + params.metadata.name]" (toJson $direct) | quote }}
    - name: hasHold
      expression: "variables.directMarker != '' && 'konorkestra/direct.ConfigMap' in params.metadata.?annotations.orValue({})"
    - name: isDirect
      expression: >-
        variables.isPod && variables.hasHold &&
          [variables.directMarker, 'konorkestra/hook'].exists(key, key in object.metadata.?annotations.orValue({}))
    - name: prefix
      expression: "variables.isDirect ? 'konorkestra/direct.' : variables.isJob ? 'konorkestra/committed.' : 'konorkestra/current.'"
    - name: settings
      expression: >-
        params.metadata.?annotations.orValue({}).transformMapEntry(key, text, key.startsWith(variables.prefix),
          {key.substring(size(variables.prefix)): text.split(',')})
    # By kind: matches the original and its copies.
    - name: patterns
      expression: >-
        variables.originals.transformMap(kind, name, '^' + name.replace('.', '[.]') + '(-konor-[0-9a-f]{10})?$')
    - name: targets
      expression: >-
        variables.patterns.transformMap(kind, pattern,
          kind in variables.settings && variables.settings[kind][0].matches(pattern), variables.settings[kind][0])
    - { name: pod, expression: "variables.isPod ? object.spec : object.spec.template.spec" }
    - { name: root, expression: "variables.isPod ? '/spec/' : '/spec/template/spec/'" }
    # The following maps have JSON pointers as keys.
    - name: containers
      expression: >-
        ['containers', 'initContainers'].transformMapEntry(n, field,
          variables.pod[?field].orValue([]).transformMapEntry(i, c, {variables.root + field + '/' + string(i): c}))
    - name: volumes
      expression: >-
        variables.pod.?volumes.orValue([]).transformMapEntry(i, v, {variables.root + 'volumes/' + string(i): v})
    # Every object that can contain a reference. The last entry is for the secretRef of a volume driver.
    - name: holders
      expression: >-
        [
          dyn(variables.containers.transformMapEntry(at, c,
            c.?envFrom.orValue([]).transformMapEntry(i, e, {at + '/envFrom/' + string(i): e}))),
          dyn(variables.containers.transformMapEntry(at, c,
            c.?env.orValue([]).transformMapEntry(i, e, has(e.valueFrom), {at + '/env/' + string(i) + '/valueFrom': e.valueFrom}))),
          dyn(variables.volumes),
          dyn(variables.volumes.transformMapEntry(at, v,
            v.?projected.?sources.orValue([]).transformMapEntry(i, s, {at + '/projected/sources/' + string(i): s}))),
          dyn(variables.volumes.transformMapEntry(at, v,
            v.transformMapEntry(field, driver, field != 'name' && has(driver.secretRef), {at + '/' + string(field): driver})))
        ].transformMapEntry(n, part, part.transformMap(at, holder, holder))
    - name: kinds
      expression: >-
        {'configMap': 'ConfigMap', 'configMapRef': 'ConfigMap', 'configMapKeyRef': 'ConfigMap',
         'secret': 'Secret', 'secretRef': 'Secret', 'secretKeyRef': 'Secret'}
    - name: references
      expression: >-
        variables.holders.transformMapEntry(at, holder, holder.transformMapEntry(field, source,
          field in variables.kinds && variables.kinds[field] in variables.targets,
          {string(at) + '/' + string(field) + (has(source.secretName) ? '/secretName' : '/name'): {
            'at': dyn(at), 'field': dyn(field), 'source': dyn(source), 'kind': dyn(variables.kinds[field]),
            'name': dyn(source.?secretName.orValue(source.?name.orValue(''))),
            'keys': dyn(has(source.key) ? [source.key] : source.?items.orValue([]).map(item, item.key))}}))
    # A pod of a workload keeps the copy of its own template.
    - name: bound
      expression: >-
        variables.references.transformMap(path, r,
          variables.isPod && !variables.isJob && !variables.isDirect
            ? r.name == variables.targets[r.kind] && !r.source.?optional.orValue(false)
            : r.name.matches(variables.patterns[r.kind]) && !(r.name == variables.originals[r.kind] &&
                request.kind.kind + '/' + object.metadata.?name.orValue('') in variables.settings[?(r.kind + '.except')].orValue([])),
          r)
    # By kind: the earlier source that a workload keeps, unless it now reads other keys. The list has at most one name.
    - name: kept
      expression: >-
        variables.targets.transformMap(kind, target, variables.settings[?(kind + '.kept')].orValue([])
          .map(entry, entry.startsWith(request.kind.kind + '/' + object.metadata.?name.orValue('') + '='), entry.split('='))
          .map(parts, parts[1].matches(variables.patterns[kind]) && variables.bound.all(path, r, r.kind != kind ||
            (size(r.keys) == 0
              ? r.field in ['configMap', 'secret'] && '*' in parts[2].split(';')
              : r.keys.all(key, key in parts[2].split(';')))),
            parts[1]))
    # A deploy can add a key and start a pod before kube-sync has copied that key. The pod reads it from the original.
    - name: newKeys
      expression: >-
        variables.bound.transformMap(path, r, r.keys.filter(key,
          variables.isPod && !(key in variables.settings[?(r.kind + '.keys')].orValue([key]))))
    # The references that need both the copy and the original.
    - name: split
      expression: >-
        variables.bound.transformMap(path, r, variables.targets[r.kind] != variables.originals[r.kind] &&
          (size(r.keys) == 0
            ? variables.isJob && r.kind + '.complete' in variables.settings
            : size(variables.newKeys[path]) > 0 && size(variables.newKeys[path]) < size(r.keys)),
          r)
    - name: fallbacks
      expression: >-
        variables.split.transformMap(path, r, {string(r.field): size(r.keys) == 0
          ? {'name': dyn(variables.originals[r.kind]), 'optional': dyn(true)}
          : {'name': dyn(variables.originals[r.kind]), 'optional': dyn(r.source.?optional.orValue(false)),
             'items': dyn(r.source.items.filter(item, item.key in variables.newKeys[path]))}})
    - name: copiedFiles
      expression: >-
        variables.split.transformMap(path, r, r.field in ['configMap', 'secret'], {string(r.field):
          {'name': dyn(variables.targets[r.kind]), 'optional': dyn(r.source.?optional.orValue(false)),
           'items': dyn(r.source.?items.orValue([]).filter(item, !(item.key in variables.newKeys[path])))}})
    - { name: markers, expression: {{ toJson $markers | quote }} }
    # A policy has one parameter, so these annotations pass the copy and its known keys to the policies below.
    - name: annotations
      expression: >-
        variables.targets.transformMapEntry(kind, copy,
          variables.isPod && copy != variables.originals[kind] && kind + '.keys' in variables.settings &&
            variables.references.exists(path, r, r.kind == kind && (r.name == copy || path in variables.bound)),
          {variables.markers[kind + '/' + variables.originals[kind]]:
            ['', '.keys', '.version', '.passed'].map(part, variables.settings[?(kind + part)].orValue([]).join(',')).join(';')})
  mutations:
    # Insertions come last, because they shift the indexes. The first entry of a list has the lowest precedence.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          request.kind.kind == 'ServiceAccount' ? [] :
          variables.bound.transformList(path, r, JSONPatch{op: 'replace', path: path,
            value: size(variables.newKeys[path]) > 0 ? variables.originals[r.kind]
              : size(variables.kept[r.kind]) > 0 ? variables.kept[r.kind][0] : variables.targets[r.kind]})
          + variables.split.transformList(path, r, r.at in variables.volumes, JSONPatch{op: 'replace', path: r.at,
            value: {'name': dyn(variables.volumes[r.at].name), 'projected': dyn({
              'defaultMode': dyn(r.source.?defaultMode.orValue(420)),
              'sources': dyn([variables.fallbacks[path], variables.copiedFiles[path]])})}})
          + variables.split.transformList(path, r, r.at.contains('/sources/'),
            JSONPatch{op: 'replace', path: r.at, value: variables.copiedFiles[path]})
          + variables.split.transformList(path, r, r.at.contains('/sources/'),
            JSONPatch{op: 'add', path: r.at.find('.*/') + '0', value: variables.fallbacks[path]})
          + variables.split.transformList(path, r, r.at.contains('/envFrom/'),
            JSONPatch{op: 'add', path: r.at.find('.*/') + '0', value: {
              'prefix': dyn(variables.holders[r.at].?prefix.orValue('')), string(r.field): dyn(variables.fallbacks[path][r.field])}})
          + (size(variables.annotations) == 0 || has(object.metadata.annotations)
            ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}])
          + variables.annotations.transformList(key, text,
            JSONPatch{op: 'add', path: '/metadata/annotations/' + jsonpatch.escapeKey(key), value: text})
    # A new workload has no earlier release to keep, and its upgrade may have an untested edit.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          variables.isPod || request.operation != 'CREATE' || !variables.hasHold || size(variables.bound) == 0 ? [] :
          (has(object.spec.template.metadata.annotations)
            ? [] : [JSONPatch{op: 'add', path: '/spec/template/metadata/annotations', value: {}}])
          + [JSONPatch{op: 'add', value: 'true',
              path: '/spec/template/metadata/annotations/' + jsonpatch.escapeKey(variables.directMarker)}]
    # A dry run on the parameter shows kube-sync which version of it the API server has cached.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          request.kind.kind == 'ServiceAccount' && request.dryRun && request.name == params.metadata.name
            ? [JSONPatch{op: 'add', path: '/metadata/labels/konorkestra~1cached', value: params.metadata.resourceVersion}]
            : []
{{- range .Values.sync.bindings }}
---
apiVersion: {{ $apiVersion }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}.{{ .namespace }}.{{ sha256sum .configMap | trunc 10 }}
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}
  paramRef: { name: {{ include "konor.parameter" . | quote }}, namespace: {{ quote .namespace }}, parameterNotFoundAction: Allow }
  matchResources:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: {{ quote .namespace }} } }
{{- end }}
{{- range $kind, $originals := $sources }}
{{- $field := untitle $kind }}
{{- $policy := printf "%s.%s-keys" $name (lower $kind) }}
---
# Gives a new pod a chart's values that kube-sync has not copied yet. It names each key, so no removed key returns.
apiVersion: {{ $apiVersion }}
kind: MutatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  labels: {{- $labels | nindent 4 }}
spec:
  paramKind: { apiVersion: v1, kind: {{ $kind }} }
  failurePolicy: Ignore
  # Policies run in any order, and this one needs the annotation of the first.
  reinvocationPolicy: IfNeeded
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods] }
  variables:
    - name: marker
      expression: {{ printf "%s['%s/' + params.metadata.name]" (toJson $markers) $kind | quote }}
    - { name: parts, expression: "object.metadata.annotations[variables.marker].split(';')" }
    - { name: copy, expression: "variables.parts[0]" }
    - name: isOutdated
      expression: >-
        variables.parts[3].split(',').transformMapEntry(i, key, variables.parts[2] != params.metadata.resourceVersion, {key: true})
    - name: isKnown
      expression: "variables.parts[1].split(',').transformMapEntry(i, key, !(key in variables.isOutdated), {key: true})"
    - { name: texts, expression: "params.?data.orValue({}).filter(key, !(key in variables.isKnown))" }
    - name: files
      expression: "variables.texts{{ if eq $kind "ConfigMap" }} + params.?binaryData.orValue({}).filter(key, !(key in variables.isKnown)){{ end }}"
    - name: containers
      expression: >-
        ['containers', 'initContainers'].transformMapEntry(n, field,
          object.spec[?field].orValue([]).transformMapEntry(i, c, {'/spec/' + field + '/' + string(i): c}))
    # The following maps have JSON pointers as keys.
    - name: keyReferences
      expression: >-
        variables.containers.transformMapEntry(at, c, c.?env.orValue([]).transformMapEntry(i, e,
          e.?valueFrom.?{{ $field }}KeyRef.?name.orValue('') == variables.copy && e.valueFrom.{{ $field }}KeyRef.key in variables.texts,
          {at + '/env/' + string(i) + '/valueFrom/{{ $field }}KeyRef':
            {'at': string(at), 'name': string(e.name), 'key': string(e.valueFrom.{{ $field }}KeyRef.key)}}))
    # Each line is CONTAINER=VARIABLE=FIELD=OBJECT=KEY, in falling precedence. Text replaces the flatten() that CEL lacks.
    # `env` beats `envFrom`, so each later source gets an optional entry too.
    - name: additions
      expression: >-
        variables.containers.transformList(at, c, c.?envFrom.orValue([]).transformList(i, e,
          e.?{{ $field }}Ref.?name.orValue('') == variables.copy,
          variables.texts.map(key, string(e.?prefix.orValue('')) + string(key)).map(name, !c.?env.orValue([]).exists(v, v.name == name),
            c.envFrom.transformList(n, unused, n < size(c.envFrom) - i, c.envFrom[size(c.envFrom) - 1 - n]).map(s,
              name.startsWith(s.?prefix.orValue('')) && name.substring(size(s.?prefix.orValue(''))).matches('^[.]?[-\\w][-.\\w]{0,251}$'),
              [string(at), name, has(s.secretRef) ? 'secretKeyRef' : 'configMapKeyRef',
               string(s == e ? params.metadata.name : has(s.secretRef) ? s.secretRef.name : s.configMapRef.name),
               name.substring(size(s.?prefix.orValue('')))].join('=')
            ).join('\n')).join('\n')).join('\n')).join('\n').split('\n').map(line, line != '', line.split('='))
    # The following lists have one entry per volume. A plain volume counts as a projection of one source.
    - name: sources
      expression: >-
        object.spec.?volumes.orValue([]).map(v, v.?{{ $field }}.?{{ eq $kind "Secret" | ternary "secretName" "name" }}.orValue('') == variables.copy
          ? dyn([{'{{ $field }}': {'name': dyn(variables.copy), 'items': dyn(v.{{ $field }}.?items.orValue([])),
              'optional': dyn(v.{{ $field }}.?optional.orValue(false))}}])
          : dyn(v.?projected.?sources.orValue([])))
    # By source: the items to read from the original. Kubernetes refuses two items with one path.
    - name: moved
      expression: >-
        variables.sources.map(list, list.transformList(i, s, s.?{{ $field }}.?name.orValue('') != variables.copy ? dyn([])
          : size(s.{{ $field }}.?items.orValue([])) > 0 ? dyn(s.{{ $field }}.items.filter(item, item.key in variables.files))
          : dyn(variables.files.map(key, !list.exists(n, other,
              n > i && other.?{{ $field }}.?name.orValue('') == variables.copy && !has(other.{{ $field }}.items) ||
              other.exists(field, other[field].?items.orValue([]).exists(item, item.path == key))),
            {'key': string(key), 'path': string(key)}))))
    # An empty list would select every key, so a source without remaining items names an absent key.
    - name: kept
      expression: >-
        variables.sources.transformList(v, list, list.transformList(i, s,
          size(variables.moved[v][i]) == 0 || size(s.{{ $field }}.?items.orValue([])) == 0 ? dyn(s)
          : dyn({'{{ $field }}': size(variables.moved[v][i]) < size(s.{{ $field }}.items)
            ? {'name': dyn(variables.copy), 'optional': dyn(s.{{ $field }}.?optional.orValue(false)),
               'items': dyn(s.{{ $field }}.items.filter(item, !(item.key in variables.files)))}
            : {'name': dyn(variables.copy), 'optional': dyn(true),
               'items': dyn([{'key': string(variables.copy), 'path': 'konor-{{ $field }}-' + string(i) + string(variables.copy).find('-[0-9a-f]+$')}])}})))
  mutations:
    # The pod keeps a reference to the copy, which shows kube-sync its revision. The original follows it, and so wins.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          !(variables.marker in object.metadata.?annotations.orValue({})) ? [] :
          [JSONPatch{op: 'remove', path: '/metadata/annotations/' + jsonpatch.escapeKey(variables.marker)}]
          + (size(variables.files) == 0 ? [] :
            variables.keyReferences.transformList(path, r, JSONPatch{op: 'replace', path: path,
              value: {'name': dyn(params.metadata.name), 'key': dyn(r.key), 'optional': dyn(true)}})
            + variables.containers.transformList(at, c, !has(c.env), JSONPatch{op: 'add', path: at + '/env', value: []})
            + (variables.additions + variables.keyReferences.transformList(path, r,
                [string(r.at), string(r.name), '{{ $field }}KeyRef', string(variables.copy), string(r.key)])).map(a,
              JSONPatch{op: 'add', path: a[0] + '/env/0', value: {'name': dyn(a[1]),
                'valueFrom': dyn({a[2]: {'name': dyn(a[3]), 'key': dyn(a[4]), 'optional': dyn(true)}})}})
            + object.spec.?volumes.orValue([]).transformList(i, v, variables.moved[i].exists(items, size(items) > 0),
              JSONPatch{op: 'replace', path: '/spec/volumes/' + string(i), value: {'name': dyn(v.name), 'projected': dyn({
                'defaultMode': dyn(v.?projected.?defaultMode.orValue(v.?{{ $field }}.?defaultMode.orValue(420))),
                'sources': dyn((variables.kept[i] + variables.kept[i]).transformList(n, unused, n % 2 == 0 || size(variables.moved[i][n / 2]) > 0,
                  n % 2 == 0 ? dyn(variables.kept[i][n / 2]) : dyn({'{{ $field }}':
                    {'name': dyn(params.metadata.name), 'optional': dyn(true), 'items': dyn(variables.moved[i][n / 2])}})))})}}))
{{- range $originals }}
---
apiVersion: {{ $apiVersion }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}.{{ .namespace }}.{{ sha256sum .name | trunc 10 }}
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $policy }}
  paramRef: { name: {{ quote .name }}, namespace: {{ quote .namespace }}, parameterNotFoundAction: Allow }
  matchResources:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: {{ quote .namespace }} } }
{{- end }}
{{- end }}
{{- $policy := printf "%s.cache" $name }}
---
# Changes nothing. After the last policy with such parameters is deleted, Kubernetes 1.34 stops updating its cache of
# them until it restarts. A reinstalled hold would then miss every edit.
apiVersion: {{ $apiVersion }}
kind: MutatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  labels: {{- $labels | nindent 4 }}
  annotations: { helm.sh/resource-policy: keep }
spec:
  paramKind: { apiVersion: v1, kind: ConfigMap }
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [serviceaccounts], resourceNames: [konor-none] }
  mutations:
    - { patchType: JSONPatch, jsonPatch: { expression: "true ? [] : [JSONPatch{}]" } }
---
apiVersion: {{ $apiVersion }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}
  labels: {{- $labels | nindent 4 }}
  annotations: { helm.sh/resource-policy: keep }
spec:
  policyName: {{ $policy }}
  paramRef: { name: konor-none, parameterNotFoundAction: Allow }
{{- range .Values.sync.bindings }}
{{- if .follow }}
{{- include "konor.holdPolicies" (dict "binding" . "apiVersion" $apiVersion "name" $name "labels" $labels) }}
{{- end }}
{{- end }}
{{- end }}
