import { constants } from 'node:os'
import process from 'node:process'
import type { Logger } from '../lib/ports/logger.ts'
import { countRepeats } from '../lib/ports/counting-logger.ts'
import { GAP_MESSAGE, protectOutput } from '../lib/ports/node/daemon-output.ts'
import { createEnvFaults } from '../lib/ports/node/env-faults.ts'
import { nodeClock } from '../lib/ports/node/node-clock.ts'
import type { LogLevel } from '../lib/ports/node/pino-logger.ts'
import { nodeRandom } from '../lib/ports/node/node-random.ts'
import type { DhtOptions } from '../network/links/swarm/load-hyperswarm.ts'
import type { Settings } from './settings/resolve-settings.ts'
import { invalidValue, usageError } from './arguments.ts'

const SIGNALS = ['SIGTERM', 'SIGINT'] as const

interface Program {
  readonly logger: Logger
  /** Drains and shuts down gracefully. */
  readonly close: () => Promise<void>
  /** Resolves when the program stops on its own, with the error if there is one. */
  readonly ended: Promise<unknown>
}

/**
 * Runs until a signal arrives. The first SIGTERM or SIGINT shuts down gracefully with exit code 0, and a second one
 * exits immediately. If the program stops on its own, throws its error.
 */
export async function runUntilSignalled({ logger, close, ended }: Program): Promise<void> {
  const signalled = new Promise<'signalled'>(resolve => {
    let isStopping = false
    for (const signal of SIGNALS)
      process.on(signal, () => {
        if (isStopping) process.exit(128 + constants.signals[signal])
        isStopping = true
        logger.info({ signal }, 'shutting down; send the signal again to exit immediately')
        resolve('signalled')
      })
  })
  const reason = await Promise.race([signalled, ended])
  await close()
  if (reason !== 'signalled' && reason !== undefined) throw reason
  process.exit(0)
}

/** Interval for flushing the counts of repeated log lines. */
const COUNTS_EVERY_MS = 5_000

/** Creates the ports of a long-running program. Logs go to standard error. */
export async function programPorts(name: string, settings: Settings, defaultLevel: LogLevel = 'info') {
  const { createPinoLogger } = await import('../lib/ports/node/pino-logger.ts')
  const level =
    settings.origin('log-level') === 'fallback'
      ? defaultLevel
      : ((settings.text('log-level') ?? defaultLevel) as LogLevel)
  const pretty = process.stderr.isTTY === true
  let gapLine = ''
  const destination = { write: (line: string): void => void (gapLine = line) }
  const gapLogger = createPinoLogger({ level: 'warn', pretty, name, destination })
  protectOutput({
    describeGap(lines) {
      gapLogger.warn({ lines }, GAP_MESSAGE)
      return gapLine
    },
  })
  // Reloads set the level of `rootLogger` and log to it directly, so that every signal gets a line.
  const rootLogger = createPinoLogger({ level, pretty, name })
  const logger = countRepeats(rootLogger, nodeClock)
  setInterval(logger.flushDue, COUNTS_EVERY_MS).unref()
  process.once('exit', logger.flushAll)
  return { logger, rootLogger, clock: nodeClock, random: nodeRandom, faults: createEnvFaults(process.env) }
}

/** Returns the Hyperswarm options, or undefined if Hyperswarm is disabled. */
export function swarmSettings(settings: Settings): DhtOptions | undefined {
  const bootstrap = settings.list('swarm-bootstrap')
  for (const node of bootstrap)
    if (!/^[^\s:/[\]]+:\d{1,5}$/.test(node))
      throw invalidValue('--swarm-bootstrap', 'HOST:PORT, with IPv4', node)
  if (settings.isOn('swarm')) return { bootstrap }
  if (bootstrap.length === 0) return undefined
  throw usageError('--swarm-bootstrap requires --swarm')
}
