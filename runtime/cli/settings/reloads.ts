import { isDeepStrictEqual } from 'node:util'
import process from 'node:process'
import { isatty } from 'node:tty'
import type { LevelledLogger } from '../../lib/ports/node/pino-logger.ts'
import type { Reloads } from '../../lib/ports/reloads.ts'
import { DEFAULT_FILE, type Settings } from './resolve-settings.ts'
import type { SettingSection } from './setting.ts'
import { SETTINGS } from './settings.ts'

interface StartupSettings {
  readonly section: SettingSection
  /** The value of `--config`. */
  readonly file: string | undefined
  /** The settings at startup. */
  readonly settings: Settings
  readonly logger: LevelledLogger
  readonly reloads: SignalledReloads
}

/**
 * Enables reloads after startup. A reload applies the current log level and warns about other changed settings, which
 * need a restart.
 */
export function startReloads(running: StartupSettings, reread: () => Promise<Settings>): void {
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
  reloads.start((line, level) => logger[level]({}, line))
}

/** Returns a getter for a secret file's content, as of startup or the last valid reload. */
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

/** Writes a log line. */
type Log = (line: string, level: 'info' | 'error') => void

interface Reloadable {
  readonly what: string
  readonly reread: () => boolean | Promise<boolean>
}

/**
 * Reloads on each SIGHUP. Create it first, so that a SIGHUP during startup does not kill the process. `start` handles
 * such a signal later.
 */
export class SignalledReloads implements Reloads {
  readonly #parts = new Set<Reloadable>()
  #log: Log | undefined
  #isRequested = false
  #isReloading = false

  constructor() {
    const hadTerminal = isatty(STANDARD_ERROR)
    const onSignal = (): void => {
      if (hadTerminal && !isatty(STANDARD_ERROR)) {
        // SIGHUP also means that the terminal closed. The log then has no destination, so exit as other programs do.
        process.off('SIGHUP', onSignal)
        process.kill(process.pid, 'SIGHUP')
        return
      }
      this.#isRequested = true
      void this.#runPending()
    }
    process.on('SIGHUP', onSignal)
  }

  add(what: string, reread: Reloadable['reread']): () => void {
    const part = { what, reread }
    this.#parts.add(part)
    return () => void this.#parts.delete(part)
  }

  /** Call this after startup, when all parts are registered. */
  start(log: Log): void {
    this.#log = log
    void this.#runPending()
  }

  /** Runs one reload at a time. All signals during a reload coalesce into one more. */
  async #runPending(): Promise<void> {
    if (this.#log === undefined || this.#isReloading) return
    this.#isReloading = true
    while (this.#isRequested) {
      this.#isRequested = false
      await this.#reload(this.#log)
    }
    this.#isReloading = false
  }

  async #reload(log: Log): Promise<void> {
    const updated: string[] = []
    const refused: string[] = []
    for (const { what, reread } of this.#parts) {
      try {
        if (await reread()) updated.push(what)
      } catch (thrown) {
        refused.push(what)
        log(`cannot reload ${what}, keeping the previous values: ${causeOf(thrown)}`, 'error')
      }
    }
    const summary = updated.length === 0 ? 'no changes' : `updated ${updated.join(', ')}`
    log(`reloaded: ${summary}${refused.length === 0 ? '' : `; rejected ${refused.join(', ')}`}`, 'info')
  }
}

/** Strips file content that the message quotes on later lines or after "got", because it may be a secret. */
function causeOf(thrown: unknown): string {
  const message = thrown instanceof Error ? thrown.message : String(thrown)
  return message.replace(/(:?\n|, got ).*/s, '')
}
