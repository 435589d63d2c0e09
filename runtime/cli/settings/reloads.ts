import { isDeepStrictEqual } from 'node:util'
import process from 'node:process'
import { isatty } from 'node:tty'
import type { LevelledLogger } from '../../lib/ports/node/pino-logger.ts'
import type { Reloads } from '../../lib/ports/reloads.ts'
import { DEFAULT_FILE, type Settings } from './resolve-settings.ts'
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
  reloads.add(`the settings in ${file}`, async () => {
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

const STANDARD_ERROR = 2

/** Takes a line of the log. */
type Tell = (line: string, level: 'info' | 'error') => void

interface Part {
  readonly what: string
  readonly reread: () => boolean | Promise<boolean>
}

/**
 * Reloads at each SIGHUP. It is made first thing, so that a signal during the start ends nothing either: that one is
 * answered by `begin`.
 */
export class SignalledReloads implements Reloads {
  readonly #parts = new Set<Part>()
  #tell: Tell | undefined
  #isAsked = false
  #isReloading = false

  constructor() {
    const hadTerminal = isatty(STANDARD_ERROR)
    const onSignal = (): void => {
      if (hadTerminal && !isatty(STANDARD_ERROR)) {
        // The same signal says that a terminal was closed. The log has nowhere to go then: end as other programs do.
        process.off('SIGHUP', onSignal)
        process.kill(process.pid, 'SIGHUP')
        return
      }
      this.#isAsked = true
      void this.#answer()
    }
    process.on('SIGHUP', onSignal)
  }

  add(what: string, reread: Part['reread']): () => void {
    const part = { what, reread }
    this.#parts.add(part)
    return () => void this.#parts.delete(part)
  }

  /** The program has started, and its parts are added. */
  begin(tell: Tell): void {
    this.#tell = tell
    void this.#answer()
  }

  /** One reload at a time; all signals that come during it lead to one more. */
  async #answer(): Promise<void> {
    if (this.#tell === undefined || this.#isReloading) return
    this.#isReloading = true
    while (this.#isAsked) {
      this.#isAsked = false
      await this.#reload(this.#tell)
    }
    this.#isReloading = false
  }

  async #reload(tell: Tell): Promise<void> {
    const taken: string[] = []
    const refused: string[] = []
    for (const { what, reread } of this.#parts) {
      try {
        if (await reread()) taken.push(what)
      } catch (thrown) {
        refused.push(what)
        tell(`cannot reload ${what}, keeping the previous values: ${causeOf(thrown)}`, 'error')
      }
    }
    const news = taken.length === 0 ? 'no changes' : `updated ${taken.join(', ')}`
    tell(`reloaded: ${news}${refused.length === 0 ? '' : `; rejected ${refused.join(', ')}`}`, 'info')
  }
}

/** Without what the message quotes of the file, on further lines or after "got": that may be a secret. */
function causeOf(thrown: unknown): string {
  const message = thrown instanceof Error ? thrown.message : String(thrown)
  return message.replace(/(:?\n|, got ).*/s, '')
}
