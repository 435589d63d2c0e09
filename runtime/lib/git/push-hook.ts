import { createHmac, timingSafeEqual } from 'node:crypto'
import { isMap } from '../../../actors/domain/is-map.ts'
import { tryParseJson } from '../text/try-parse-json.ts'
import { standardSigner } from '../webhook/delivery.ts'
import { ByteCollector } from '../collections/byte-collector.ts'

/** GitHub's maximum payload size. */
const BODY_BYTES_MAX = 25 * 1024 * 1024
/** A larger body is verified as a stream and not retained, so it counts as a push to any branch. */
const KEPT_BYTES_MAX = 1024 * 1024

export interface Delivery {
  readonly isSigned: boolean
  /** The pushed ref, or undefined if the body does not name one. */
  readonly ref: string | undefined
}

/**
 * Verifies a push webhook. Accepts GitHub, Gitea and Forgejo signatures, Standard Webhooks signatures (GitLab), and
 * the plain secret (older GitLab). Without a configured secret, no request counts as signed. Returns `undefined` if
 * the body is too large.
 */
export async function deliveryOf(
  headers: Readonly<Record<string, string | readonly string[] | undefined>>,
  body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  secret = '',
): Promise<Delivery | undefined> {
  const header = (name: string): string => String(headers[name] ?? '')
  const plain = createHmac('sha256', secret)
  const standard = standardSigner(secret, header('webhook-id'), header('webhook-timestamp'))
  const kept = new ByteCollector()
  let size = 0
  for await (const part of body) {
    size += part.length
    if (size > BODY_BYTES_MAX) return undefined
    for (const signer of [plain, standard]) signer.update(part)
    if (size <= KEPT_BYTES_MAX) kept.add(part)
  }
  const [hex, signature] = [plain.digest('hex'), `v1,${standard.digest('base64')}`]
  const hidden = (text: string): Buffer => createHmac('sha256', secret).update(text).digest()
  const isEqual = (given: string, wanted: string): boolean => timingSafeEqual(hidden(given), hidden(wanted))
  const isSigned =
    isEqual(header('x-hub-signature-256').replace(/^sha256=/, ''), hex) ||
    isEqual(header('x-gitea-signature'), hex) ||
    isEqual(header('x-gitlab-token'), secret) ||
    header('webhook-signature')
      .split(' ')
      .some(given => isEqual(given, signature))
  return { isSigned: secret !== '' && isSigned, ref: refIn(kept.bytes) }
}

function refIn(body: Buffer): string | undefined {
  const payload = tryParseJson(body.toString('utf8'))
  return isMap(payload) && typeof payload['ref'] === 'string' ? payload['ref'] : undefined
}
