import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import { type Delivery, deliveryOf } from '../lib/git/push-hook.ts'
import { type PassRequest, runPass } from './run-pass.ts'
import type { KontaSettings } from './settings.ts'
import { droppedLines } from '../lib/ports/node/daemon-output.ts'

/** Maximum factor by which consecutive failures lengthen the interval. */
const BACKOFF_MAX = 8
/** Retry delay while another process holds the lock. The trigger may be newer than what that process fetched. */
const BUSY_PAUSE_MS = 500
/** How long the current step may continue at shutdown. The next sync finishes any interrupted work. */
export const LEAVE_MS = 10_000

export interface WatchOptions extends Omit<PassRequest, 'settings'> {
  /** Called for each sync and each webhook, because a reload may change the settings. */
  readonly settings: () => KontaSettings
  /** The address for webhooks and metrics. If omitted, there is no server. */
  readonly listen?: { readonly host: string; readonly port: number }
  readonly signal: AbortSignal
  /** Lets other components trigger a sync. If omitted, only webhooks do. */
  readonly trigger?: SyncTrigger
}

/** Syncs periodically, and immediately on a trigger: a webhook, new group values or a control request. */
export async function watchRepository(options: WatchOptions): Promise<void> {
  const { settings, signal, log, trigger = new SyncTrigger() } = options
  const tally = { passes: 0, failures: 0, lastGoodMs: 0 }
  const server = options.listen && (await serve(options, trigger, tally))
  signal.addEventListener('abort', () => trigger.fire())
  let failures = 0
  let isBusy = false
  while (!signal.aborted) {
    try {
      const { failed, notRead } = await runPass({ ...options, settings: settings(), willRetry: true })
      if (notRead !== undefined) throw notRead
      tally.lastGoodMs = failed.length === 0 ? Date.now() : tally.lastGoodMs
      failures = 0
    } catch (thrown) {
      if (isKonorError(thrown, 'KONOR_APPS_BUSY')) {
        if (!isBusy) log(`${thrown.message}: waiting for it to finish`)
        isBusy = true
        await trigger.wait(BUSY_PAUSE_MS)
        continue
      }
      // Keep running after any error. Even a full disk is temporary, and nothing else manages the applications.
      failures++
      tally.failures++
      log(
        isKonorError(thrown)
          ? `${thrown.code}: ${thrown.message}`
          : `the run failed: ${(thrown as Error).message}`,
        'error',
      )
    }
    isBusy = false
    tally.passes++
    // Jitter, so that many servers with one repository do not poll at the same time.
    const waitMs = settings().intervalMs * Math.min(failures + 1, BACKOFF_MAX) * (0.9 + Math.random() * 0.2)
    await trigger.wait(waitMs)
  }
  server?.close().closeAllConnections()
}

/** A trigger that fires during a sync is not lost. The next wait returns immediately. */
export class SyncTrigger {
  #isFired = false
  #wake: () => void = () => undefined

  fire(): void {
    this.#isFired = true
    this.#wake()
  }

  async wait(ms: number): Promise<void> {
    if (!this.#isFired)
      await new Promise<void>(resolve => {
        const timer = setTimeout(resolve, ms)
        this.#wake = () => {
          clearTimeout(timer)
          resolve()
        }
      })
    this.#isFired = false
  }
}

async function serve(
  { listen, settings, log }: WatchOptions,
  trigger: SyncTrigger,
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
      trigger.fire()
      return answer(response, 202, 'looking\n')
    }
    // The client disconnected, so no response is possible.
    deliveryOf(request.headers, request, settings().webhookSecret).then(take, () => response.destroy())
    return undefined
  })
  server.listen(listen?.port, listen?.host)
  await once(server, 'listening')
  if (settings().webhookSecret === undefined)
    log('webhooks are rejected because no secret is configured to verify them', 'warn')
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
    '# TYPE konta_log_lines_dropped_total counter',
    `konta_log_lines_dropped_total ${droppedLines()}`,
    '# HELP konta_last_good_timestamp_seconds Unix time when all applications last matched the repository.',
    '# TYPE konta_last_good_timestamp_seconds gauge',
    `konta_last_good_timestamp_seconds ${tally.lastGoodMs / 1_000}`,
    '',
  ].join('\n')
}
