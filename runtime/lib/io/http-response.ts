import { ByteCollector } from '../collections/byte-collector.ts'

/** Upper bound for a server's `Retry-After`. */
const RETRY_AFTER_MS_MAX = 3_600_000

/** Reads a response body. Returns `undefined` if it exceeds `bytesMax`. */
export async function readBodyText({ body }: Response, bytesMax: number): Promise<string | undefined> {
  const collected = new ByteCollector()
  let sizeBytes = 0
  for await (const part of body ?? []) {
    sizeBytes += part.length
    // Leaving the loop cancels the stream.
    if (sizeBytes > bytesMax) return undefined
    collected.add(part)
  }
  return collected.bytes.toString('utf8')
}

/** Parses a `Retry-After` header, which holds seconds or a date, into a delay. */
export function retryAfterMsOf(header: string | null | undefined, wallMs: number): number | undefined {
  if (header === undefined || header === null) return undefined
  const requestedMs = /^\d{1,9}$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - wallMs
  return requestedMs > 0 ? Math.min(requestedMs, RETRY_AFTER_MS_MAX) : undefined
}
