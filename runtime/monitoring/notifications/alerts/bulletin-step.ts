import type { Bulletin } from '../../../../actors/receiver/chart.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { AlertTestView } from '../../../core/contract/analytics-views.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Answer } from '../../../lib/webhook/delivery.ts'
import { createClosing, DELIVERY_OUTCOMES, type PostingOptions, type WebhookStep } from '../posting-step.ts'
import type { Receiver } from './receivers.ts'
import { sendBulletin } from './send-bulletin.ts'

/** How long a receiver gets no request after a permanent error. */
export const REFUSAL_PAUSE_MS = 3_600_000

export interface BulletinStepOptions extends Pick<PostingOptions, 'clock' | 'post' | 'onAttempt'> {
  /** Asked at each attempt, since a reload may have mended an address. */
  readonly receivers: () => readonly Receiver[]
  readonly cluster: () => string
  readonly label?: string
  readonly publicUrl?: string
  readonly logger: Logger
}

export interface BulletinStep extends WebhookStep {
  /** Sends a test to each receiver, once and all at the same time. */
  test(summary: string): Promise<readonly AlertTestView[]>
}

/** Delivers bulletins. Each receiver is owed one at a time, so one that is dead or slow holds up only its own. */
export function createBulletinStep(options: BulletinStepOptions): BulletinStep {
  const { receivers, cluster, label, publicUrl, clock, post, logger, onAttempt } = options
  const closing = createClosing()
  // A reload creates new receiver objects, which ends their pauses.
  const pauses = new WeakMap<Receiver, { readonly untilMs: number; readonly said: string }>()
  const send = async (receiver: Receiver, bulletin: Bulletin): Promise<Answer> => {
    const sender = { name: label ?? `konor ${cluster()}`, ...(publicUrl === undefined ? {} : { publicUrl }) }
    const sending = { clusterId: cluster(), sender, clock, post, closing: closing.signal }
    const answer = await sendBulletin(receiver, bulletin, sending)
    const { isTaken, isPermanent, said } = answer
    if (isTaken) pauses.delete(receiver)
    if (isPermanent) pauses.set(receiver, { untilMs: clock.monotonicMs() + REFUSAL_PAUSE_MS, said })
    return answer
  }
  return {
    ...DELIVERY_OUTCOMES,
    async perform({ data }) {
      const bulletin = data as unknown as Bulletin
      const receiver = receivers().find(({ name }) => name === bulletin.receiver)
      if (receiver === undefined)
        throw new KonorError(
          'KONOR_ANALYTICS_WEBHOOK_GONE',
          `receiver ${bulletin.receiver} is no longer configured`,
        )
      const pause = pauses.get(receiver)
      if (pause !== undefined && clock.monotonicMs() < pause.untilMs) throw undelivered(receiver, pause)
      const answer = await send(receiver, bulletin)
      const { isTaken, isPermanent, said } = answer
      onAttempt?.(isTaken ? 'delivered' : 'failed')
      const about = { receiver: receiver.name, kind: bulletin.kind, answer: said }
      if (isTaken) {
        logger.info(
          { ...about, event: bulletin.event, alerts: bulletin.count },
          'alert notification delivered',
        )
        return () => ({ event: { type: 'DELIVERED' } })
      }
      const when = isPermanent ? ' in an hour, or after a reload or a successful konor alert test' : ''
      logger.warn(about, `cannot notify receiver ${receiver.name}; retrying${when}`)
      throw undelivered(receiver, answer)
    },
    test: summary =>
      Promise.all(
        receivers().map(async receiver => {
          const bulletin = testBulletin(receiver.name, summary, clock.wallMs())
          const view = { receiver: receiver.name, type: receiver.type }
          const { isTaken, said, status } = await send(receiver, bulletin)
          const isRefused = !isTaken && status !== undefined && status < 500
          if (receiver.type !== 'pagerduty' || isRefused) return { ...view, taken: isTaken, answer: said }
          // A test must leave no incident open, and a trigger whose answer was lost may have opened one.
          const end = await send(receiver, { ...bulletin, event: 'over' })
          const left = isTaken && !end.isTaken ? ', so resolve the incident manually' : ''
          const answer = `trigger: ${said}; resolve: ${end.said}${left}`
          return { ...view, taken: isTaken && end.isTaken, answer }
        }),
      ),
    close: () => closing.abort(),
  }
}

function undelivered(
  { name }: Receiver,
  { said, retryAfterMs }: Pick<Answer, 'said' | 'retryAfterMs'>,
): KonorError {
  const details = retryAfterMs === undefined ? {} : { retryAfterMs }
  return new KonorError('KONOR_ANALYTICS_WEBHOOK', `cannot notify receiver ${name}: ${said}`, { details })
}

function testBulletin(receiver: string, summary: string, atMs: number): Bulletin {
  const incident = { kind: 'test', fromSeq: 0, toSeq: 0, raisedAtMs: atMs, count: 1, subjects: [] }
  const words = { severity: 'warning', summaries: [summary], changes: [], reason: null } as const
  return { ...incident, ...words, receiver, event: 'raised', atMs }
}
