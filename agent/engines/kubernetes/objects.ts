import { basename, dirname } from 'node:path/posix'
import { parseAllDocuments } from 'yaml'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import type { Diagnostic } from '../../../actors/domain/engine-plan.ts'
import { EngineFailure } from '../engine.ts'
import { withLineFeeds } from '../../../runtime/lib/text/line-feeds.ts'

/** Maximum length of the path-derived part of a name. Helm allows 53 characters, and charts add their own suffixes. */
const NAME_PREFIX_LENGTH_MAX = 24
const NAMESPACE_PREFIX_LENGTH_MAX = 48
const HASH_LENGTH = 10
const LISTED_MAX = 10

export interface Condition {
  readonly type: string
  readonly status: string
  readonly reason?: string
  readonly message?: string
  readonly observedGeneration?: number
}

/** A tree of fields in the `FieldsV1` format. */
export interface FieldSet {
  readonly [key: string]: FieldSet
}

/** The fields of an object that one field manager owns. */
export interface ManagedFields {
  readonly manager: string
  readonly operation: 'Apply' | 'Update'
  readonly subresource?: string
  readonly fieldsV1?: FieldSet
}

/** The subset of a Kubernetes API object that this engine reads. */
export interface KubeObject {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: {
    readonly name: string
    readonly namespace?: string | undefined
    readonly uid?: string
    readonly resourceVersion?: string
    readonly generation?: number
    readonly deletionTimestamp?: string
    readonly ownerReferences?: readonly { readonly kind: string; readonly name: string }[]
    readonly finalizers?: readonly string[]
    readonly managedFields?: readonly ManagedFields[]
    readonly labels?: Readonly<Record<string, string>>
    readonly annotations?: Readonly<Record<string, string>>
  }
  readonly spec?: Readonly<Record<string, unknown>>
  readonly status?: Readonly<Record<string, unknown>> & { readonly conditions?: readonly Condition[] }
  readonly data?: Readonly<Record<string, string>>
  readonly stringData?: Readonly<Record<string, string>>
}

/** The names of a deployment in a cluster. */
export interface Names {
  readonly path: string
  readonly name: string
  readonly namespace: string
}

/** Each name ends with a hash of the full path. Otherwise `/a/b-c` and `/a-b/c` would collide. */
export function namesOf(path: string, namespace?: string): Names {
  const withHash = (words: string, lengthMax: number, of: string): string => {
    const plain = words
      .toLowerCase()
      .replaceAll(/[^a-z0-9]+/g, '-')
      .replace(/^[^a-z]+/, '')
      // Kubernetes reserves namespaces that start with `kube-`.
      .replace(/^kube\b/, 'k')
    return `${plain.slice(0, lengthMax).replace(/-$/, '') || 'konor'}-${digestOf(of).slice(0, HASH_LENGTH)}`
  }
  const parent = dirname(path)
  return {
    path,
    name: withHash(basename(path), NAME_PREFIX_LENGTH_MAX, path),
    namespace: namespace ?? withHash(parent, NAMESPACE_PREFIX_LENGTH_MAX, parent),
  }
}

export function groupOf({ apiVersion }: Pick<KubeObject, 'apiVersion'>): string {
  return apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))
}

/** Returns an ID that is the same for all API versions of an object. */
export function idOf(object: KubeObject): string {
  return [groupOf(object), object.kind, object.metadata.namespace, object.metadata.name].join('/')
}

/** Returns a reference that identifies the object and has none of its content. */
export function refOf({ apiVersion, kind, metadata: { name, namespace } }: KubeObject): KubeObject {
  return { apiVersion, kind, metadata: { name, ...(namespace !== undefined && { namespace }) } }
}

export function distinct(objects: readonly KubeObject[]): readonly KubeObject[] {
  return [...new Map(objects.map(one => [idOf(one), one])).values()]
}

/** Returns `Service/db`, or `Service/other/db` outside the deployment's namespace. */
export function addressOf({ kind, metadata: { name, namespace } }: KubeObject, home: string): string {
  return [kind, ...(namespace === undefined || namespace === home ? [] : [namespace]), name].join('/')
}

export function isSecret({ apiVersion, kind }: KubeObject): boolean {
  return apiVersion === 'v1' && kind === 'Secret'
}

/**
 * Returns the seconds after which Kubernetes deletes this Job once it finishes. Undefined if the object does not
 * expire.
 */
export function ttlOf(object: KubeObject): number | undefined {
  const ttl = object.spec?.['ttlSecondsAfterFinished']
  const runs = object.kind === 'Job' && groupOf(object) === 'batch' && object.spec?.['suspend'] !== true
  return runs && typeof ttl === 'number' ? ttl : undefined
}

/** Formats the first few items of a list for a message. */
export function listText(items: readonly string[]): string {
  const more = items.length > LISTED_MAX ? ` and ${items.length - LISTED_MAX} more` : ''
  return (items.slice(0, LISTED_MAX).join(', ') || 'none') + more
}

/**
 * Returns the data of the Secrets in plaintext and in base64. Skips values that occur in an object's address, because
 * redacting them would make addresses unreadable.
 */
export function secretsIn(objects: readonly KubeObject[]): readonly string[] {
  const names = objects.map(one => addressOf(one, '')).join('\n')
  const clear = objects
    .filter(isSecret)
    .flatMap(({ data, stringData }) => [
      ...Object.values<unknown>(data ?? {}).map(value => Buffer.from(String(value), 'base64').toString()),
      ...Object.values(stringData ?? {}).map(String),
    ])
  return clear
    .filter(value => !names.includes(value))
    .flatMap(value => [value, Buffer.from(value).toString('base64')])
}

/** Parses YAML documents as Kubernetes does, for example `0644` is octal. Errors do not quote the input. */
export function parseDocuments(text: string, file: string): readonly unknown[] {
  const options = { version: '1.1', uniqueKeys: false, logLevel: 'error' } as const
  const customTags = <Tag>(tags: Tag[]): Tag[] =>
    tags.filter(one => Object(one).tag !== 'tag:yaml.org,2002:timestamp' && Object(one).format !== 'TIME')
  return parseAllDocuments(withLineFeeds(text), { ...options, customTags }).flatMap(document => {
    const [error] = document.errors
    if (error === undefined) return [document.toJS() as unknown].filter(value => value !== null)
    const why = error.code.toLowerCase().replaceAll('_', ' ')
    throw failure({ file, line: error.linePos?.[0].line ?? 1, summary: `invalid YAML: ${why}` })
  })
}

/** Returns the document as a single object, or the items of a `List`. */
export function objectsIn(document: unknown, file: string): readonly KubeObject[] {
  const { apiVersion, kind, metadata, items } = Object(document) as Record<string, unknown>
  if (kind === 'List' && Array.isArray(items)) return items.flatMap(item => objectsIn(item, file))
  if ([apiVersion, kind, Object(metadata).name].every(field => typeof field === 'string' && field !== ''))
    return [document as KubeObject]
  throw failure({
    file,
    summary: 'expected an object with the string fields apiVersion, kind and metadata.name',
  })
}

export function failure(...diagnostics: readonly Diagnostic[]): EngineFailure {
  return new EngineFailure(diagnostics)
}
