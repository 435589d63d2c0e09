import { EndedSessions } from '../../api/sessions/ended-sessions.ts'
import type { LogService } from '../../../journal/stream/log-service.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { SealedWords } from './sealed-words.ts'

export interface SignOutOptions {
  readonly service: Pick<LogService, 'tell' | 'listen'>
  readonly secret: Uint8Array
  readonly clock: Clock
  readonly saved: string
  save(text: string): Promise<void>
}

/** A session that is ended at one central is ended at all that run: each tells the others, and keeps what it hears. */
export class SharedSignOuts extends EndedSessions {
  readonly #service: SignOutOptions['service']
  readonly #words: SealedWords
  readonly stop: () => void

  constructor({ service, secret, clock, saved, save }: SignOutOptions) {
    super(clock, saved, save)
    this.#service = service
    this.#words = new SealedWords('signed-out/1', secret)
    this.stop = service.listen(word => {
      const [id, untilMs] = (this.#words.decode(word) ?? []) as readonly unknown[]
      if (typeof id === 'string' && typeof untilMs === 'number' && !this.has(id))
        super.add(id, untilMs).catch(() => {})
    })
  }

  override async add(id: string, untilMs: number): Promise<void> {
    const kept = super.add(id, untilMs)
    // A word may be lost; the browser itself has no cookie any more.
    await this.#service.tell(this.#words.encode([id, untilMs])).catch(() => {})
    await kept
  }
}
