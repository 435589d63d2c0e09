import type { RequestNotification } from '../../../actors/request-notification/statechart.ts'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { findWebhook, visibleTo } from '../../core/governance/webhooks.ts'
import type { Effect, StateView } from '../../core/kernel/kernel-state.ts'
import type { CancelTimer } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import { lostKeyAdvice } from '../../lib/sealing/key-ring.ts'
import type { Seals } from '../../lib/sealing/seals.ts'
import { requestNotificationBody } from './request-notification-body.ts'
import { createPostingStep, type Delivery, type PostingOptions, type WebhookStep } from './posting-step.ts'
import { openAddress, sealedForms } from '../../lib/sealing/sealed-address.ts'
import { webhookUrl } from '../../lib/webhook/webhook.ts'

/** Polling interval for a missing key. */
export const KEY_POLL_MS = 10_000

export interface RequestNotificationStepOptions extends Omit<PostingOptions, 'deliveryFor'> {
  readonly view: StateView
  /** Decrypts webhook URLs. */
  readonly seals: Seals
  readonly logger: Logger
  readonly cluster: () => string
  readonly publicUrl?: string
  /** Allowed destinations for Namespace webhooks, as `HOST` or `HOST:PORT`. Defaults to any. */
  readonly hosts?: readonly string[]
}

/**
 * Delivers change request notifications to Namespace webhooks. If a URL's key is missing, as after a restore, its
 * deliveries wait for the key without using up attempts.
 */
export function createRequestNotificationStep(options: RequestNotificationStepOptions): WebhookStep {
  const { clock, logger, seals } = options
  const step = createPostingStep({
    ...options,
    deliveryFor: (effect, deliveryId) => deliveryFor(options, effect, deliveryId),
  })
  const pollTimers = new Set<CancelTimer>()
  let hasWarned = false
  const nextPoll = (): Promise<void> =>
    new Promise(resolve => {
      const cancel = clock.startTimer(KEY_POLL_MS, () => {
        pollTimers.delete(cancel)
        resolve()
      })
      pollTimers.add(cancel)
    })
  return {
    ...step,
    async perform(effect) {
      while (lacksKey(options, effect)) {
        const { file } = seals.ring
        if (!hasWarned)
          logger.warn(
            { file },
            `change request notifications are on hold because a webhook's key is missing: ${lostKeyAdvice(seals.ring)}`,
          )
        hasWarned = true
        await nextPoll()
      }
      return step.perform(effect)
    },
    close() {
      for (const cancel of pollTimers) cancel()
      step.close()
    },
  }
}

function deliveryFor(
  options: RequestNotificationStepOptions,
  { data }: Effect,
  deliveryId: string,
): Delivery {
  const { view, seals, cluster, publicUrl, hosts } = options
  const notice = data as unknown as RequestNotification
  const { namespace, target } = notice
  const notify = findWebhook(view, namespace, target, url => textsOf(seals, url))
  if (notify === undefined) throw webhookGoneError(`${namespace} no longer has webhook ${target}`)
  const url = webhookUrl(openAddress(seals, notify.url))
  if (typeof url === 'string') throw webhookGoneError(`webhook ${target} of ${namespace}: ${url}`)
  if (hosts !== undefined && !hosts.includes(url.host) && !hosts.includes(url.hostname))
    throw webhookGoneError(
      `${namespace} has a webhook at ${url.host}, which this central does not allow: see --notify-host`,
    )
  const about = { deliveryId, cluster: cluster(), ...(publicUrl === undefined ? {} : { publicUrl }) }
  return {
    webhook: { id: target, url },
    body: requestNotificationBody(visibleTo(view, notice), notify.as ?? 'json', about),
  }
}

/** Ignores other errors, which the delivery itself reports. */
function lacksKey(options: RequestNotificationStepOptions, effect: Effect): boolean {
  try {
    deliveryFor(options, effect, '')
    return false
  } catch (thrown) {
    return isKonorError(thrown, 'KONOR_SEAL_KEY_UNKNOWN')
  }
}

/** Returns all forms in which a URL may have been stored: as given, in plaintext, or sealed with any current key. */
function textsOf(seals: Seals, url: string): readonly string[] {
  try {
    const address = openAddress(seals, url)
    return [url, address, ...sealedForms(seals, address)]
  } catch (thrown) {
    // A lost key blocks only its own URL.
    if (isKonorError(thrown, 'KONOR_SEAL_KEY_UNKNOWN')) return [url]
    throw thrown
  }
}

function webhookGoneError(message: string): KonorError {
  return new KonorError('KONOR_ANALYTICS_WEBHOOK_GONE', message)
}
