import process from 'node:process'
import type { CliCommand } from '../cli-command.ts'

const PARENT_POLL_MS = 1_000

export function declareDemo(program: CliCommand): void {
  program
    .command('demo')
    .summary('run a demo cluster on this machine')
    .description(
      'Run a demo cluster on loopback with one central, three agents and six sample processes. The demo rolls out a good change and deploys a mock database. ' +
        'It rolls back a change that a process rejects, and a typo that fails requests. It then suggests three things to try, and runs until you press Ctrl-C. All data is temporary.',
    )
    .option('--once', 'exit after the scripted steps, with code 0 if they succeeded')
    .example('konor demo', 'Watch a rollout, then try commands from another terminal')
    .example('konor demo --once', 'Run the demo as a smoke test')
    .next('konor up starts a central with persistent data.')
    .run(async ({ io }, options: { readonly once?: boolean }) => {
      const { runDemo } = await import('../demo/run-demo.ts')
      await runDemo({ io, once: options.once === true, interrupted: waitForInterrupt() })
    })
}

/** Resolves on the first Ctrl-C, SIGTERM or terminal hangup. A second signal exits at once. */
function waitForInterrupt(): Promise<void> {
  return new Promise(resolve => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
      process.once(signal, () => {
        resolve()
        process.once(signal, () => process.exit(130))
      })
    }
    if (process.env['npm_lifecycle_event'] === 'start') onParentExit(resolve)
  })
}

/** A killed `npm start` does not signal its children. They only get a new parent. */
function onParentExit(callback: () => void): void {
  const starter = process.ppid
  const timer = setInterval(() => {
    if (process.ppid === starter) return
    clearInterval(timer)
    callback()
  }, PARENT_POLL_MS)
  timer.unref()
}
