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
  /** Asked while the replica has folded nothing yet. */
  readonly control: Control
  replica(): Replica | undefined
}

/** Keeps `admin.key` of one of several centrals up to date, through all of its roles. */
export class SharedAdminKey {
  readonly #options: SharedAdminKeyOptions
  #keeping: Promise<void> = Promise.resolve()
  #stopWatching: () => unknown = () => {}
  #hadRole = false

  constructor(options: SharedAdminKeyOptions) {
    this.#options = options
  }

  /** The same whenever it is asked for: it follows from the cluster's, where there is no file. */
  read(): Promise<string> {
    const { dataDir, random, keys } = this.#options
    return adminKey(dataDir, { random, shared: keys, isFirst: false })
  }

  /** One at a time: a role may begin while the start still writes the file. */
  keep(): Promise<void> {
    const kept = this.#keeping.then(() => this.#write())
    this.#keeping = kept.catch(() => {})
    return kept
  }

  /** Watches the records of a new role for a rotation of the key; undefined between two roles. */
  watch(folds: Replica['folds']): void {
    const { logger } = this.#options
    void this.#stopWatching()
    if (folds === undefined) return
    this.#stopWatching = whenKeyRotated(folds, () => this.keep(), logger)
    // It may have been rotated between the two roles. At its first one a central looks by itself.
    if (this.#hadRole)
      void this.keep().catch((err: unknown) =>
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
