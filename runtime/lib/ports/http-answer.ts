import { ByteCollector } from './byte-collector.ts'

/** The longest wait that a server can ask for. */
const RETRY_AFTER_MS_MAX = 3_600_000

/** The body of a response. Undefined when it is longer than `bytesMax`. */
export async function textOf({ body }: Response, bytesMax: number): Promise<string | undefined> {
  const collected = new ByteCollector()
  let sizeBytes = 0
  for await (const part of body ?? []) {
    sizeBytes += part.length
    // Leaving the loop cancels the rest.
    if (sizeBytes > bytesMax) return undefined
    collected.add(part)
  }
  return collected.bytes.toString('utf8')
}

/** The wait that a `Retry-After` header asks for. The header holds seconds or a date. */
export function retryAfterMsOf(header: string | null | undefined, wallMs: number): number | undefined {
  if (header === undefined || header === null) return undefined
  const askedMs = /^\d{1,9}$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - wallMs
  return askedMs > 0 ? Math.min(askedMs, RETRY_AFTER_MS_MAX) : undefined
}
