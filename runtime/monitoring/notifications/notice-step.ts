import type { Notice } from '../../../actors/notice/chart.ts'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { notifyNamed, visibleTo } from '../../core/governance/notify.ts'
import type { Effect, StateView } from '../../core/kernel/kernel-state.ts'
import type { CancelTimer } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import { mendLost } from '../../lib/sealing/key-ring.ts'
import type { Seals } from '../../lib/sealing/seals.ts'
import { noticeBody } from './notice-body.ts'
import { createPostingStep, type Delivery, type PostingOptions, type WebhookStep } from './posting-step.ts'
import { openAddress, sealings } from '../../lib/sealing/sealed-address.ts'
import { webhookUrl } from '../../lib/webhook/webhook.ts'

/** How soon a key that was put back is noticed. */
export const KEY_LOOK_MS = 10_000

export interface NoticeStepOptions extends Omit<PostingOptions, 'letterFor'> {
  readonly view: StateView
  /** Opens the addresses of webhooks. */
  readonly seals: Seals
  readonly logger: Logger
  readonly cluster: () => string
  readonly publicUrl?: string
  /** Where namespaces may send, as `HOST` or `HOST:PORT`; left out: anywhere. */
  readonly hosts?: readonly string[]
}

/**
 * Delivers word of requests to the webhooks that namespaces name. Where the key of an address is missing, as after a
 * restore, its deliveries wait until the key is back: no attempt is counted.
 */
export function createNoticeStep(options: NoticeStepOptions): WebhookStep {
  const { clock, logger, seals } = options
  const step = createPostingStep({
    ...options,
    letterFor: (effect, deliveryId) => letterFor(options, effect, deliveryId),
  })
  const looks = new Set<CancelTimer>()
  let isSaid = false
  const nextLook = (): Promise<void> =>
    new Promise(resolve => {
      const cancel = clock.startTimer(KEY_LOOK_MS, () => {
        looks.delete(cancel)
        resolve()
      })
      looks.add(cancel)
    })
  return {
    ...step,
    async perform(effect) {
      while (lacksKey(options, effect)) {
        const { file } = seals.ring
        if (!isSaid)
          logger.warn(
            { file },
            `change request notifications are on hold because a webhook's key is missing: ${mendLost(seals.ring)}`,
          )
        isSaid = true
        await nextLook()
      }
      return step.perform(effect)
    },
    close() {
      for (const cancel of looks) cancel()
      step.close()
    },
  }
}

function letterFor(options: NoticeStepOptions, { data }: Effect, deliveryId: string): Delivery {
  const { view, seals, cluster, publicUrl, hosts } = options
  const notice = data as unknown as Notice
  const { namespace, target } = notice
  const notify = notifyNamed(view, namespace, target, url => textsOf(seals, url))
  if (notify === undefined) throw gone(`${namespace} no longer has webhook ${target}`)
  const url = webhookUrl(openAddress(seals, notify.url))
  if (typeof url === 'string') throw gone(`webhook ${target} of ${namespace}: ${url}`)
  if (hosts !== undefined && !hosts.includes(url.host) && !hosts.includes(url.hostname))
    throw gone(
      `${namespace} has a webhook at ${url.host}, which this central does not allow: see --notify-host`,
    )
  const about = { deliveryId, cluster: cluster(), ...(publicUrl === undefined ? {} : { publicUrl }) }
  return {
    webhook: { id: target, url },
    body: noticeBody(visibleTo(view, notice), notify.as ?? 'json', about),
  }
}

/** Anything else that is wrong is for the delivery to say. */
function lacksKey(options: NoticeStepOptions, effect: Effect): boolean {
  try {
    letterFor(options, effect, '')
    return false
  } catch (thrown) {
    return isKonorError(thrown, 'KONOR_SEAL_KEY_UNKNOWN')
  }
}

/** How an address may have been written down: as it is, in plain, or by any key that there is. */
function textsOf(seals: Seals, url: string): readonly string[] {
  try {
    const address = openAddress(seals, url)
    return [url, address, ...sealings(seals, address)]
  } catch (thrown) {
    // A lost key holds up its own address, and none beside it.
    if (isKonorError(thrown, 'KONOR_SEAL_KEY_UNKNOWN')) return [url]
    throw thrown
  }
}

function gone(message: string): KonorError {
  return new KonorError('KONOR_ANALYTICS_WEBHOOK_GONE', message)
}
