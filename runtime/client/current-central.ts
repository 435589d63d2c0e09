// A slow request does not show whether its central is busy, paused or cut off. The liveness route does.

import type { CancelTimer, Clock } from '../lib/ports/clock.ts'
import type { KnownCentrals } from './known-centrals.ts'

export const STALE_HEADER = 'konor-stale'
/** A request without a response for this long makes the client probe its central. Each probe may take as long. */
export const PROBE_MS = 2_000

interface ProbeContext {
  readonly centrals: KnownCentrals
  readonly options: { readonly clock: Clock; readonly trace: (line: string) => void }
}

/** Switches to another central that responds and is not stale. Returns false if there is none. */
export async function switchToCurrent(probing: ProbeContext, from: string): Promise<boolean> {
  const { centrals, options } = probing
  const done = new AbortController()
  const probes = centrals.urls
    .filter(url => url !== from)
    .map(async url =>
      (await isCurrent(options.clock, url, done.signal)) ? url : Promise.reject(new Error(url)),
    )
  const found = await Promise.any(probes).catch(() => undefined)
  done.abort()
  if (found === undefined) return false
  options.trace(`  ${from} is silent or cut off: switching to ${found}`)
  centrals.use(found)
  return true
}

/** Probes a central while a request waits, and calls `onSwitched` after switching away from it. */
export function watchCentral(probing: ProbeContext, url: string, onSwitched: () => void): () => void {
  const { clock } = probing.options
  const done = new AbortController()
  const probe = async (): Promise<void> => {
    const hasSwitched =
      !(await isCurrent(clock, url, done.signal)) &&
      !done.signal.aborted &&
      (await switchToCurrent(probing, url))
    if (done.signal.aborted) return
    if (hasSwitched) onSwitched()
    else cancel = clock.startTimer(PROBE_MS, () => void probe())
  }
  let cancel: CancelTimer = clock.startTimer(PROBE_MS, () => void probe())
  return () => {
    cancel()
    done.abort()
  }
}

/** Sends no credential. */
async function isCurrent(clock: Clock, url: string, done: AbortSignal): Promise<boolean> {
  const late = new AbortController()
  const cancel = clock.startTimer(PROBE_MS, () => late.abort())
  try {
    const response = await fetch(`${url}/health`, {
      redirect: 'manual',
      signal: AbortSignal.any([done, late.signal]),
    })
    await response.body?.cancel()
    return response.ok && !response.headers.has(STALE_HEADER)
  } catch {
    return false
  } finally {
    cancel()
  }
}
