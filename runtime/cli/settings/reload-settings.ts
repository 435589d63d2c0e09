import { isDeepStrictEqual } from 'node:util'
import type { LevelledLogger } from '../../ports/node/pino-logger.ts'
import type { Reloads } from '../../ports/reloads.ts'
import type { SignalledReloads } from '../signalled-reloads.ts'
import { DEFAULT_FILE } from './read-config-file.ts'
import type { Settings } from './resolve-settings.ts'
import type { SettingSection } from './setting.ts'
import { SETTINGS } from './settings.ts'

interface Running {
  readonly section: SettingSection
  /** What `--config` says. */
  readonly file: string | undefined
  /** What the program was started with. */
  readonly settings: Settings
  readonly logger: LevelledLogger
  readonly reloads: SignalledReloads
}

/**
 * For a program that has started. A reload takes the log level from the settings as they are then, and names the other
 * ones that have changed.
 */
export function beginReloads(running: Running, reread: () => Promise<Settings>): void {
  const { section, file = DEFAULT_FILE, settings, logger, reloads } = running
  reloads.add(`the settings of ${file}`, async () => {
    const now = await reread()
    const level = now.text('log-level') ?? 'info'
    const isNew = level !== logger.level
    logger.level = level
    const waiting = SETTINGS.filter(setting => setting.section === section)
      .map(({ name }) => name)
      .filter(name => name !== 'log-level' && !isDeepStrictEqual(now.value(name), settings.value(name)))
    if (waiting.length > 0)
      logger.warn(
        { settings: waiting },
        `changed settings take effect at the next start: ${waiting.join(', ')}`,
      )
    return isNew
  })
  reloads.begin((line, level) => logger[level]({}, line))
}

/** A secret in a file: answers what the file held at the start, or at the last reload that found it good. */
export function reloadedSecret<Secret>(reloads: Reloads, what: string, read: () => Secret): () => Secret {
  let secret = read()
  reloads.add(what, () => {
    const before = secret
    secret = read()
    return !isDeepStrictEqual(secret, before)
  })
  return () => secret
}
