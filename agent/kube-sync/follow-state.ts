// A ConfigMap holds what a restarted kube-sync needs so that it repeats no edit and no Event.

import { isDeepStrictEqual } from 'node:util'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { historyName, refusal, type Source } from './copies.ts'
import { withRequiredLabels } from './copy-labels.ts'
import { type KubeApi, MANAGER } from './kube-api.ts'
import type { NamespaceApi } from './namespace-api.ts'
import type { Digests } from './release-record.ts'
import { MANAGED_BY } from './stored-copies.ts'

/** As a label, a hash of the name of the original. As an annotation, the number of the state. */
const FOLLOWED = 'konorkestra/followed'
/** The `resourceVersion` of the original that `result` describes. A deploy tool selects the state by it. */
const VERSION = 'konorkestra/followed-version'

export type FollowResult = 'pending' | 'committed' | 'failed'

/** A job or a change request. */
export interface Submission {
  /** `job/ID` or `request/ID`. */
  readonly name: string
  /** The reason of its last Event. */
  readonly reported?: string
  readonly hasFailed?: boolean
}

export interface FollowState {
  readonly path: string
  /** Identifies the data that was last submitted. */
  readonly digest: string
  /** Of its values. */
  readonly digests?: Digests
  /**
   * The wall time of the first edit that was sent without a definite answer. Central may have that edit, so even data
   * that matches `digest` is submitted.
   */
  readonly unconfirmedAtMs?: number | undefined
  /** The keys in which the ConfigSet differed when following started, with a digest of the original's value. */
  readonly differences: readonly (readonly [key: string, digest: string])[]
  /** Those that still need an Event. The newest is last. */
  readonly submissions: readonly Submission[]
  /** Identifies the held templates and Secret with which the newest submission is tested. */
  readonly upgrade?: string | undefined
  /** The ID of a rolled-back job whose values need another test, because `upgrade` has changed. */
  readonly redeliver?: string | undefined
  readonly result: FollowResult
  /** See `Progress`. */
  readonly isReplaced?: boolean | undefined
  readonly message: string
}

/** Returns the submitted values while their job is under way, if they came with a held upgrade. */
export function upgradeInProgress({ upgrade, submissions, digests }: FollowState): Digests | undefined {
  const last = submissions.at(-1)
  const isRunning = last?.name.startsWith('job/') === true && last.reported === undefined
  return upgrade !== undefined && isRunning ? digests : undefined
}

/** Stores the state of one follower. The Role cannot edit a ConfigMap, so each write replaces the last. */
export class FollowStore {
  readonly #original: string
  readonly #namespace: NamespaceApi
  readonly #api: KubeApi
  readonly #label: string
  #written: object | undefined

  constructor(original: string, namespace: NamespaceApi, api: KubeApi) {
    this.#original = original
    this.#namespace = namespace
    this.#api = api
    this.#label = historyName(original, 'follow').slice(-10)
  }

  async read(): Promise<FollowState | undefined> {
    const [newest] = await this.#list()
    if (newest === undefined) return undefined
    const [found] = await this.#namespace.named('ConfigMap', newest.metadata.name)
    // A refusal would reject the revision. The next pass finds the successor.
    if (found === undefined)
      throw new KonorError(
        'KONOR_KUBE_UNAVAILABLE',
        `the ConfigMap ${newest.metadata.name} was just replaced`,
      )
    try {
      return JSON.parse(found.data?.['state'] ?? '') as FollowState
    } catch {
      throw refusal(`the ConfigMap ${newest.metadata.name} is corrupt: delete it`)
    }
  }

  /** `result` and `message` describe this version of the original. They differ from the state's for unsent data. */
  async write(
    state: FollowState,
    original: Source,
    { result, message }: Pick<FollowState, 'result' | 'message'> = state,
  ): Promise<void> {
    const data = { result, message, state: JSON.stringify(state) }
    const own = {
      [MANAGED_BY]: MANAGER,
      [FOLLOWED]: this.#label,
      [VERSION]: original.metadata.resourceVersion ?? '',
    }
    if (isDeepStrictEqual({ data, own }, this.#written)) return
    const earlier = await this.#list()
    const sequence = String(sequenceOf(earlier[0]) + 1)
    const name = historyName(this.#original, `follow ${sequence}`)
    const created = await withRequiredLabels(original.metadata.labels ?? {}, labels =>
      this.#api('POST', this.#namespace.path('ConfigMap'), {
        metadata: { name, labels: { ...labels, ...own }, annotations: { [FOLLOWED]: sequence } },
        immutable: true,
        data,
      }),
    )
    if (created === undefined) throw refusal(`the ConfigMap ${name} already exists`)
    for (const { metadata } of earlier)
      await this.#api('DELETE', this.#namespace.path('ConfigMap', metadata.name))
    this.#written = { data, own }
  }

  /** The newest is first. */
  async #list(): Promise<readonly KubeObject[]> {
    const found = await this.#namespace.list(['ConfigMap'], `?labelSelector=${FOLLOWED}%3D${this.#label}`)
    return found.toSorted((a, b) => sequenceOf(b) - sequenceOf(a))
  }
}

function sequenceOf(one: KubeObject | undefined): number {
  return Number(one?.metadata.annotations?.[FOLLOWED] ?? 0)
}
