import { EventEmitter } from 'node:events'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import type { SocketServerOptions } from '../socket/socket-server.ts'
import { type ServedGroups, serveGroups } from '../socket/serve-groups.test.kit.ts'
import type { RunCommandOptions } from './run-command-options.ts'
import { runCommand } from './run-command.ts'

/** A `konor run` in this process, with signals that the test sends and a file that the command writes to. */
export interface Run extends ServedGroups {
  readonly folder: string
  readonly signals: EventEmitter & { terminalSendsInterrupt: boolean }
  /** Starts it with a shell script; `$OUT` is the file. */
  start(script: string, options?: Partial<RunCommandOptions>): Promise<number>
  /** The lines that the command wrote. */
  lines(): string[]
}

export async function prepared(
  t: ExecutionContext,
  options: Partial<SocketServerOptions> = {},
): Promise<Run> {
  const served = await serveGroups(t, options)
  const folder = await mkdtemp(join(tmpdir(), 'konor-run-'))
  t.teardown(() => rm(folder, { recursive: true, force: true }))
  const out = join(folder, 'out')
  const signals = Object.assign(new EventEmitter(), { terminalSendsInterrupt: false })
  // After a test that failed half-way nothing would end it.
  t.teardown(() => void signals.emit('SIGTERM'))
  const start: Run['start'] = (script, options) =>
    runCommand({
      group: 'g',
      command: ['sh', '-c', script],
      socket: served.path,
      settleMs: 20,
      clock: patientClock,
      environment: { ...process.env, OUT: out },
      signals,
      say: () => undefined,
      ...options,
    })
  return { ...served, folder, signals, start, lines: () => linesOf(out) }
}

/** Tells what it got, and stays. */
export const SERVICE = 'echo "$RATE_LIMIT" >> "$OUT"; exec sleep 600'

export function outcomes({ groups }: Run): string[] {
  return groups.acknowledgements('g').flatMap(({ activation, phase, outcome, reason }) => {
    return phase === 'applied' ? [[activation, outcome, reason].filter(Boolean).join(' ')] : []
  })
}

export function linesOf(path: string): string[] {
  try {
    return readFileSync(path, 'utf8').split('\n').slice(0, -1)
  } catch {
    // Nothing was written yet.
    return []
  }
}

export function until(condition: () => boolean): Promise<true> {
  return pollUntil('the command did it', condition)
}

/** However slow the machine is, the agent answers in time: what may take ten seconds may take a minute. */
export const patientClock: Clock = {
  ...nodeClock,
  startTimer: (delayMs, fire) => nodeClock.startTimer(delayMs === 10_000 ? 60_000 : delayMs, fire),
}

/** A time to settle that no other time limit has, for a `settlingClock`. */
export const SETTLE_MS = 7_071

/** However slow the machine is: a program has settled when it has said `lives()` lines, and not when it ends before. */
export function settlingClock(run: Run, lives: () => number, startTimer = patientClock.startTimer): Clock {
  return {
    ...patientClock,
    startTimer(delayMs, fire) {
      if (delayMs !== SETTLE_MS) return startTimer(delayMs, fire)
      let isCancelled = false
      void until(() => isCancelled || run.lines().length === lives()).then(() => isCancelled || fire())
      return () => (isCancelled = true)
    },
  }
}
