import type { Clock } from '../../runtime/lib/ports/clock.ts'

/** Waits for `durationMs`, or until `early` resolves. */
export async function pause(clock: Clock, durationMs: number, early?: Promise<unknown>): Promise<void> {
  let cancel = (): void => undefined
  const elapsed = new Promise<void>(resolve => (cancel = clock.startTimer(durationMs, resolve)))
  await (early === undefined ? elapsed : Promise.race([elapsed, early]))
  cancel()
}
