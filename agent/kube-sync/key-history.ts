import { isDeepStrictEqual } from 'node:util'
import { gunzipSync, gzipSync } from 'node:zlib'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { historyName, refusal, type Source, type SourceKind } from './copies.ts'
import type { KubeApi } from './kube-api.ts'
import type { NamespaceApi } from './namespace-api.ts'

/** Numbers the records. The highest one is valid. */
const SEQUENCE = 'konorkestra/key-history'
const FILE = 'history.json.gz'
const HISTORY_BYTES_MAX = 32 * 2 ** 20

export interface KnownKey {
  /** The object that holds or last held the group's value. */
  readonly home: SourceKind
  readonly isRemoved?: true
  /** The first revision that removed the key. An undo to that revision or a later one leaves the key removed. */
  readonly removedAt?: number
  /** The group has replaced the original Secret's value, so that value may be revoked. */
  readonly wasSealed?: true
  /** A hash of the original's value when the group took the key over, or when both last agreed. */
  readonly replaced?: string
}

export interface History {
  /** The keys of all committed revisions. */
  readonly keys: readonly (readonly [string, KnownKey])[]
  /** The original ConfigMap without those keys, so that it may be deleted. With `follow`, it gains no edit. */
  readonly rest: Pick<Source, 'data' | 'binaryData'>
  readonly binaryKeys: readonly string[]
  /** Central's removals up to this revision are already recorded, or date from version 0.4.0. */
  readonly checkedRevision?: number
}

type Create = (
  name: string,
  annotations: Record<string, string>,
  content: object,
) => Promise<KubeObject | undefined>

/** Keeps the history of one binding in a ConfigMap. The Role cannot edit one, so each change creates the next. */
export class KeyHistory {
  readonly #original: string
  readonly #namespace: NamespaceApi
  readonly #api: KubeApi
  #last: { readonly record: KubeObject; readonly history: History } | undefined

  constructor(original: string, namespace: NamespaceApi, api: KubeApi) {
    this.#original = original
    this.#namespace = namespace
    this.#api = api
  }

  async read(stored: readonly KubeObject[]): Promise<History | undefined> {
    const [record] = recordsAmong(stored)
    if (record !== undefined && record.metadata.uid !== this.#last?.record.metadata.uid) {
      const [found] = await this.#namespace.named('ConfigMap', record.metadata.name)
      if (found === undefined) throw changedMeanwhile()
      this.#last = { record, history: decode(found) }
    }
    return this.#last?.history
  }

  /** Call `read` first. Also restores a record that was deleted. */
  async write(history: History, stored: readonly KubeObject[], create: Create): Promise<void> {
    const [newest, ...older] = recordsAmong(stored)
    for (const { metadata } of older)
      await this.#api('DELETE', this.#namespace.path('ConfigMap', metadata.name))
    if (newest !== undefined && isDeepStrictEqual(history, this.#last?.history)) return
    const sequence = String(sequenceOf(newest) + 1)
    const binaryData = { [FILE]: gzipSync(JSON.stringify(history)).toString('base64') }
    const record = await create(
      historyName(this.#original, sequence),
      { [SEQUENCE]: sequence },
      { immutable: true, binaryData },
    )
    if (record === undefined) throw changedMeanwhile()
    this.#last = { record, history }
  }
}

/** The newest comes first. */
export function recordsAmong(stored: readonly KubeObject[]): readonly KubeObject[] {
  return stored.filter(one => sequenceOf(one) > 0).sort((a, b) => sequenceOf(b) - sequenceOf(a))
}

function sequenceOf(record: KubeObject | undefined): number {
  return Number(record?.metadata.annotations?.[SEQUENCE] ?? 0)
}

function decode({ metadata, binaryData }: Source): History {
  try {
    const bytes = Buffer.from(binaryData?.[FILE] ?? '', 'base64')
    return JSON.parse(gunzipSync(bytes, { maxOutputLength: HISTORY_BYTES_MAX }).toString()) as History
  } catch {
    throw refusal(`the ConfigMap ${metadata.namespace}/${metadata.name} is corrupt: delete it`)
  }
}

function changedMeanwhile(): KonorError {
  return new KonorError('KONOR_KUBE_UNAVAILABLE', 'another kube-sync has just changed the key history')
}
