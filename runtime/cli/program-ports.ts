import process from 'node:process'
import { countRepeats } from '../ports/counting-logger.ts'
import { createEnvFaults } from '../ports/node/env-faults.ts'
import { nodeClock } from '../ports/node/node-clock.ts'
import { nodeRandom } from '../ports/node/node-random.ts'
import type { Settings } from './settings/resolve-settings.ts'

/** How often the log is asked for counts that are due. */
const COUNTS_EVERY_MS = 5_000

/** The ports that a long-running program gets from this process; its log goes to standard error. */
export async function programPorts(name: string, settings: Settings) {
  const { createPinoLogger } = await import('../ports/node/pino-logger.ts')
  const level = (settings.text('log-level') ?? 'info') as Parameters<typeof createPinoLogger>[0]['level']
  // Reloads set the level of `rootLogger`, and answer every signal there, however often it comes.
  const rootLogger = createPinoLogger({ level, pretty: process.stderr.isTTY === true, name })
  const logger = countRepeats(rootLogger, nodeClock)
  setInterval(logger.tellDue, COUNTS_EVERY_MS).unref()
  process.once('exit', logger.tellAll)
  return { logger, rootLogger, clock: nodeClock, random: nodeRandom, faults: createEnvFaults(process.env) }
}
