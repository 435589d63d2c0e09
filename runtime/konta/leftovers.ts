import process from 'node:process'
import { readdir, readFile } from 'node:fs/promises'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'

/** Environment variable that marks the child processes that change containers with their konta instance. */
export const PASS_MARK = 'KONTA_INSTANCE'
/** How long a leftover process may run before it is killed. Most finish in seconds. */
const KILL_AFTER_MS = 60_000
/**
 * Time limit after the kill. A process that is stuck in the kernel, for example on a missing disk, ignores even
 * SIGKILL.
 */
const KILL_WAIT_MS = 10_000
const POLL_MS = 200

/**
 * A killed konta leaves its `docker compose` running, which would conflict with this sync. Waits for it, and kills it
 * if it takes too long.
 */
export async function stopLeftovers(instance: string): Promise<void> {
  const untilMs = performance.now() + KILL_AFTER_MS
  for (let left = await leftovers(instance); left.length > 0; left = await leftovers(instance)) {
    if (performance.now() > untilMs) for (const pid of left) end(pid)
    if (performance.now() > untilMs + KILL_WAIT_MS)
      throw new KonorError(
        'KONOR_APPS_ENGINE',
        `docker compose from an earlier run has not exited (process ${left.join(', ')}): check what it is waiting for`,
      )
    await new Promise(resolve => setTimeout(resolve, POLL_MS))
  }
}

async function leftovers(instance: string): Promise<readonly number[]> {
  const mark = `${PASS_MARK}=${instance}`
  // Only Linux has this folder. Elsewhere, no process is found.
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
    // The process has already exited.
  }
}
