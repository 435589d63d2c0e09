import { EventEmitter } from 'node:events'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { temporaryStateHome } from '../../simulations/kit/state-home.test.kit.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import type { SocketServerOptions } from '../socket/socket-server.ts'
import { type ServedGroups, serveGroups } from '../socket/serve-groups.test.kit.ts'
import type { RunCommandOptions } from './run-command-options.ts'
import { runCommand } from './run-command.ts'
import type { SignalSource } from './run-signals.ts'

process.env['XDG_STATE_HOME'] = temporaryStateHome()

/** An in-process `konor run`. The test sends its signals and reads the file that the command writes. */
export interface Run extends ServedGroups {
  readonly folder: string
  readonly signals: EventEmitter & SignalSource
  /** Starts it with a shell script. `$OUT` is the path of the output file. */
  start(script: string, options?: Partial<RunCommandOptions>): Promise<number>
  /** Returns the lines that the command wrote. */
  lines(): string[]
}

export async function setupRun(
  t: ExecutionContext,
  options: Partial<SocketServerOptions> = {},
): Promise<Run> {
  const served = await serveGroups(t, options)
  const folder = await mkdtemp(join(tmpdir(), 'konor-run-'))
  t.teardown(() => rm(folder, { recursive: true, force: true }))
  const out = join(folder, 'out')
  const signals = Object.assign(new EventEmitter(), { sharesTerminal: false, isHungUp: () => false })
  // Stops the command if the test fails midway.
  t.teardown(() => void signals.emit('SIGTERM'))
  const start: Run['start'] = (script, options) =>
    runCommand({
      group: 'g',
      command: ['sh', '-c', script],
      socket: served.path,
      settleMs: 20,
      clock: lenientClock,
      environment: { ...process.env, OUT: out },
      signals,
      print: () => undefined,
      ...options,
    })
  return { ...served, folder, signals, start, lines: () => linesOf(out) }
}

/** A service that writes its value and keeps running. */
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

/** Extends the ten-second timeouts to a minute, so that the agent responds in time on a slow machine. */
export const lenientClock: Clock = {
  ...nodeClock,
  startTimer: (delayMs, fire) => nodeClock.startTimer(delayMs === 10_000 ? 60_000 : delayMs, fire),
}

/** A settle time that differs from all other timeouts, so that `settlingClock` can recognize it. */
export const SETTLE_MS = 7_071

/**
 * Makes settling independent of machine speed. A process has settled once it has written `lives()` lines, and not if
 * it exits before that.
 */
export function settlingClock(run: Run, lives: () => number, startTimer = lenientClock.startTimer): Clock {
  return {
    ...lenientClock,
    startTimer(delayMs, fire) {
      if (delayMs !== SETTLE_MS) return startTimer(delayMs, fire)
      let isCancelled = false
      void until(() => isCancelled || run.lines().length === lives()).then(() => isCancelled || fire())
      return () => (isCancelled = true)
    },
  }
}
