import { isLoopback } from '../core/contract/rest-terms.ts'

/** The centrals that a client can contact: the configured ones, and those learned from a central. */
export class KnownCentrals {
  readonly #urls: string[]
  #at = 0

  /** @param given One address, or a comma-separated list. */
  constructor(given: string) {
    this.#urls = given.split(',').map(url => url.trim().replace(/\/+$/, ''))
  }

  get count(): number {
    return this.#urls.length
  }

  /** The central currently in use. */
  get url(): string {
    return this.#urls[this.#at] ?? ''
  }

  get urls(): readonly string[] {
    return this.#urls
  }

  /** All addresses, for display. */
  get names(): string {
    return this.#urls.join(', ')
  }

  /** Switches to the next central, unless a concurrent request that failed at `from` already did. */
  failOver(from: string): void {
    if (from === this.url) this.#at = (this.#at + 1) % this.#urls.length
  }

  use(url: string): void {
    this.#at = Math.max(0, this.#urls.indexOf(url))
  }

  /**
   * Adds discovered centrals. They will receive API keys, so the protocol must match, and a loopback client accepts
   * only loopback addresses.
   */
  learn(urls: readonly string[]): void {
    const { protocol, hostname } = new URL(this.url)
    for (const url of urls) {
      if (!URL.canParse(url) || this.#urls.includes(url)) continue
      const other = new URL(url)
      const isSafe = other.protocol === protocol && (!isLoopback(hostname) || isLoopback(other.hostname))
      if (isSafe) this.#urls.push(url)
    }
  }
}
