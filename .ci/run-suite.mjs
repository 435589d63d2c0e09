// Runs CI's queue until its deadline, and repeats a failure that a busy machine may have caused.
import { runQueue } from './run-queue.mjs'

/**
 * @typedef {import('./run-queue.mjs').Run & { isGate?: boolean, isRepeatable?: boolean }} Check
 * @typedef {'passed' | 'flaky' | 'failed' | 'skipped'} Outcome
 */

const REPEATS = 2
/** More failures than this point to a fault, and not to bad luck. */
const FLAKY_MAX = 2

/**
 * The gate ignores the deadline. A repeatable run that failed is *flaky* if it then passes twice on its own.
 * One that hung is not repeated, because no time is left for that.
 *
 * @param {readonly Check[]} checks
 * @param {number} deadlineMs On the clock of `performance.now`.
 * @param {(name: string, outcome: Outcome, output: string, failure?: string) => void} report A flaky run is first
 *   reported as failed. Its second report has the output of its last repetition, and that of its failure.
 */
export async function runSuite(checks, deadlineMs, report) {
  const failures = []
  const toRepeat = () => (failures.length > FLAKY_MAX ? [] : failures)
  // The repetitions follow the queue, so their time comes off the deadline.
  const reservedMs = () => toRepeat().reduce((sum, { seconds }) => sum + REPEATS * seconds * 1_000, 0)
  const unreached = await runQueue(
    checks,
    (check, result) => {
      const hasPassed = isComplete(result)
      report(check.name, hasPassed ? 'passed' : 'failed', result.output)
      if (!hasPassed && check.isRepeatable && !result.hasHung) failures.push({ check, ...result })
    },
    { mayStart: ({ isGate = false }) => isGate || performance.now() + reservedMs() < deadlineMs },
  )
  for (const { name } of unreached) report(name, 'skipped', '')
  for (const { check, output: failure } of toRepeat()) {
    const results = []
    const repetitions = Array.from({ length: REPEATS }, (_none, index) => ({
      ...check,
      name: `${check.name} (repetition ${index + 1})`,
      isAlone: true,
    }))
    const mayStart = () => results.every(isComplete)
    await runQueue(repetitions, (_check, result) => results.push(result), { mayStart })
    if (results.every(isComplete)) report(check.name, 'flaky', results.at(-1).output, failure)
  }
}

/** CI can install every required program, so a skipped test there is a failure. */
function isComplete({ hasPassed, output }) {
  return hasPassed && !(process.env.CI === 'true' && /^\s*\d+ tests? (skipped|todo)\b/m.test(output))
}
