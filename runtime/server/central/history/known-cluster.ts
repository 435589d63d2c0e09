import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CLUSTER } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { type JournalStorage, lostJournal } from '../../../journal/journal-errors.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { readIfExists, writeSecret } from '../keys/secret-file.ts'

const FILE = 'cluster.id'
/** The content of the file from the first start until the journal contains a cluster. */
const PENDING = 'pending'
/** Every release creates these after it has created its journal. Keys prove nothing, as an admin may supply them. */
const RUNTIME_FILES = ['analytics.db', 'webhook.secret']

/** The cluster that a data directory has served. It is stored outside the journal, so that it outlives a lost one. */
export class KnownCluster {
  /** Whether a journal must exist already. If so, central must not create one. */
  readonly hadJournal: boolean
  readonly #dataDir: string
  readonly #storage: JournalStorage
  readonly #logger: Logger
  readonly #hadCluster: boolean
  #id: string | undefined

  constructor({ dataDir, logger }: { dataDir: string; logger: Logger }, storage: JournalStorage) {
    this.#dataDir = dataDir
    this.#storage = storage
    this.#logger = logger
    const has = (name: string): boolean => existsSync(join(dataDir, name))
    const stored = new TextDecoder().decode(readIfExists(join(dataDir, FILE))).trim()
    const isFromEarlierRelease = stored === '' && RUNTIME_FILES.some(has)
    this.#id = stored === '' || stored === PENDING ? undefined : stored
    this.hadJournal = this.#id !== undefined || isFromEarlierRelease
    // Only a central on NATS writes its root key after the bootstrap.
    this.#hadCluster = isFromEarlierRelease && storage === 'nats' && has('admin.key')
  }

  /** Marks a first start, so that a crash before the bootstrap does not look like a lost journal. */
  async begin(): Promise<void> {
    if (!this.hadJournal) await this.#write(PENDING)
  }

  /** Returns the error for a journal that should exist. */
  lost(what: string): KonorError {
    const cluster = this.#id === undefined ? 'a cluster' : `cluster ${this.#id}`
    return lostJournal(this.#storage, `${this.#dataDir} has served ${cluster}, but ${what}`)
  }

  /** Throws `KONOR_JOURNAL_LOST` or `KONOR_JOURNAL_OTHER_CLUSTER` unless central may run on this state. */
  check(view: StateView): void {
    const found = contextAt(view, CLUSTER)?.id
    if (found === undefined && (this.#id !== undefined || this.#hadCluster))
      throw this.lost('the journal is empty')
    if (this.#id === undefined || found === this.#id) return
    throw new KonorError(
      'KONOR_JOURNAL_OTHER_CLUSTER',
      `${this.#dataDir} has served cluster ${this.#id}, but the journal belongs to cluster ${found}`,
    )
  }

  /** Stores the cluster of a bootstrapped state. Throws like `check`. */
  async remember(view: StateView): Promise<void> {
    this.check(view)
    if (this.#id !== undefined) return
    this.#id = contextAt(view, CLUSTER)?.id
    if (this.#id !== undefined) await this.#write(this.#id)
  }

  /** Central must also start on a full disk. Its next start writes the file again. */
  async #write(content: string): Promise<void> {
    await writeSecret(this.#dataDir, FILE, Buffer.from(`${content}\n`)).catch((err: unknown) =>
      this.#logger.warn({ err }, `cannot write ${FILE}; the next start may not detect a lost journal`),
    )
  }
}
