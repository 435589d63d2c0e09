/** Number of events between turns of Node's event loop, which let signals and output through during a long run. */
const EVENTS_PER_LOOP_TURN = 4_096

/**
 * Resolves when all promise chains of the simulated programs have finished. Node runs the `nextTick` queue only when
 * the microtask queue is empty, and alternates between them without entering the event loop. So this waits for chains
 * of any depth, at a fraction of the cost of `setImmediate`.
 */
function drainMicrotasks(): Promise<void> {
  return new Promise(resolve => process.nextTick(resolve))
}

/** Returns a `drainMicrotasks` variant that periodically yields to the event loop. */
export function createDrain(): () => Promise<void> {
  let count = 0
  return () => {
    if (++count % EVENTS_PER_LOOP_TURN !== 0) return drainMicrotasks()
    return new Promise(resolve => setImmediate(resolve))
  }
}
