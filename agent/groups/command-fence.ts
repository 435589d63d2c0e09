import { type CommandOrder, compareOrder } from '../../actors/domain/command-order.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { AgentStore, RetryingWriter } from '../store/agent-store.ts'

/** Runs central's commands serially, and rejects those from an older timeline or epoch. */
export class CommandFence {
  readonly #store: AgentStore
  readonly #writes: RetryingWriter
  #order: CommandOrder
  #queue: Promise<void> = Promise.resolve()
  #stopped = false

  constructor(store: AgentStore, writes: RetryingWriter) {
    this.#store = store
    this.#writes = writes
    const { timeline, epoch } = store.state
    this.#order = { timeline, epoch }
  }

  /** The highest accepted timeline and epoch. */
  get order(): CommandOrder {
    return this.#order
  }

  /** Persists a higher timeline or epoch before the command runs. Rejects with `KONOR_AGENT_FENCED` for a lower one. */
  run(order: CommandOrder, command: () => void): Promise<void> {
    const { timeline, epoch } = order
    const done = this.#queue.then(async () => {
      const against = compareOrder(order, this.#order)
      if (against < 0)
        throw new KonorError(
          'KONOR_AGENT_FENCED',
          `rejected a stale command from timeline ${timeline}, epoch ${epoch}: already accepted timeline ${this.#order.timeline}, epoch ${this.#order.epoch}`,
        )
      if (against > 0) {
        this.#store.withNextWrite({ timeline, epoch })
        if (!(await this.#writes.untilWritten(() => this.#persist()))) return
        this.#order = { timeline, epoch }
      }
      if (!this.#stopped) command()
    })
    this.#queue = done.catch(() => undefined)
    return done
  }

  /** Runs a local event after the commands that are already queued, without fencing. */
  enqueue(event: () => void): void {
    this.#queue = this.#queue.then(event)
  }

  stop(): void {
    this.#stopped = true
  }

  /**
   * An unwritable disk does not block commands, because central must learn of it. That is safe: a command changes
   * what the node serves only through a state write, and every later write includes the new order.
   */
  async #persist(): Promise<void> {
    const write = (): Promise<void> => this.#store.update(state => state)
    try {
      await this.#store.probe.unlessHung(write())
    } catch (error) {
      if (!this.#store.probe.isUnwritable) throw error
      if (!this.#writes.isBlocked) void this.#writes.untilWritten(write)
    }
  }
}
