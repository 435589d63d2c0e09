import type { Delivery } from '../../../actors/alert/statechart.ts'
import { decodeCbor } from '../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { CLUSTER } from '../../../actors/domain/addresses.ts'
import type { AlertTestView } from '../../core/contract/analytics-views.ts'
import {
  createAbortController,
  createPostingStep,
  deliveryIdOf,
  postSigned,
  type PostingOptions,
  type WebhookStep,
} from './posting-step.ts'
import type { Webhook } from '../../lib/webhook/webhook.ts'

export interface WebhookStepOptions extends Omit<PostingOptions, 'deliveryFor'> {
  readonly webhooks: readonly Webhook[]
  readonly cluster: () => string
}

/** Delivers alerts to the webhooks that the operator configured. */
export function createWebhookStep({ webhooks, cluster, ...options }: WebhookStepOptions): WebhookStep {
  return createPostingStep({
    ...options,
    deliveryFor({ data }, deliveryId) {
      const delivery = data as unknown as Delivery
      const webhook = webhooks.find(({ id }) => id === delivery.target)
      if (webhook === undefined)
        throw new KonorError(
          'KONOR_ANALYTICS_WEBHOOK_GONE',
          `webhook ${delivery.target} is no longer configured`,
        )
      return { webhook, body: bodyOf(delivery, deliveryId, cluster()) }
    },
  })
}

/** Sends each webhook one `alert.test` event in the alert format. */
export function testWebhooks(
  options: WebhookStepOptions,
  summary: string,
): Promise<readonly AlertTestView[]> {
  const atMs = options.clock.wallMs()
  const fields = {
    id: `test/${CLUSTER}`,
    kind: 'test',
    subject: CLUSTER,
    severity: 'warning',
    summary,
  } as const
  const test = { ...fields, evidence: {}, atMs, raisedAtMs: atMs, raisedSeq: 0, reason: null }
  return Promise.all(
    options.webhooks.map(async webhook => {
      const id = deliveryIdOf(`test/${atMs}/${webhook.id}`)
      const body = bodyOf({ ...test, event: 'alert.test' }, id, options.cluster())
      const { isTaken, outcome } = await postSigned(
        options,
        { webhook, body },
        id,
        createAbortController().signal,
      )
      return {
        receiver: `${webhook.id} at ${webhook.url.host}`,
        type: 'webhook',
        taken: isTaken,
        answer: outcome,
      }
    }),
  )
}

type AlertPayload = Omit<Delivery, 'target' | 'event'> & { readonly event: Delivery['event'] | 'alert.test' }

function bodyOf(delivery: AlertPayload, deliveryId: string, cluster: string): string {
  const { event, kind, subject, severity, summary, evidence, atMs, raisedAtMs, raisedSeq, reason } = delivery
  return JSON.stringify({
    delivery: deliveryId,
    event,
    at: new Date(atMs).toISOString(),
    cluster,
    alert: {
      id: delivery.id,
      // Correlates the raise and clear events of one occurrence.
      occurrence: raisedSeq,
      kind,
      subject,
      severity,
      summary,
      // Use canonical key order. A later leader reads the stored form and must send identical bytes.
      evidence: decodeCbor(encodeCanonical(evidence)),
      raisedAt: new Date(raisedAtMs).toISOString(),
      ...(reason === null ? {} : { reason }),
    },
  })
}
