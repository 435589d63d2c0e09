import { isLoopback } from '../core/contract/rest-terms.ts'

/** The addresses at which one client can ask: those that it was given, and those that a central named. */
export class KnownCentrals {
  readonly #urls: string[]
  #at = 0

  /** @param given One address, or several with commas between. */
  constructor(given: string) {
    this.#urls = given.split(',').map(url => url.trim().replace(/\/+$/, ''))
  }

  get count(): number {
    return this.#urls.length
  }

  /** The one that is asked now. */
  get url(): string {
    return this.#urls[this.#at] ?? ''
  }

  /** All of them, for people. */
  get names(): string {
    return this.#urls.join(', ')
  }

  /** From here on the next one is asked, unless another request that failed at the same one was quicker. */
  moveOn(from: string): void {
    if (from === this.url) this.#at = (this.#at + 1) % this.#urls.length
  }

  /** Keys go to centrals that were named, too: never from TLS to none, nor from this machine to others. */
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
