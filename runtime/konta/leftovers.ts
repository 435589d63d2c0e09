import process from 'node:process'
import { readdir, readFile } from 'node:fs/promises'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'

/** Names in the environment of what changes containers whose pass it is. */
export const PASS_MARK = 'KONTA_INSTANCE'
/** How long what was begun may go on before it is ended: mostly it is done in seconds. */
const PATIENCE_MS = 60_000
/** One that hangs in the kernel, as on a disk that is away, does not even hear the signal that ends all others. */
const LAST_PATIENCE_MS = 10_000
const POLL_MS = 200

/**
 * A konta that was killed leaves the `docker compose` behind that it had begun. It would work against this pass, so it
 * is waited for, and ended when it takes too long.
 */
export async function endLeftovers(instance: string): Promise<void> {
  const untilMs = performance.now() + PATIENCE_MS
  for (let left = await leftovers(instance); left.length > 0; left = await leftovers(instance)) {
    if (performance.now() > untilMs) for (const pid of left) end(pid)
    if (performance.now() > untilMs + LAST_PATIENCE_MS)
      throw new KonorError(
        'KONOR_APPS_ENGINE',
        `docker compose from an earlier run has not exited (process ${left.join(', ')}): check what it is waiting for`,
      )
    await new Promise(resolve => setTimeout(resolve, POLL_MS))
  }
}

async function leftovers(instance: string): Promise<readonly number[]> {
  const mark = `${PASS_MARK}=${instance}`
  // Elsewhere than on Linux there is no such folder, and nobody is found.
  const names = await readdir('/proc').catch(() => [])
  const found = await Promise.all(
    names
      .filter(name => /^\d+$/.test(name) && Number(name) !== process.pid)
      .map(async name => {
        const environment = await readFile(`/proc/${name}/environ`, 'latin1').catch(() => '')
        return environment.split('\0').includes(mark) ? [Number(name)] : []
      }),
  )
  return found.flat()
}

function end(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // It ended by itself.
  }
}
