import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CLUSTER } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { type JournalStorage, lostJournal } from '../../../journal/journal-errors.ts'
import { ABANDONED_FILE, journalPaths } from '../../../journal/journal-paths.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { readIfExists, writeSecret } from '../keys/secret-file.ts'
import { readStartMode } from './start-mode.ts'

const FILE = 'cluster.id'
/** The content of the file from the first start until the journal contains a cluster. */
const PENDING = 'pending'
/** Every release creates these after it has created its journal. Keys prove nothing, as an admin may supply them. */
const RUNTIME_FILES = ['analytics.db', 'webhook.secret']

/** Returns the ID of the cluster that a data directory serves, once a central has run on it. */
export function clusterIdIn(dataDir: string): string | undefined {
  const stored = new TextDecoder().decode(readIfExists(join(dataDir, FILE))).trim()
  return stored === '' || stored === PENDING ? undefined : stored
}

/** The cluster that a data directory has served. It is stored outside the journal, so that it outlives a lost one. */
export class KnownCluster {
  /** Whether a journal must exist already. If so, central must not create one. */
  readonly needsJournal: boolean
  readonly isTakeover: boolean
  readonly #hadJournal: boolean
  readonly #dataDir: string
  readonly #storage: JournalStorage
  readonly #logger: Logger
  readonly #hadCluster: boolean
  #id: string | undefined

  constructor(options: { dataDir: string; logger: Logger; takeOver?: boolean }, storage: JournalStorage) {
    const { dataDir, logger } = options
    this.#dataDir = dataDir
    this.#storage = storage
    this.#logger = logger
    const has = (name: string): boolean => existsSync(join(dataDir, name))
    const stored = new TextDecoder().decode(readIfExists(join(dataDir, FILE))).trim()
    const isFromEarlierRelease = stored === '' && RUNTIME_FILES.some(has)
    this.#id = stored === '' || stored === PENDING ? undefined : stored
    this.#hadJournal = this.#id !== undefined || isFromEarlierRelease
    this.isTakeover = readStartMode(options).role === 'take-over'
    this.needsJournal = this.#hadJournal || this.isTakeover
    // Only a central on NATS writes its root key after the bootstrap.
    this.#hadCluster = isFromEarlierRelease && storage === 'nats' && has('admin.key')
  }

  /** Marks a first start, so that a crash before the bootstrap does not look like a lost journal. */
  async begin(): Promise<void> {
    if (!this.#hadJournal) await this.#write(PENDING)
  }

  /** Returns the error for a journal that should exist. */
  lost(what: string): KonorError {
    if (!this.#hadJournal && this.#id === undefined)
      return new KonorError('KONOR_JOURNAL_MISSING', `a takeover needs an existing journal, but ${what}`, {
        help: 'Check `--data`, `--journal` and `--journal-name`. To start a new cluster, omit `--take-over`.',
      })
    const cluster = this.#id === undefined ? 'a cluster' : `cluster ${this.#id}`
    return lostJournal(this.#storage, `${this.#dataDir} has served ${cluster}, but ${what}`)
  }

  /** Throws `KONOR_JOURNAL_LOST`, `…_MISSING` or `…_OTHER_CLUSTER` unless central may run on this state. */
  check(view: StateView): void {
    const found = contextAt(view, CLUSTER)?.id
    if (found === undefined && (this.#id !== undefined || this.#hadCluster || this.isTakeover))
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
    await this.#markStorage().catch((err: unknown) =>
      this.#logger.warn({ err }, `cannot update journal/${ABANDONED_FILE}, which konor backup relies on`),
    )
    if (this.#id !== undefined) return
    this.#id = contextAt(view, CLUSTER)?.id
    if (this.#id !== undefined) await this.#write(this.#id)
  }

  /** Marks the SQLite journal that a move to NATS leaves behind, so that no backup mistakes it for the current one. */
  async #markStorage(): Promise<void> {
    const { directory, database, abandoned } = journalPaths(this.#dataDir)
    if (this.#storage === 'sqlite') await rm(abandoned, { force: true })
    else if (existsSync(database))
      await writeSecret(directory, ABANDONED_FILE, Buffer.from('Central now uses a journal on NATS.\n'))
  }

  /** Central must also start on a full disk. Its next start writes the file again. */
  async #write(content: string): Promise<void> {
    await writeSecret(this.#dataDir, FILE, Buffer.from(`${content}\n`)).catch((err: unknown) =>
      this.#logger.warn({ err }, `cannot write ${FILE}; the next start may not detect a lost journal`),
    )
  }
}
