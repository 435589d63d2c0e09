import type { Control } from '../../../core/contract/control.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Random } from '../../../lib/ports/random.ts'
import { adminKey, keepAdminKey, whenKeyRotated } from '../keys/admin-key.ts'
import type { ClusterKeys } from '../keys/cluster-keys.ts'
import type { Replica } from '../compose-replica.ts'

export interface SharedAdminKeyOptions {
  readonly dataDir: string
  readonly keys: ClusterKeys
  readonly random: Random
  readonly logger: Logger
  /** Fallback while the replica has folded nothing. */
  readonly control: Control
  replica(): Replica | undefined
}

/** Updates `admin.key` of a central in a high availability cluster, across role changes. */
export class SharedAdminKey {
  readonly #options: SharedAdminKeyOptions
  #pendingWrite: Promise<void> = Promise.resolve()
  #stopWatching: () => unknown = () => {}
  #hadRole = false

  constructor(options: SharedAdminKeyOptions) {
    this.#options = options
  }

  /** Returns the root key. Without a file, it is derived deterministically from the cluster's keys. */
  read(): Promise<string> {
    const { dataDir, random, keys } = this.#options
    return adminKey(dataDir, { random, shared: keys, isFirst: false })
  }

  /** Serializes writes, because a role may start while startup is still writing the file. */
  update(): Promise<void> {
    const kept = this.#pendingWrite.then(() => this.#write())
    this.#pendingWrite = kept.catch(() => {})
    return kept
  }

  /** Watches a new role's records for a key rotation. `folds` is undefined between roles. */
  watch(folds: Replica['folds']): void {
    const { logger } = this.#options
    void this.#stopWatching()
    if (folds === undefined) return
    this.#stopWatching = whenKeyRotated(folds, () => this.update(), logger)
    // The key may have rotated between roles. For the first role, startup performs this check.
    if (this.#hadRole)
      void this.update().catch((err: unknown) =>
        logger.warn({ err }, 'could not update admin.key; it may be outdated'),
      )
    this.#hadRole = true
  }

  async #write(): Promise<void> {
    const { dataDir, logger, keys, replica } = this.#options
    const { view, control = this.#options.control } = replica() ?? {}
    await keepAdminKey(dataDir, await this.read(), { control, view, secret: keys.tokenSecret, logger })
  }
}
