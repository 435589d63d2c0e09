import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { parseReceivers, type Receiver } from './receivers.ts'

const POLL_INTERVAL_MS = 10_000

/** Reads the receivers file, or with a name, a file that it refers to. An error must not quote the content. */
type ReadFile = (referred?: string) => string

/** The last valid content of the `--alert-receivers` file. */
export class ReceiversFile {
  readonly #file: string
  readonly #read: ReadFile
  #receivers: readonly Receiver[] = []
  #content = ''

  /** Throws if the file is unreadable or invalid. */
  constructor(file: string, read: ReadFile) {
    this.#file = file
    this.#read = read
    this.reload()
  }

  /** Returns the same list until a reload or a change of the file. */
  readonly receivers = (): readonly Receiver[] => this.#receivers

  /** Creates new receivers even from an unchanged file, which ends their pauses. Throws like the constructor. */
  reload(): void {
    this.#load(true)
  }

  /** Loads the file if it has changed. If it is invalid, keeps the receivers and returns the cause. */
  readonly refresh = (): string | undefined => {
    try {
      this.#load(false)
      return undefined
    } catch (thrown) {
      return thrown instanceof Error ? thrown.message : String(thrown)
    }
  }

  /** Polls the file, because a container has no program that could send SIGHUP after its Secret changes. */
  watch(clock: Clock, logger: Logger): CancelTimer {
    let reported: string | undefined
    const poll = (): void => {
      cancel = clock.startTimer(POLL_INTERVAL_MS, poll)
      const before = this.#receivers
      const problem = this.refresh()
      if (this.#receivers !== before) logger.info({}, 'reloaded the alert receivers')
      if (problem !== undefined && problem !== reported)
        logger.error({}, `cannot reload the alert receivers, keeping the previous values: ${problem}`)
      reported = problem
    }
    let cancel = clock.startTimer(POLL_INTERVAL_MS, poll)
    return () => cancel()
  }

  #load(isForced: boolean): void {
    const texts: string[] = []
    const read: ReadFile = referred => {
      const text = this.#read(referred)
      texts.push(text)
      return text
    }
    const receivers = parseReceivers(read(), this.#file, read)
    const content = JSON.stringify(texts)
    if (!isForced && content === this.#content) return
    this.#receivers = receivers
    this.#content = content
  }
}
