import { join } from 'node:path'
import type { Digest } from '../../actors/domain/canonical/digest.ts'
import { KonorError, isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { KeyPair } from '../../runtime/network/links/link.ts'
import type { Disk } from '../../runtime/lib/ports/disk.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import { createGenerationFiles, createStateFile, type StateFile } from './sealed-files.ts'
import { loadIdentity, loadSealKey } from './node-keys.ts'
import type { VersionedState, NodeState } from './node-state.ts'
import { DiskProbe } from './disk-probe.ts'
import { Generations } from './generations.ts'

/** Counters jump by this much after the newest write is lost, so that no number from that write is reused. */
const RECOVERY_COUNTER_JUMP = 16

/** The agent's data under `DIR/agent`: keys, encrypted state and encrypted generations. */
export interface AgentStore {
  readonly identity: KeyPair
  /** The last durable state. */
  readonly state: NodeState
  /** True if the newest copy of the state was lost and the previous one is in use. */
  readonly recovered: boolean
  /**
   * Changes the state and resolves when it is durable. Pending changes share one write (group commit). Rejects with
   * `KONOR_AGENT_DISK` if the write fails. The state is then unchanged, and the change may be retried.
   */
  update(change: (state: NodeState) => NodeState): Promise<void>
  /** Piggybacks fields on the next write instead of causing one. */
  withNextWrite(fields: Partial<NodeState>): void
  /** Resolves when no write is in progress. */
  settled(): Promise<void>
  readonly generations: Generations
  readonly probe: DiskProbe
  /**
   * Removes every stored generation for which `isNeeded` is false just before its removal, unless a needed one is
   * built from it. Returns the removed digests.
   */
  collect(isNeeded: (digest: Digest) => boolean): Promise<readonly Digest[]>
}

export interface AgentStoreOptions {
  readonly disk: Disk
  /** The absolute path of the agent's data directory (`DIR`). */
  readonly dataDir: string
  readonly random: Random
  /** A seal key supplied by the operator. Otherwise the agent generates one. */
  readonly sealKeyFile?: string
}

/** Opens the store, creating it at the first start. */
export async function openAgentStore(options: AgentStoreOptions): Promise<AgentStore> {
  const { disk, random } = options
  const directory = join(options.dataDir, 'agent')
  const generationsDirectory = join(directory, 'generations')
  await withDiskError('make', directory, async () => {
    await disk.ensureDir(directory, 0o700)
    await disk.ensureDir(generationsDirectory, 0o700)
  })
  const identity = await withDiskError('read', directory, () => loadIdentity(disk, directory, random))
  const sealKey = await withDiskError('read', directory, () =>
    loadSealKey(disk, directory, random, options.sealKeyFile),
  )
  const stateFile = createStateFile(disk, directory, sealKey, random)
  const found = await withDiskError('read', directory, () => stateFile.read())
  const files = createGenerationFiles(disk, generationsDirectory, sealKey, random)
  const probe = new DiskProbe(disk, join(directory, 'probe'))
  const put: typeof files.put = (digest, bytes) => probe.observe(files.put(digest, bytes))
  // A removal that hangs would block every later bundle.
  const remove: typeof files.remove = digest => probe.timed(files.remove(digest))
  const generations = new Generations({ ...files, put, remove }, found, () => stateFile.hasSpace())
  // A replay must know which of its bases have a file.
  if (found.deltas !== undefined) await withDiskError('read', directory, () => generations.list())
  return new DiskAgentStore(identity, generations, probe, stateFile, found)
}

/**
 * `#state` changes only after its write succeeds. The next write has the number `#counter + 1`, which selects the slot
 * that does not hold the newest valid copy. `#writing` is set exactly while changes are pending or being written.
 */
class DiskAgentStore implements AgentStore {
  readonly identity: KeyPair
  readonly generations: Generations
  readonly probe: DiskProbe
  readonly recovered: boolean
  readonly #file: StateFile
  #state: NodeState
  #counter: number
  #waiting: Change[] = []
  #piggybacked: Partial<NodeState> = {}
  #writing: Promise<void> | undefined

  constructor(
    identity: KeyPair,
    generations: Generations,
    probe: DiskProbe,
    file: StateFile,
    found: VersionedState & { readonly recovered: boolean },
  ) {
    this.identity = identity
    this.generations = generations
    this.probe = probe
    this.recovered = found.recovered
    this.#file = file
    // A lost copy had the next higher counter, and the next write must be newer than that.
    this.#counter = found.recovered ? found.counter + 2 : found.counter
    this.#state = found.recovered ? withCountersAdvanced(found.state) : found.state
  }

  get state(): NodeState {
    return this.#state
  }

  update(change: (state: NodeState) => NodeState): Promise<void> {
    return new Promise((resolve, reject) => {
      const settle = (error?: unknown): void => (error === undefined ? resolve() : reject(error))
      this.#waiting.push({ change, settle })
      this.#writing ??= this.#write()
    })
  }

  withNextWrite(fields: Partial<NodeState>): void {
    this.#piggybacked = { ...this.#piggybacked, ...fields }
  }

  async settled(): Promise<void> {
    await this.#writing
  }

  collect(isNeeded: (digest: Digest) => boolean): Promise<readonly Digest[]> {
    return this.generations.collect(isNeeded)
  }

  /** Group commit: changes that arrive during a write are batched into the next one. */
  async #write(): Promise<void> {
    // Yield so that other changes from this tick join the batch.
    await Promise.resolve()
    while (this.#waiting.length > 0) {
      const batch = this.#waiting
      this.#waiting = []
      const { next, taken } = applyBatch({ ...this.#state, ...this.#piggybacked }, batch)
      const { inlined } = this.generations
      try {
        if (taken.length > 0)
          await this.probe.observe(this.#file.write({ counter: this.#counter + 1, state: next, ...inlined }))
        this.#counter += taken.length > 0 ? 1 : 0
        this.#state = next
        for (const { settle } of taken) settle()
      } catch (cause) {
        const error = diskError('write', 'the agent state', cause)
        for (const { settle } of taken) settle(error)
      }
    }
    this.#writing = undefined
  }
}

interface Change {
  readonly change: (state: NodeState) => NodeState
  readonly settle: (error?: unknown) => void
}

/** Applies a batch of changes. A change that throws is rejected without affecting the others. */
function applyBatch(
  state: NodeState,
  batch: readonly Change[],
): { next: NodeState; taken: readonly Change[] } {
  let next = state
  const taken = batch.filter(({ change, settle }) => {
    try {
      next = change(next)
      return true
    } catch (error) {
      settle(error)
      return false
    }
  })
  return { next, taken }
}

function withCountersAdvanced(state: NodeState): NodeState {
  const groups = state.groups.map(group => ({
    ...group,
    activation: group.activation + RECOVERY_COUNTER_JUMP,
  }))
  return { ...state, boot: state.boot + RECOVERY_COUNTER_JUMP, groups }
}

async function withDiskError<T>(verb: string, path: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (cause) {
    throw diskError(verb, path, cause)
  }
}

function diskError(verb: string, what: string, cause: unknown): KonorError {
  if (isKonorError(cause)) return cause
  return new KonorError('KONOR_AGENT_DISK', `cannot ${verb} ${what}: check disk space and permissions`, {
    cause,
  })
}

/** Delay before a failed write is retried. */
const WRITE_RETRY_MS = 1_000

export interface RetryingWriterOptions {
  readonly clock: Clock
  readonly logger: Logger
  /** Called whenever a write fails. */
  readonly onBlocked: () => void
}

/** Retries failed writes until they succeed. Progress stops meanwhile, but the node keeps serving. */
export class RetryingWriter {
  readonly #options: RetryingWriterOptions
  #blocked = 0
  #stopped = false

  constructor(options: RetryingWriterOptions) {
    this.#options = options
  }

  /** Whether any write is waiting for a retry. */
  get isBlocked(): boolean {
    return this.#blocked > 0
  }

  /** Resolves with true when the write succeeds, or with false after `stop`. */
  async untilWritten(write: () => Promise<void>): Promise<boolean> {
    const { clock, logger, onBlocked } = this.#options
    while (!this.#stopped) {
      try {
        await write()
        return true
      } catch (error) {
        logger.error({ err: error }, 'cannot write the agent state; retrying')
        this.#blocked++
        onBlocked()
        await new Promise<void>(resolve => clock.startTimer(WRITE_RETRY_MS, resolve))
        this.#blocked--
      }
    }
    return false
  }

  stop(): void {
    this.#stopped = true
  }
}
