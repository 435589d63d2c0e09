import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import { isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { type Delivery, deliveryOf } from '../lib/git/push-hook.ts'
import { type PassRequest, runPass } from './run-pass.ts'
import type { KontaSettings } from './settings.ts'

/** How much longer the wait becomes after each look that failed. */
const BACKOFF_MAX = 8
/** How soon it looks again after somebody else was at work: what rang is perhaps newer than what they looked at. */
const BUSY_PAUSE_MS = 500
/** How long a step may go on that is under way at the end. What is cut off then, the next pass brings to its end. */
export const LEAVE_MS = 10_000

export interface WatchOptions extends Omit<PassRequest, 'settings'> {
  /** Asked for each pass and each webhook, since a reload may bring others. */
  readonly settings: () => KontaSettings
  /** `HOST:PORT` for webhooks and metrics; left out: none. */
  readonly listen?: { readonly host: string; readonly port: number }
  readonly signal: AbortSignal
  /** Rung by any part that has something new; left out: webhooks alone ring. */
  readonly bell?: Bell
}

/** Looks again and again, and at once when something rings: a webhook, new values of a group, somebody who steers. */
export async function watchRepository(options: WatchOptions): Promise<void> {
  const { settings, signal, say, bell = new Bell() } = options
  const tally = { passes: 0, failures: 0, lastGoodMs: 0 }
  const server = options.listen && (await serve(options, bell, tally))
  signal.addEventListener('abort', () => bell.ring())
  let failures = 0
  let isBusy = false
  while (!signal.aborted) {
    try {
      const { failed, notRead } = await runPass({ ...options, settings: settings(), isPatient: true })
      if (notRead !== undefined) throw notRead
      tally.lastGoodMs = failed.length === 0 ? Date.now() : tally.lastGoodMs
      failures = 0
    } catch (thrown) {
      if (isKonorError(thrown, 'KONOR_APPS_BUSY')) {
        if (!isBusy) say(`${thrown.message}: waiting for it to finish`)
        isBusy = true
        await bell.wait(BUSY_PAUSE_MS)
        continue
      }
      // A full disk too is over some day, and until then there is nothing else that keeps the applications.
      failures++
      tally.failures++
      say(
        isKonorError(thrown)
          ? `${thrown.code}: ${thrown.message}`
          : `the run failed: ${(thrown as Error).message}`,
        'error',
      )
    }
    isBusy = false
    tally.passes++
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
  tally: { readonly passes: number; readonly failures: number; readonly lastGoodMs: number },
) {
  const server = createServer((request, response) => {
    if (request.method === 'GET' && request.url === '/metrics') return answer(response, 200, metrics(tally))
    if (request.method !== 'POST' || request.url !== '/hooks/git') return answer(response, 404, 'not found\n')
    const take = (delivery: Delivery | undefined): void => {
      if (delivery === undefined) return answer(response, 413, 'too large\n')
      const { isSigned, ref } = delivery
      if (!isSigned) return answer(response, 401, 'invalid signature\n')
      const isOurs =
        ref === undefined || settings().repositories.some(one => ref === `refs/heads/${one.branch}`)
      if (!isOurs) return answer(response, 200, 'nothing to do\n')
      bell.ring()
      return answer(response, 202, 'looking\n')
    }
    // A client that breaks off has nobody left to answer.
    deliveryOf(request.headers, request, settings().webhookSecret).then(take, () => response.destroy())
    return undefined
  })
  server.listen(listen?.port, listen?.host)
  await once(server, 'listening')
  if (settings().webhookSecret === undefined)
    say('webhooks are rejected because no secret is configured to verify them', 'warn')
  return server
}

function answer(response: ServerResponse, status: number, text: string): void {
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(text)
}

function metrics(tally: {
  readonly passes: number
  readonly failures: number
  readonly lastGoodMs: number
}): string {
  return [
    '# TYPE konta_passes_total counter',
    `konta_passes_total ${tally.passes}`,
    '# TYPE konta_failures_total counter',
    `konta_failures_total ${tally.failures}`,
    '# HELP konta_last_good_timestamp_seconds Unix time when all applications last matched the repository.',
    '# TYPE konta_last_good_timestamp_seconds gauge',
    `konta_last_good_timestamp_seconds ${tally.lastGoodMs / 1_000}`,
    '',
  ].join('\n')
}
