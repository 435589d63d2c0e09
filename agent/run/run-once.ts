import { constants } from 'node:os'
import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import { inheritedEnvironment } from './dev-variables.ts'
import { pause } from './pause.ts'
import { type ObservedReading, observeGroup } from './read-group.ts'
import { recoverFiles } from './recover-files.ts'
import { deliveryOf, printRunNote, type RunCommandOptions } from './run-command-options.ts'
import { processSignals } from './run-signals.ts'
import { exitCodeOf } from './running-command.ts'
import { SignalRelay } from './signal-relay.ts'
import { SupervisedCommand } from './supervised-command.ts'
import { withSecrets } from './with-secrets.ts'

const CONNECT_TIMEOUT_MS = 10_000
const POLL_MS = 250

/** Replaces the command by one with other values. It keeps running if the values cannot be passed to it. */
export type Restart = (snapshot: Snapshot) => Promise<void>

/**
 * `konor run --once` with a command: runs it once with the currently served values, and resolves with its exit code.
 * It reads as an observer, so no rollout waits for it. Throws the same errors as `runCommand`.
 */
export function runOnce(options: RunCommandOptions, onStarted?: (restart: Restart) => void): Promise<number> {
  return withSecrets(options, resolving => runWithServedValues(resolving, onStarted))
}

async function runWithServedValues(
  options: RunCommandOptions,
  onStarted?: (restart: Restart) => void,
): Promise<number> {
  const {
    clock = nodeClock,
    environment = process.env,
    print = printRunNote,
    signals = processSignals(),
  } = options
  const delivery = deliveryOf(options)
  const stopping = new AbortController()
  let finish: (code: number) => void = () => undefined
  const finished = new Promise<number>(resolve => (finish = resolve))
  let served: ObservedReading | undefined
  const command = new SupervisedCommand({
    ...delivery,
    group: options.group,
    socket: options.socket,
    command: options.command,
    environment: { ...inheritedEnvironment(environment, options.cleanEnvironment), ...options.ownVariables },
    hasOwnGroup: !signals.sharesTerminal,
    check: options.check,
    followsMitigation: () => served?.isMitigation === true,
    secrets: options.secrets,
    otherFiles: options.otherFiles,
    isDev: options.isDev,
    interpolation: options.interpolation,
    exactNames: options.exactNames,
    clock,
    onEnded: exit => finish(exitCodeOf(exit)),
    warn: print,
  })
  const relay = new SignalRelay({
    source: signals,
    commandLine: options.command,
    command,
    stopSignal: delivery.stopSignal,
    clock,
    onStop: signal => {
      stopping.abort()
      if (!command.running) finish(128 + constants.signals[signal])
    },
  })
  try {
    await recoverFiles(delivery.files, print)
    served = await firstRevision(options, clock, stopping.signal)
    const snapshot = served && (await resolved(served, options, clock, stopping.signal))
    if (snapshot !== undefined) await command.startOnce(snapshot)
    onStarted?.(next =>
      command.startOnce(next).catch((thrown: unknown) => {
        // 127 is a shell's code for a command that cannot start.
        if (!command.running) finish(127)
        throw thrown
      }),
    )
    const code = await finished
    command.stopStarting()
    // Wait until the command's remaining output has been forwarded.
    await command.describeExit()
    return code
  } finally {
    await relay.close()
  }
}

/** Waits for an unavailable store as long as for a first revision. Resolves with undefined if it is stopped first. */
async function resolved(
  snapshot: Snapshot,
  { secrets, startTimeoutMs = 60_000 }: RunCommandOptions,
  clock: Clock,
  stopping: AbortSignal,
): Promise<Snapshot | undefined> {
  if (secrets === undefined) return snapshot
  const waiting = new AbortController()
  let why = 'waiting for the secrets'
  const cancel = clock.startTimer(startTimeoutMs, () =>
    waiting.abort(
      new KonorError('KONOR_SECRET_UNAVAILABLE', `gave up after ${startTimeoutMs / 1_000} s of ${why}`),
    ),
  )
  try {
    return await secrets.resolve(snapshot, AbortSignal.any([stopping, waiting.signal]), text => (why = text))
  } catch (thrown) {
    if (stopping.aborted) return undefined
    throw thrown
  } finally {
    cancel()
  }
}

/** Waits for the agent and the group's first revision. Resolves with undefined if it is stopped first. */
async function firstRevision(
  { group, socket, startTimeoutMs = 60_000, print = printRunNote }: RunCommandOptions,
  clock: Clock,
  stopping: AbortSignal,
): Promise<ObservedReading | undefined> {
  const beganMs = clock.monotonicMs()
  for (let attempt = 1; !stopping.aborted; attempt++) {
    const waitedMs = clock.monotonicMs() - beganMs
    try {
      for await (const reading of observeGroup({ group, socket, clock, signal: stopping, once: true })) {
        if (reading.activation > 0) return reading
        break
      }
      if (waitedMs >= startTimeoutMs)
        throw new KonorError(
          'KONOR_RUN_NO_REVISION',
          `group ${group} had no revision after ${startTimeoutMs} ms`,
        )
    } catch (thrown) {
      const isTemporary =
        isKonorError(thrown) && thrown.spec.retryable && thrown.code.startsWith('KONOR_SOCKET')
      if (!isTemporary || waitedMs >= CONNECT_TIMEOUT_MS) throw thrown
    }
    if (attempt * POLL_MS === 1_000) print(`waiting for an agent that serves a revision of group ${group}`)
    await pause(clock, POLL_MS)
  }
  return undefined
}
