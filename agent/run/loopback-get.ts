import type { IncomingMessage } from 'node:http'
import type { LookupFunction } from 'node:net'

/** Resolves `localhost` without the resolver, which could name another machine. */
const lookup: LookupFunction = (_name, _options, done) =>
  process.nextTick(done, null, [
    { address: '127.0.0.1', family: 4 },
    { address: '::1', family: 6 },
  ])

/** The SDKs do not count requests from this user agent. */
const headers = { 'user-agent': 'konor' }

/** Follows no redirect and uses no proxy. A certificate is not verified, because it rarely names the loopback. */
export async function getLoopback(url: URL, signal: AbortSignal): Promise<IncomingMessage> {
  const { get } = url.protocol === 'https:' ? await import('node:https') : await import('node:http')
  const options = { signal, headers, agent: false, lookup, autoSelectFamily: true, rejectUnauthorized: false }
  return new Promise((resolve, reject) => get(url, options, resolve).on('error', reject))
}

/** A failure to connect to both addresses of `localhost` has a code, but no message. */
export function failureText({ code, message }: NodeJS.ErrnoException): string {
  return `failed: ${message || code}`
}
