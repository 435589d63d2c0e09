import { createHmac, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { type PassRequest, runPass } from './run-pass.ts'
import type { KontaSettings } from './settings.ts'

const BODY_BYTES_MAX = 1024 * 1024
/** How much longer the wait becomes after each look that failed. */
const BACKOFF_MAX = 8
/** How soon it looks again after somebody else was at work: what rang is perhaps newer than what they looked at. */
const BUSY_PAUSE_MS = 500
const DELIVERIES_KEPT_MAX = 1_000
/** How long a step may go on that is under way at the end. What is cut off then, the next pass brings to its end. */
export const LEAVE_MS = 10_000

export interface WatchOptions extends Omit<PassRequest, 'settings'> {
  /** Asked for each pass and each webhook, since a reload may bring others. */
  readonly settings: () => KontaSettings
  /** `HOST:PORT` for webhooks and metrics; left out: none. */
  readonly listen?: { readonly host: string; readonly port: number }
  readonly signal: AbortSignal
  /** Rung by whoever has something new; left out: webhooks alone ring. */
  readonly bell?: Bell
}

/** Looks again and again, and at once when something rings: a webhook, new values of a group, somebody who steers. */
export async function watchRepository(options: WatchOptions): Promise<void> {
  const { settings, signal, say, bell = new Bell() } = options
  const told = { passes: 0, failures: 0, lastGoodMs: 0 }
  const server = options.listen && (await serve(options, bell, told))
  signal.addEventListener('abort', () => bell.ring())
  let failures = 0
  let isBusy = false
  while (!signal.aborted) {
    try {
      const { failed, notRead } = await runPass({ ...options, settings: settings(), isPatient: true })
      if (notRead !== undefined) throw notRead
      told.lastGoodMs = failed.length === 0 ? Date.now() : told.lastGoodMs
      failures = 0
    } catch (thrown) {
      if (isKonorError(thrown, 'KONOR_APPS_BUSY')) {
        if (!isBusy) say(`${thrown.message}: looking again when it has ended`)
        isBusy = true
        await bell.wait(BUSY_PAUSE_MS)
        continue
      }
      // A full disk too is over some day, and until then there is nobody else who keeps the applications.
      failures++
      told.failures++
      say(
        isKonorError(thrown)
          ? `${thrown.code}: ${thrown.message}`
          : `the pass failed: ${(thrown as Error).message}`,
        'error',
      )
    }
    isBusy = false
    told.passes++
    // A little of chance: many servers with one repository do not ask in the same second.
    const waitMs = settings().intervalMs * Math.min(failures + 1, BACKOFF_MAX) * (0.9 + Math.random() * 0.2)
    await bell.wait(waitMs)
  }
  server?.close()
}

/** A ring while somebody works is not lost: the next wait ends at once. */
export class Bell {
  #isRung = false
  #wake: () => void = () => undefined

  ring(): void {
    this.#isRung = true
    this.#wake()
  }

  async wait(ms: number): Promise<void> {
    if (!this.#isRung)
      await new Promise<void>(resolve => {
        const timer = setTimeout(resolve, ms)
        this.#wake = () => {
          clearTimeout(timer)
          resolve()
        }
      })
    this.#isRung = false
  }
}

async function serve(
  { listen, settings, say }: WatchOptions,
  bell: Bell,
  told: { readonly passes: number; readonly failures: number; readonly lastGoodMs: number },
) {
  const seen = new Set<string>()
  const server = createServer((request, response) => {
    if (request.method === 'GET' && request.url === '/metrics') return answer(response, 200, metrics(told))
    if (request.method !== 'POST' || request.url !== '/hooks/git') return answer(response, 404, 'not found\n')
    const take = (body: Buffer | undefined): void => {
      if (body === undefined) return answer(response, 413, 'too large\n')
      if (!isSigned(request, body, settings().webhookSecret))
        return answer(response, 401, 'the signature is not right\n')
      const delivery = String(
        request.headers['x-github-delivery'] ?? request.headers['x-gitea-delivery'] ?? '',
      )
      const ref = refIn(body)
      const isOurs =
        ref === undefined || settings().repositories.some(one => ref === `refs/heads/${one.branch}`)
      if (!isOurs || seen.has(delivery)) return answer(response, 200, 'nothing to do\n')
      if (delivery !== '') seen.add(delivery)
      for (const oldest of seen) if (seen.size > DELIVERIES_KEPT_MAX) seen.delete(oldest)
      bell.ring()
      return answer(response, 202, 'looking\n')
    }
    // A client that breaks off has nobody left to answer.
    bodyOf(request).then(take, () => response.destroy())
    return undefined
  })
  server.listen(listen?.port, listen?.host)
  await once(server, 'listening')
  if (settings().webhookSecret === undefined)
    say('webhooks are refused: there is no secret to check them with', 'warn')
  return server
}

function answer(response: ServerResponse, status: number, text: string): void {
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(text)
}

async function bodyOf(request: IncomingMessage): Promise<Buffer | undefined> {
  const parts: Buffer[] = []
  let size = 0
  for await (const part of request as AsyncIterable<Buffer>) {
    size += part.length
    if (size > BODY_BYTES_MAX) return undefined
    parts.push(part)
  }
  return Buffer.concat(parts)
}

/** As GitHub, Gitea and Forgejo sign, or GitLab shows the secret. Without a secret of ours nobody is believed. */
function isSigned({ headers }: IncomingMessage, body: Buffer, secret: string | undefined): boolean {
  if (secret === undefined || secret === '') return false
  const digest = createHmac('sha256', secret).update(body).digest('hex')
  const given = headers['x-hub-signature-256'] ?? headers['x-gitea-signature']
  const isEqual = (a: string, b: string): boolean => {
    const [one, other] = [a, b].map(text => createHmac('sha256', secret).update(text).digest())
    return one !== undefined && other !== undefined && timingSafeEqual(one, other)
  }
  if (typeof given === 'string') return isEqual(given.replace(/^sha256=/, ''), digest)
  const token = headers['x-gitlab-token']
  return typeof token === 'string' && isEqual(token, secret)
}

function refIn(body: Buffer): string | undefined {
  try {
    const { ref } = JSON.parse(body.toString('utf8')) as { readonly ref?: unknown }
    return typeof ref === 'string' ? ref : undefined
  } catch {
    return undefined
  }
}

function metrics(told: {
  readonly passes: number
  readonly failures: number
  readonly lastGoodMs: number
}): string {
  return [
    '# TYPE konta_passes_total counter',
    `konta_passes_total ${told.passes}`,
    '# TYPE konta_failures_total counter',
    `konta_failures_total ${told.failures}`,
    '# HELP konta_last_good_timestamp_seconds When everything was last as the repository says.',
    '# TYPE konta_last_good_timestamp_seconds gauge',
    `konta_last_good_timestamp_seconds ${told.lastGoodMs / 1_000}`,
    '',
  ].join('\n')
}
