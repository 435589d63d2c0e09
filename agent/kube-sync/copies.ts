import { isDeepStrictEqual } from 'node:util'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { type KubeObject, listText } from '../engines/kubernetes/objects.ts'
import { entriesAsVariables, reservedKeys, variableText, withoutKeys } from '../run/entries-as-environment.ts'
import { secretReferenceKeys } from '../run/process-variables.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import { SEALED_KEYS_MAX } from '../socket/served-states.ts'

/** The limit of Kubernetes for one ConfigMap or Secret. */
const DATA_BYTES_MAX = 2 ** 20
const SUFFIX = /-konor-[0-9a-f]{10}$/
/** Kubernetes allows 253 characters, and the suffix has 17. */
export const ORIGINAL_NAME_LENGTH_MAX = 236

/** Connects a group to the workloads that use a ConfigMap. */
export interface Binding {
  readonly group: string
  readonly namespace: string
  readonly configMap: string
  /** Receives the sealed values. */
  readonly secret?: string
  /** Converts keys to variable names, as `konor run` does. */
  readonly env?: boolean
  readonly canary?: CanarySettings | undefined
  /** Set if the binding names no Deployment. `default-canary.ts` then chooses `canary`. */
  readonly defaultCanary?: Omit<CanarySettings, 'deployment'>
  /** The path of the ConfigSet that receives each edit of the original ConfigMap. */
  readonly follow?: string
}

export interface CanarySettings {
  readonly deployment: string
  readonly forMs: number
  /** `PORT` or `PORT/PATH`. */
  readonly scrape?: string
  /** Replaces the known request counters. */
  readonly metric?: string
}

/** A digest of the value of each key. */
export type KeyDigests = ReadonlyMap<string, string>

type Data = Readonly<Record<string, string>>

export type SourceKind = 'ConfigMap' | 'Secret'

/** A ConfigMap or Secret. */
export interface Source extends KubeObject {
  readonly binaryData?: Data
  readonly type?: string
}

export interface Copy {
  readonly kind: SourceKind
  readonly original: string
  /** Derived from the content, so a rollback returns to the earlier pod template and reuses its pods. */
  readonly name: string
  readonly content: Pick<Source, 'data' | 'binaryData' | 'type'>
  readonly equalsOriginal: boolean
  /** The keys that the group has removed, or moved to the other kind. */
  readonly withheld?: readonly string[]
  /** The keys that the group never had, and the `resourceVersion` of the original that supplied their values. */
  readonly passed?: { readonly keys: readonly string[]; readonly version: string | undefined }
  /** No pod may read an edit of the original, because it must pass the canary. */
  readonly isFollowed?: true
  /** See `baselineName`. */
  readonly baseline?: KubeObject | undefined
  readonly digests?: { readonly own: KeyDigests; readonly original: KeyDigests | undefined }
  /** The source that replaces this copy in a workload and its pods, by `KIND/NAME`. See `kept-sources.ts`. */
  readonly kept?: ReadonlyMap<string, string>
}

export function refusal(message: string): KonorError {
  return new KonorError('KONOR_KUBE_REFUSED', message)
}

/** Returns the name of a copy's original. Any other name stays as it is. */
export function originalName(name: string): string {
  return name.replace(SUFFIX, '')
}

/** Names the empty ConfigMap that records the state of an original when kube-sync first used it. */
export function baselineName(kind: SourceKind, original: string): string {
  return nameOf(original, { baseline: { kind } })
}

export function historyName(original: string, sequence: string): string {
  return nameOf(original, { history: { sequence } })
}

