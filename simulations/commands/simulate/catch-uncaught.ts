import process from 'node:process'
import { setImmediate as turn } from 'node:timers/promises'
import { simulate, type SimulationResult } from '../../run/simulate.ts'

/** Number of stack lines to report, including the message. */
const STACK_LINES_MAX = 4

/**
 * Like `simulate`, but reports uncaught exceptions and unhandled rejections as violations. Otherwise they would
 * terminate the process without naming the seed.
 */
export const simulateCatchingErrors: typeof simulate = async (...args): Promise<SimulationResult> => {
  const uncaught: unknown[] = []
  const catchOne = (error: unknown): void => void uncaught.push(error)
  process.on('unhandledRejection', catchOne)
  process.on('uncaughtException', catchOne)
  try {
    const result = await simulate(...args)
    // Node emits unhandled rejections after the microtask queue drains.
    await turn()
    const messages = new Set(uncaught.map(formatError))
    const violations = [...messages].map(text => ({ promise: 0, what: `uncaught ${text}` }))
    return violations.length === 0 ? result : { ...result, violations: [...violations, ...result.violations] }
  } finally {
    process.off('unhandledRejection', catchOne)
    process.off('uncaughtException', catchOne)
  }
}

/** Returns the error's message and the top of its stack. */
function formatError(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  return (error.stack ?? error.message).split('\n').slice(0, STACK_LINES_MAX).join('\n')
}
