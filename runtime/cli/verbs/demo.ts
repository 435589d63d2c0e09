import process from 'node:process'
import type { Command } from 'commander'
import { openSession } from '../session.ts'
import { teach } from '../verb.ts'

const PARENT_POLL_MS = 1_000

export function declareDemo(program: Command): void {
  const verb = program
    .command('demo')
    .summary('a whole small cluster on this machine')
    .description(
      'Starts a central, three agents and six sample processes on loopback, rolls a change and a bad one, orders ' +
        'a stand-in for a database, and goes on until Ctrl-C. All data is temporary.',
    )
    .option('--once', 'end after the story: exit 0 when it went as it should')
    .action(async (options: { readonly once?: boolean }, command: Command) => {
      const { io } = await openSession(command)
      const { runDemo } = await import('../demo/run-demo.ts')
      await runDemo({ io, once: options.once === true, interrupted: interruption() })
    })
  teach(verb, {
    examples: [
      ['konor demo', 'look at a rollout, then play with it from another terminal'],
      ['konor demo --once', 'the same as a check, without waiting'],
    ],
    next: 'konor up, with a data directory that stays.',
  })
}

/** Resolves at the first Ctrl-C or SIGTERM, or when the terminal closes; a second one ends the process at once. */
function interruption(): Promise<void> {
  return new Promise(resolve => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
      process.once(signal, () => {
        resolve()
        process.once(signal, () => process.exit(130))
      })
    }
    if (process.env['npm_lifecycle_event'] === 'start') onceAdopted(resolve)
  })
}

/** `npm start` that is killed tells nobody: its programs only get another parent. */
function onceAdopted(told: () => void): void {
  const starter = process.ppid
  const timer = setInterval(() => {
    if (process.ppid === starter) return
    clearInterval(timer)
    told()
  }, PARENT_POLL_MS)
  timer.unref()
}
