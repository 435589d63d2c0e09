// Until a revision is committed, an empty ConfigMap holds what a restarted kube-sync needs for its verdicts.

import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { historyName, originalName } from './copies.ts'
import type { Step } from './copy-lineage.ts'
import { MANAGER } from './kube-api.ts'
import type { CrashCounts } from './missed-crashes.ts'
import type { NamespaceApi, SyncPorts } from './namespace-api.ts'
import { MANAGED_BY, type StoredCopies } from './stored-copies.ts'

const CHECKPOINT = 'konorkestra/checkpoint'
const SEQUENCE = 'konorkestra/checkpoint-sequence'
/** Kubernetes allows 256 KiB of annotations. */
const LENGTH_MAX = 200_000
const RETRY_MS = 30_000

export interface Checkpoint {
  readonly revision: number
  readonly steps: readonly Step[]
  /** Absent until the update has finished. */
  readonly counts?: CrashCounts | undefined
}

const sequenceOf = (one?: KubeObject): number => Number(one?.metadata.annotations?.[SEQUENCE] ?? 0)

/** Stores the checkpoint of one binding. The Role cannot edit a ConfigMap, so each write replaces the last. */
export class RolloutCheckpoint {
  readonly #original: string
  readonly #namespace: NamespaceApi
  readonly #copies: StoredCopies
  readonly #ports: SyncPorts
  /** The newest is first. */
  #stored: readonly KubeObject[] = []
  #retryAtMs = 0

  constructor(original: string, namespace: NamespaceApi, copies: StoredCopies, ports: SyncPorts) {
    this.#original = original
    this.#namespace = namespace
    this.#copies = copies
    this.#ports = ports
  }

  /** Shares its request with the list of copies. A damaged checkpoint counts as none. */
  async read(): Promise<(Checkpoint & { readonly at: string }) | undefined> {
    this.#stored = (await this.#namespace.list(['ConfigMap'], `?labelSelector=${MANAGED_BY}%3D${MANAGER}`))
      .filter(one => sequenceOf(one) > 0 && originalName(one.metadata.name) === this.#original)
      .sort((a, b) => sequenceOf(b) - sequenceOf(a))
    const metadata = this.#stored[0]?.metadata
    if (metadata === undefined) return undefined
    try {
      const checkpoint = JSON.parse(metadata.annotations?.[CHECKPOINT] ?? '') as Checkpoint
      const isIntact = checkpoint.steps.every(({ copies }) => copies.every(({ name }) => name.length > 0))
      return isIntact ? { ...checkpoint, at: Object(metadata).creationTimestamp } : undefined
    } catch {
      return undefined
    }
  }

  /** Never throws, because a full quota must not stop a rollout. `isForced` renews the time of the checkpoint. */
  async write(checkpoint: Checkpoint | undefined, isForced: boolean): Promise<void> {
    const { api, clock, print } = this.#ports
    if (clock.monotonicMs() < this.#retryAtMs) return
    const [newest] = this.#stored
    const text = checkpoint && JSON.stringify(checkpoint)
    const isKept = text !== undefined && !isForced && text === newest?.metadata.annotations?.[CHECKPOINT]
    try {
      if (text !== undefined && !isKept && text.length <= LENGTH_MAX) {
        const sequence = String(sequenceOf(newest) + 1)
        await this.#copies.create('ConfigMap', {
          name: historyName(this.#original, `checkpoint ${sequence}`),
          labels: { [MANAGED_BY]: MANAGER },
          annotations: { [CHECKPOINT]: text, [SEQUENCE]: sequence },
        })
      }
      for (const { metadata } of this.#stored.slice(Number(isKept)))
        await api('DELETE', this.#namespace.path('ConfigMap', metadata.name), {
          preconditions: { uid: metadata.uid },
        })
    } catch (thrown) {
      this.#retryAtMs = clock.monotonicMs() + RETRY_MS
      print(`cannot store the rollout's checkpoint: ${(thrown as Error).message}`)
    }
  }
}
