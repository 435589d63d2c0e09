import { basename, dirname } from 'node:path/posix'
import { parseAllDocuments } from 'yaml'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import type { Diagnostic } from '../../../actors/vocabulary/engine-plan.ts'
import { EngineFailure } from '../engine.ts'

/** Of the path's own words in a name. Helm takes 53 characters, and charts add words of their own. */
const NAME_WORDS_LENGTH_MAX = 24
const NAMESPACE_WORDS_LENGTH_MAX = 48
const MARK_LENGTH = 10
const LISTED_MAX = 10

export interface Condition {
  readonly type: string
  readonly status: string
  readonly reason?: string
  readonly message?: string
  readonly observedGeneration?: number
}

/** A tree of fields in the format `FieldsV1`. */
export interface FieldSet {
  readonly [key: string]: FieldSet
}

/** The fields of an object that one field manager owns. */
export interface ManagedFields {
  readonly manager: string
  readonly operation: 'Apply' | 'Update'
  readonly fieldsV1?: FieldSet
}

/** An object of the Kubernetes API, as far as it is read here. */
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

/** What a deployment is called in a cluster. */
export interface Names {
  readonly path: string
  readonly name: string
  readonly namespace: string
}

/** Words alone would give `/a/b-c` and `/a-b/c` one name, so each ends with a mark of the whole path. */
export function namesOf(path: string, namespace?: string): Names {
  const marked = (words: string, lengthMax: number, of: string): string => {
    const plain = words
      .toLowerCase()
      .replaceAll(/[^a-z0-9]+/g, '-')
      .replace(/^[^a-z]+/, '')
      // Kubernetes keeps the namespaces that begin with `kube-` for itself.
      .replace(/^kube\b/, 'k')
    return `${plain.slice(0, lengthMax).replace(/-$/, '') || 'konor'}-${digestOf(of).slice(0, MARK_LENGTH)}`
  }
  const parent = dirname(path)
  return {
    path,
    name: marked(basename(path), NAME_WORDS_LENGTH_MAX, path),
    namespace: namespace ?? marked(parent, NAMESPACE_WORDS_LENGTH_MAX, parent),
  }
}

export function groupOf({ apiVersion }: Pick<KubeObject, 'apiVersion'>): string {
  return apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))
}

/** The same for all versions of an object's API. */
export function idOf(object: KubeObject): string {
  return [groupOf(object), object.kind, object.metadata.namespace, object.metadata.name].join('/')
}

/** Enough to find the object, and nothing of its content. */
export function refOf({ apiVersion, kind, metadata: { name, namespace } }: KubeObject): KubeObject {
  return { apiVersion, kind, metadata: { name, ...(namespace !== undefined && { namespace }) } }
}

export function distinct(objects: readonly KubeObject[]): readonly KubeObject[] {
  return [...new Map(objects.map(one => [idOf(one), one])).values()]
}

/** `Service/db`, and `Service/other/db` outside of the deployment's namespace. */
export function addressOf({ kind, metadata: { name, namespace } }: KubeObject, home: string): string {
  return [kind, ...(namespace === undefined || namespace === home ? [] : [namespace]), name].join('/')
}

export function isSecret({ apiVersion, kind }: KubeObject): boolean {
  return apiVersion === 'v1' && kind === 'Secret'
}

/** The seconds after which Kubernetes deletes this Job once it has finished. Undefined for an object that stays. */
export function ttlOf(object: KubeObject): number | undefined {
  const ttl = object.spec?.['ttlSecondsAfterFinished']
  const runs = object.kind === 'Job' && groupOf(object) === 'batch' && object.spec?.['suspend'] !== true
  return runs && typeof ttl === 'number' ? ttl : undefined
}

/** The first few of a list, for a message. */
export function listText(items: readonly string[]): string {
  const more = items.length > LISTED_MAX ? ` and ${items.length - LISTED_MAX} more` : ''
  return (items.slice(0, LISTED_MAX).join(', ') || 'none') + more
}

/** The data of the Secrets, in clear and in base64. A part of a name is left out: covered, no address could be read. */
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

/** The documents of a YAML text, read as Kubernetes reads them: `0644` is octal. Errors quote none of the text. */
export function documentsIn(text: string, file: string): readonly unknown[] {
  const options = { version: '1.1', uniqueKeys: false, logLevel: 'error' } as const
  const customTags = <Tag>(tags: Tag[]): Tag[] =>
    tags.filter(one => Object(one).tag !== 'tag:yaml.org,2002:timestamp' && Object(one).format !== 'TIME')
  return parseAllDocuments(text, { ...options, customTags }).flatMap(document => {
    const [error] = document.errors
    if (error === undefined) return [document.toJS() as unknown].filter(value => value !== null)
    const why = error.code.toLowerCase().replaceAll('_', ' ')
    throw failure({ file, line: error.linePos?.[0].line ?? 1, summary: `invalid YAML: ${why}` })
  })
}

/** The objects of a document: itself, or the items of a `List`. */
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