/** Splits a revision into the texts for the ConfigMap and for the Secret. Throws if Kubernetes cannot hold them. */
export function dataOf(
  { secret, env = false }: Binding,
  { values, sealed = [] }: Pick<Snapshot, 'values' | 'sealed'>,
): { readonly plain: Data; readonly sealed: Data } {
  // The agent cuts the list at this length, so further sealed values would look plain.
  if (sealed.length >= SEALED_KEYS_MAX) throw refusal(`the limit is ${SEALED_KEYS_MAX - 1} sealed values`)
  if (sealed.length > 0 && secret === undefined)
    throw refusal(`the sealed value of ${listText(sealed)} needs a secret in the binding`)
  const references = secretReferenceKeys(values)
  if (references.length > 0)
    throw refusal(`cannot resolve the $secret reference in ${listText(references)}: seal the value instead`)
  // This also detects a collision between a plain and a sealed key.
  if (env) entriesAsVariables(values)
  const entries = Object.entries(withoutKeys(values, env ? reservedKeys(values) : []))
  const part = (isSealed: boolean): Data => {
    const own = entries.filter(([key]) => sealed.includes(key) === isSealed)
    const texts = env
      ? [...entriesAsVariables(Object.fromEntries(own))]
      : own.map(([key, value]) => [key, variableText(value)] as const)
    const sizeBytes = texts.reduce((sum, [, text]) => sum + Buffer.byteLength(text), 0)
    if (sizeBytes > DATA_BYTES_MAX)
      throw refusal(`the values have ${sizeBytes} bytes, and Kubernetes allows ${DATA_BYTES_MAX}`)
    return Object.fromEntries(texts)
  }
  return { plain: part(false), sealed: part(true) }
}

/** The copy has exactly the keys of `plain`. The values of `binaryKeys` are base64. */
export function configMapCopy(
  { configMap, env }: Binding,
  plain: Data,
  original: Source | undefined,
  binaryKeys: readonly string[],
): Copy {
  const data = withoutKeys(plain, binaryKeys)
  const content = { data, binaryData: withoutKeys(plain, Object.keys(data)) }
  const before = { ...original?.data, ...original?.binaryData }
  const equalsOriginal =
    original !== undefined && isDeepStrictEqual(withoutKeys(plain, aliasesIn(plain, before, env)), before)
  const digests = { own: digestsOf(plain), original: original && digestsOf(before) }
  return {
    kind: 'ConfigMap',
    original: configMap,
    name: nameOf(configMap, content),
    content,
    equalsOriginal,
    digests,
  }
}

/** An edit can move a key between `data` and `binaryData`, so each revision's own value decides for such a key. */
export function followedCopy(binding: Binding, plain: Data, binaryKeys: readonly string[]): Copy {
  const isBase64 = (text = ''): boolean => Buffer.from(text, 'base64').toString('base64') === text
  const binary = binaryKeys.filter(key => Object.hasOwn(plain, key) && isBase64(plain[key]))
  return { ...configMapCopy(binding, plain, undefined, binary), isFollowed: true }
}

/** The copy keeps the original's other keys, because other tools supply those. */
export function secretCopy(
  { env }: Binding,
  sealed: Data,
  original: Source,
  withheld: readonly string[] = [],
): Copy {
  const { metadata, data: before = {}, type = 'Opaque' } = original
  const encoded = Object.entries(sealed).map(([key, text]) => [key, Buffer.from(text).toString('base64')])
  const data: Data = { ...withoutKeys(before, withheld), ...Object.fromEntries(encoded) }
  // Only readers of the Secret know its UID, so other users cannot test a guessed password against the name.
  const name = nameOf(metadata.name, { data, salt: { uid: metadata.uid ?? '' } })
  const equalsOriginal = isDeepStrictEqual(withoutKeys(data, aliasesIn(data, before, env)), before)
  const keys = Object.keys(withoutKeys(data, Object.keys(sealed)))
  const passed = { keys, version: metadata.resourceVersion }
  return {
    kind: 'Secret',
    original: metadata.name,
    name,
    content: { data, type },
    equalsOriginal,
    withheld,
    passed,
    digests: { own: digestsOf(data, metadata.uid), original: digestsOf(before, metadata.uid) },
  }
}

function digestsOf(data: Data, salt = ''): KeyDigests {
  return new Map(Object.entries(data).map(([key, text]) => [key, digestOf([salt, key, text]).slice(0, 12)]))
}

/** With `env`, the key `pool` gives `pool` and `POOL`. An original with only one spelling has the same values. */
function aliasesIn(data: Data, original: Data, env = false): readonly string[] {
  const known = new Map(Object.entries(env ? original : {}).map(([key, text]) => [key.toUpperCase(), text]))
  return Object.keys(data).filter(
    key => !Object.hasOwn(original, key) && known.get(key.toUpperCase()) === data[key],
  )
}

function nameOf(original: string, content: Readonly<Record<string, Data>>): string {
  return `${original}-konor-${digestOf(content).slice(0, 10)}`
}
