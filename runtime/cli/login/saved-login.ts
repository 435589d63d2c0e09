import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { TerminalClient } from '../../core/identity/identity-provider.ts'
import type { Tokens } from '../../core/identity/terminal-sign-in.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { contextsFile } from '../settings/default-paths.ts'
import { sleep } from '../sleep.ts'

/** A token is refreshed this long before it expires, or at half its lifetime if that is later. */
const RENEW_BEFORE_MS = 60_000
/** Another command holds the lock for at most two provider requests. */
const LOCK_WAIT_MS_MAX = 30_000
const LOCK_RETRY_MS = 50

/**
 * The data that `konor login` stores. It includes the provider, so that no central can redirect the refresh token
 * elsewhere.
 */
export interface Login {
  readonly url: string
  readonly provider: TerminalClient
  readonly token: string
  readonly refreshToken?: string | undefined
  /** Both times use this machine's clock. */
  readonly renewAtMs: number
  readonly endsAtMs: number
}

/** Normalizes a central's URL, or a list of URLs. */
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
 * This user's sign-in at one central, stored next to the contexts file. It is keyed only by URL, so a token never goes
 * to another central, even if a context changes.
 */
export class SavedLogin {
  readonly #url: string
  readonly #file: string

  constructor(url: string, environment: Readonly<Record<string, string | undefined>> = process.env) {
    this.#url = centralOf(url)
    const name = digestOf(this.#url).slice(0, 32)
    this.#file = join(dirname(contextsFile(environment)), 'logins', name, 'tokens.json')
  }

  get exists(): boolean {
    return existsSync(this.#file)
  }

  /** Returns a valid token. Throws `KONOR_CLI_LOGIN` or `KONOR_API_PROVIDER_AWAY`. */
  async token(): Promise<string> {
    const saved = this.#read()
    if (nodeClock.wallMs() < saved.renewAtMs) return saved.token
    // A refresh token may be single-use, and a provider that detects reuse revokes the whole session.
    return this.#locked(async () => {
      const newest = this.#read()
      const isRenewed = newest.renewAtMs !== saved.renewAtMs && nodeClock.wallMs() < newest.endsAtMs
      return isRenewed ? newest.token : this.#renew(newest)
    })
  }

  save(login: Login): Promise<void> {
    return this.#locked(async () => this.#write(login))
  }

  /** Returns the removed login, or undefined if it was unreadable. */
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
      // Discard the parser's error, because it quotes the file.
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
