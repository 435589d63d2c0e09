import { constants } from 'node:os'
import process from 'node:process'
import type { Logger } from '../lib/ports/logger.ts'
import { countRepeats } from '../lib/ports/counting-logger.ts'
import { createEnvFaults } from '../lib/ports/node/env-faults.ts'
import { nodeClock } from '../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../lib/ports/node/node-random.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { DhtOptions } from '../network/links/swarm/load-hyperswarm.ts'
import type { Settings } from './settings/resolve-settings.ts'

const SIGNALS = ['SIGTERM', 'SIGINT'] as const

interface Program {
  readonly logger: Logger
  /** Drains and leaves in good order. */
  readonly close: () => Promise<void>
  /** Resolves when the program is over by itself, with the reason when that is an error. */
  readonly ended: Promise<unknown>
}

/**
 * Runs until it is told to end: the first SIGTERM or SIGINT drains and leaves, with exit code 0; a second one stops at
 * once. A program that ends by itself throws its reason.
 */
export async function runUntilSignalled({ logger, close, ended }: Program): Promise<void> {
  const signalled = new Promise<'signalled'>(resolve => {
    let told = false
    for (const signal of SIGNALS)
      process.on(signal, () => {
        if (told) process.exit(128 + constants.signals[signal])
        told = true
        logger.info({ signal }, 'shutting down; send the signal again to exit immediately')
        resolve('signalled')
      })
  })
  const reason = await Promise.race([signalled, ended])
  await close()
  if (reason !== 'signalled' && reason !== undefined) throw reason
  process.exit(0)
}

/** How often the log is asked for counts that are due. */
const COUNTS_EVERY_MS = 5_000

/** The ports that a long-running program gets from this process; its log goes to standard error. */
export async function programPorts(name: string, settings: Settings) {
  const { createPinoLogger } = await import('../lib/ports/node/pino-logger.ts')
  const level = (settings.text('log-level') ?? 'info') as Parameters<typeof createPinoLogger>[0]['level']
  // Reloads set the level of `rootLogger`, and answer every signal there, however often it comes.
  const rootLogger = createPinoLogger({ level, pretty: process.stderr.isTTY === true, name })
  const logger = countRepeats(rootLogger, nodeClock)
  setInterval(logger.tellDue, COUNTS_EVERY_MS).unref()
  process.once('exit', logger.tellAll)
  return { logger, rootLogger, clock: nodeClock, random: nodeRandom, faults: createEnvFaults(process.env) }
}

/** How this program takes part in hyperswarm; undefined: it does not. */
export function swarmSettings(settings: Settings): DhtOptions | undefined {
  const bootstrap = settings.list('swarm-bootstrap')
  for (const node of bootstrap)
    if (!/^[^\s:/[\]]+:\d{1,5}$/.test(node)) {
      const got = JSON.stringify(node)
      throw new KonorError('KONOR_CLI_USAGE', `--swarm-bootstrap: expected HOST:PORT, with IPv4, got ${got}`)
    }
  if (settings.isOn('swarm')) return { bootstrap }
  if (bootstrap.length === 0) return undefined
  throw new KonorError('KONOR_CLI_USAGE', '--swarm-bootstrap requires --swarm')
}
