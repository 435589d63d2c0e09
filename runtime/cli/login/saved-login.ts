import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { TerminalClient } from '../../core/identity/identity-provider.ts'
import type { Tokens } from '../../core/identity/terminal-sign-in.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { contextsFile } from '../settings/default-paths.ts'
import { sleep } from '../sleep.ts'

/** A token is renewed so long before its end, or after half its life where that is later. */
const RENEW_BEFORE_MS = 60_000
/** Another command holds the lock for two answers of the provider at most. */
const LOCK_WAIT_MS_MAX = 30_000
const LOCK_RETRY_MS = 50

/** What `konor login` keeps. The provider is kept too, so that no central can send the refresh token elsewhere. */
export interface Login {
  readonly url: string
  readonly provider: TerminalClient
  readonly token: string
  readonly refreshToken?: string | undefined
  /** Both by the clock of this machine. */
  readonly renewAtMs: number
  readonly endsAtMs: number
}

/** The same text for all spellings of one address, or of one list of them. */
export function centralOf(url: string): string {
  const each = url.split(',').map(one => (URL.parse(one.trim())?.href ?? one).replace(/\/+$/, ''))
  return each.toSorted().join(',')
}

export function loginOf(url: string, provider: TerminalClient, tokens: Tokens): Login {
  const { token = '', lifeMs, refreshToken } = tokens
  const endsAtMs = nodeClock.wallMs() + lifeMs
  const renewAtMs = endsAtMs - Math.min(RENEW_BEFORE_MS, lifeMs / 2)
  return { url: centralOf(url), provider, token, refreshToken, renewAtMs, endsAtMs }
}

/**
 * The sign-in of this user at one central, in a file beside the contexts. It is found by the address alone, so a token
 * never goes to another central, whatever a context is changed to.
 */
export class SavedLogin {
  readonly #url: string
  readonly #file: string

  constructor(url: string, environment: Readonly<Record<string, string | undefined>> = process.env) {
    this.#url = centralOf(url)
    const name = digestOf(this.#url).slice(0, 32)
    this.#file = join(dirname(contextsFile(environment)), 'logins', name, 'tokens.json')
  }

  get isThere(): boolean {
    return existsSync(this.#file)
  }

  /** A token that is good now. Throws `KONOR_CLI_LOGIN`, `KONOR_API_PROVIDER_AWAY`. */
  async token(): Promise<string> {
    const saved = this.#read()
    if (nodeClock.wallMs() < saved.renewAtMs) return saved.token
    // A refresh token may be good only once, and a provider that sees it twice ends the whole sign-in.
    return this.#locked(async () => {
      const newest = this.#read()
      const isRenewed = newest.renewAtMs !== saved.renewAtMs && nodeClock.wallMs() < newest.endsAtMs
      return isRenewed ? newest.token : this.#renew(newest)
    })
  }

  save(login: Login): Promise<void> {
    return this.#locked(async () => this.#write(login))
  }

  /** Answers what was kept; undefined when that could not be read. */
  remove(): Promise<Login | undefined> {
    return this.#locked(async () => {
      const login = this.#parsed()
      rmSync(this.#file, { force: true })
      return login
    })
  }

  async #renew(old: Login): Promise<string> {
    const { provider, refreshToken } = old
    try {
      if (refreshToken === undefined) throw this.#ended('the provider issued no refresh token')
      const { TerminalSignIn } = await import('../../core/identity/terminal-sign-in.ts')
      const tokens = await (await TerminalSignIn.discover(provider, nodeClock)).refresh(refreshToken)
      if (tokens.token === undefined) {
        this.#write({ ...old, refreshToken: undefined })
        throw this.#ended('the provider does not refresh ID tokens')
      }
      this.#write(
        loginOf(old.url, provider, { ...tokens, refreshToken: tokens.refreshToken ?? refreshToken }),
      )
      return tokens.token
    } catch (thrown) {
      if (thrown instanceof KonorError && nodeClock.wallMs() < old.endsAtMs) return old.token
      throw thrown
    }
  }

  #ended(why: string): KonorError {
    return new KonorError('KONOR_CLI_LOGIN', `your session for ${this.#url} has expired: ${why}`)
  }

  #read(): Login {
    const login = this.#parsed()
    if (login === undefined) throw this.#ended(`${this.#file} is missing or damaged`)
    return login
  }

  #parsed(): Login | undefined {
    try {
      const login = JSON.parse(readFileSync(this.#file, 'utf8')) as Login
      const isWhole = /^[\w.-]+$/.test(login.token) && URL.canParse(login.provider.issuer)
      return isWhole && login.url === this.#url ? login : undefined
    } catch {
      // The error of the parser is dropped: it quotes the file.
      return undefined
    }
  }

  #write(login: Login): void {
    const partial = `${this.#file}.partial`
    rmSync(partial, { force: true })
    writeFileSync(partial, `${JSON.stringify(login, null, 2)}\n`, { mode: 0o600, flush: true })
    renameSync(partial, this.#file)
  }

  async #locked<Answer>(work: () => Promise<Answer>): Promise<Answer> {
    const { claimDirectory } = await import('../../lib/ports/node/claim-directory.ts')
    const folder = dirname(this.#file)
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    const untilMs = nodeClock.monotonicMs() + LOCK_WAIT_MS_MAX
    for (; nodeClock.monotonicMs() < untilMs; await sleep(LOCK_RETRY_MS)) {
      const release = await claimDirectory(folder)
      if (release === undefined) continue
      try {
        return await work()
      } finally {
        await release()
      }
    }
    throw new KonorError(
      'KONOR_CLI_TIMED_OUT',
      `another konor process is refreshing your session for ${this.#url}`,
    )
  }
}
