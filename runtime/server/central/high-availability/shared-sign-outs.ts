import { EndedSessions } from '../../api/sessions/ended-sessions.ts'
import type { LogService } from '../../../journal/stream/log-service.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { SignedMessages } from './signed-messages.ts'

export interface SignOutOptions {
  readonly service: Pick<LogService, 'broadcast' | 'listen'>
  readonly secret: Uint8Array
  readonly clock: Clock
  readonly saved: string
  save(text: string): Promise<void>
}

/** Replicates sign-outs to all running centrals. Each broadcasts its own and stores those that it receives. */
export class SharedSignOuts extends EndedSessions {
  readonly #service: SignOutOptions['service']
  readonly #messages: SignedMessages
  readonly stop: () => void

  constructor({ service, secret, clock, saved, save }: SignOutOptions) {
    super(clock, saved, save)
    this.#service = service
    this.#messages = new SignedMessages('signed-out/1', secret)
    this.stop = service.listen(message => {
      const [id, untilMs] = (this.#messages.decode(message) ?? []) as readonly unknown[]
      if (typeof id === 'string' && typeof untilMs === 'number' && !this.has(id))
        super.add(id, untilMs).catch(() => {})
    })
  }

  override async add(id: string, untilMs: number): Promise<void> {
    const kept = super.add(id, untilMs)
    // Best effort. The browser's cookie is already cleared.
    await this.#service.broadcast(this.#messages.encode([id, untilMs])).catch(() => {})
    await kept
  }
}
