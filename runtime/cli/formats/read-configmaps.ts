import { isName } from '../../../actors/domain/names.ts'
import { pointerOf, type Step } from '../../core/manifest/json-pointer.ts'
import type { FileFindings } from './file-findings.ts'
import {
  AS_BASE64,
  bytesIn,
  exportedDocuments,
  type ImportedSet,
  isFields,
  typedText,
} from './imported-set.ts'
import type { ReadingOptions, Values } from './read-values.ts'

/** Kubernetes adds this ConfigMap to every namespace. */
const CLUSTER_CERTIFICATE = 'kube-root-ca.crt'
const FIELDS = new Set(['apiVersion', 'kind', 'metadata', 'data', 'binaryData', 'immutable'])

interface KubernetesObject {
  readonly kind: unknown
  readonly name: unknown
  readonly namespace: unknown
  readonly fields: Values
  refuse(at: readonly Step[], why: string): void
}

/**
 * Reads Kubernetes ConfigMaps from documents and lists. Each becomes the ConfigSet `/NAME`, or `/NAMESPACE/NAME` if
 * the file spans several namespaces.
 */
export function readConfigMaps(
  text: string,
  findings: FileFindings,
  options: ReadingOptions,
): readonly ImportedSet[] {
  const objects = objectsIn(text, findings)
  const maps = objects.filter(one => isImported(one, findings))
  if (!objects.some(({ kind }) => kind === 'ConfigMap') && !findings.hasFaults)
    objects[0]?.refuse([], 'expected an object with kind: ConfigMap')
  const hasSeveral = new Set(maps.flatMap(({ namespace }) => namespace ?? [])).size > 1
  const sets = new Map<string, Values>()
  for (const map of maps) {
    const names = hasSeveral ? [map.namespace ?? 'default', map.name] : [map.name]
    const below = names.map(name => `/${String(name)}`).join('')
    if (!names.every(name => typeof name === 'string' && isName(name)))
      map.refuse(
        ['metadata'],
        'expected a name and namespace of at most 128 lowercase letters, digits, - and .',
      )
    else if (sets.has(below)) map.refuse(['metadata'], `duplicate ConfigMap ${below.slice(1)}: remove one`)
    else sets.set(below, valuesOf(map, findings, options))
  }
  return [...sets].map(([below, values]) => ({ below, values }))
}

function objectsIn(text: string, findings: FileFindings): readonly KubernetesObject[] {
  return exportedDocuments(text, findings).flatMap(document => {
    const visit = (value: unknown, place: readonly Step[], implied?: string): readonly KubernetesObject[] => {
      if (Array.isArray(value)) return value.flatMap((item, index) => visit(item, [...place, index], implied))
      const fields = isFields(value) ? value : {}
      const { kind = implied, metadata, items } = fields
      // The items of a list from the API have no kind.
      if (kind === 'List' || kind === 'ConfigMapList')
        return visit(items ?? [], [...place, 'items'], kind === 'List' ? undefined : 'ConfigMap')
      const { name, namespace } = isFields(metadata) ? metadata : {}
      const refuse = (at: readonly Step[], why: string): void =>
        findings.refuse(document.lineOf(pointerOf([...place, ...at])), why)
      return [{ kind, name, namespace, fields, refuse }]
    }
    return visit(document.value, [])
  })
}

function isImported(object: KubernetesObject, findings: FileFindings): boolean {
  const { kind, name } = object
  if (typeof kind !== 'string') object.refuse([], 'expected a Kubernetes object with the field "kind"')
  else if (kind !== 'ConfigMap')
    findings.warn(`${kind} ${String(name)}`, 'skipped, because it is not a ConfigMap')
  else if (name === CLUSTER_CERTIFICATE) findings.warn(name, 'skipped, because Kubernetes manages it')
  return kind === 'ConfigMap' && name !== CLUSTER_CERTIFICATE
}

function valuesOf(map: KubernetesObject, findings: FileFindings, options: ReadingOptions): Values {
  const values = new Map<string, unknown>()
  for (const field of Object.keys(map.fields))
    if (!FIELDS.has(field))
      map.refuse([field], `a ConfigMap has no field ${field}: check its name and indentation`)
  for (const field of ['data', 'binaryData']) {
    const data = map.fields[field] ?? {}
    if (!isFields(data)) map.refuse([field], `expected ${field} to be a map`)
    for (const [key, given] of Object.entries(isFields(data) ? data : {})) {
      const value = given ?? ''
      const bytes = field === 'data' ? undefined : bytesIn(value)
      if (values.has(key)) map.refuse([field, key], `${key} is in both data and binaryData: remove one`)
      else if (typeof value !== 'string')
        map.refuse([field, key], `${key} is not a string, so Kubernetes rejects it too: put it in quotes`)
      else if (field === 'data') values.set(key, typedText(value, options))
      else if (bytes === undefined) map.refuse([field, key], `the value of ${key} is not base64`)
      else {
        values.set(key, bytes.toString('base64'))
        findings.warn(`${String(map.name)}/${key}`, AS_BASE64)
      }
    }
  }
  return Object.fromEntries(values)
}
