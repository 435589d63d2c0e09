import process from 'node:process'
import type { Command } from 'commander'
import { openSession } from '../session.ts'
import { teach } from '../verb.ts'

const PARENT_POLL_MS = 1_000

export function declareDemo(program: Command): void {
  const verb = program
    .command('demo')
    .summary('run a demo cluster on this machine')
    .description(
      'Run a demo cluster on loopback with one central, three agents and six sample processes. The demo rolls out a good change, rolls back a bad one, ' +
        'and deploys a mock database. It then runs until you press Ctrl-C. All data is temporary.',
    )
    .option('--once', 'exit after the scripted steps, with code 0 if they succeeded')
    .action(async (options: { readonly once?: boolean }, command: Command) => {
      const { io } = await openSession(command)
      const { runDemo } = await import('../demo/run-demo.ts')
      await runDemo({ io, once: options.once === true, interrupted: interruption() })
    })
  teach(verb, {
    examples: [
      ['konor demo', 'Watch a rollout, then try commands from another terminal'],
      ['konor demo --once', 'Run the demo as a smoke test'],
    ],
    next: 'konor up starts a central with persistent data.',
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
