import { type CborValue, isCborMap } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { isKonorError, KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { SecretResolver } from './konor-client.ts'
import { masked, noteSecret } from './secret-mask.ts'
import type { Snapshot } from './snapshot.ts'

/** Limits of one revision: distinct references, the length of one, and the size of its value. */
export const REFERENCES_MAX = 256
export const REFERENCE_LENGTH_MAX = 2_048
export const SECRET_MAX_BYTES = 256 * 1024
export const RESOLVE_TIMEOUT_MS = 10_000
const CONCURRENT_READS = 4
const REVISIONS_REMEMBERED = 8
const RETRY_MIN_MS = 500
const RETRY_MAX_MS = 5_000

export interface ResolvedSecretsOptions {
  /** Throws `KONOR_SECRET_UNAVAILABLE` to be called again. Any other error rejects the revision. */
  readonly resolver: SecretResolver
  readonly clock: Clock
  /**
   * Whether the resolver separates an outage from a refusal. A timeout is then an outage. Otherwise a return to good
   * values uses memory after any failure, so that a rollback works without the store.
   */
  readonly detectsOutages?: boolean
  /** Reports each new reason for a wait, and each rejection that does not end the process. */
  readonly print?: (line: string) => void
}

interface Remembered {
  readonly digest: string
  /** The latest revision with this digest. A rollback is a new revision. */
  revision: number
  /** Values by reference. */
  readonly values: ReadonlyMap<string, string>
  /** False for a candidate, and after a rejection or a rollback. The secret may have been corrected since. */
  isGood: boolean
}

/**
 * Replaces `{ $secret: REFERENCE }` by its value. Each new revision reads all its references. The values of recent
 * revisions stay in memory, for a restart and for a rollback while the store is down. It outlives a connection.
 */
export class ResolvedSecrets {
  readonly #options: ResolvedSecretsOptions
  /** Oldest first. */
  #revisions: Remembered[] = []
  #hasServed = false

  constructor(options: ResolvedSecretsOptions) {
    this.#options = options
  }

  /** Whether the process has ever received values. */
  get hasServed(): boolean {
    return this.#hasServed
  }

  /**
   * Resolves a snapshot, and retries while the store is unavailable. Throws `KONOR_SECRET_UNRESOLVED`, or the reason of
   * `signal`.
   */
  async resolve(snapshot: Snapshot, signal: AbortSignal, onWait?: (why: string) => void): Promise<Snapshot> {
    const references = referencesIn(snapshot.values)
    if (references.size === 0) return snapshot
    let lastWhy = ''
    for (let delayMs = RETRY_MIN_MS; ; delayMs = Math.min(2 * delayMs, RETRY_MAX_MS)) {
      try {
        const values = await this.#valuesOf(snapshot, references, signal)
        return { ...snapshot, values: replaced(snapshot.values, values) as Snapshot['values'] }
      } catch (thrown) {
        signal.throwIfAborted()
        if (!isKonorError(thrown, 'KONOR_SECRET_UNAVAILABLE')) throw thrown
        if (thrown.message !== lastWhy) this.print(`revision ${snapshot.revision} is ${thrown.message}`)
        if (thrown.message !== lastWhy) onWait?.(thrown.message)
        lastWhy = thrown.message
      }
      await this.#pause(delayMs, signal)
    }
  }

  /** Records that the process received a revision. A return to an earlier revision discredits the later ones. */
  noteServed(digest: string): void {
    this.#hasServed = true
    const at = this.#revisions.findIndex(one => one.digest === digest)
    if (at < 0) this.#remember({ digest, revision: 0, values: new Map(), isGood: true })
    else this.#revisions.slice(at).forEach((one, later) => (one.isGood = later === 0))
  }

  noteOutcome(digest: string, isApplied: boolean): void {
    const known = this.#revisions.find(one => one.digest === digest)
    if (known !== undefined) known.isGood = isApplied
  }

  /** Redacts every remembered value, and the other secrets that this process has resolved. */
  mask(text: string): string {
    return masked(
      text,
      this.#revisions.flatMap(({ values }) => [...values.values()]),
    )
  }

  print(line: string): void {
    this.#options.print?.(line)
  }

  async #valuesOf(
    { digest, revision }: Snapshot,
    references: ReadonlyMap<string, string>,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, string>> {
    const known = this.#revisions.find(one => one.digest === digest)
    if (known?.isGood === true && known.revision === revision) return known.values
    try {
      const values = await this.#readAll(references, signal)
      signal.throwIfAborted()
      this.#remember({ digest, revision, values, isGood: false })
      return values
    } catch (thrown) {
      const mayBeOutage = this.#options.detectsOutages !== true && known?.isGood === true
      if (known === undefined || !(mayBeOutage || isKonorError(thrown, 'KONOR_SECRET_UNAVAILABLE')))
        throw thrown
      known.revision = revision
      return known.values
    }
  }

  #remember(revision: Remembered): void {
    const others = this.#revisions.filter(one => one.digest !== revision.digest)
    // A run of rejected revisions must not displace the one that a rollback returns to.
    const spare = others.slice(0, -1).findIndex(one => !one.isGood)
    if (others.length >= REVISIONS_REMEMBERED) others.splice(Math.max(0, spare), 1)
    this.#revisions = [...others, revision]
  }

  async #readAll(references: ReadonlyMap<string, string>, signal: AbortSignal): Promise<Map<string, string>> {
    const values = new Map<string, string>()
    const unread = [...references]
    const failures: { readonly key: string; readonly thrown: unknown }[] = []
    const readOn = async (): Promise<void> => {
      for (let next = unread.shift(); next && failures.length === 0; next = unread.shift()) {
        const [reference, key] = next
        try {
          values.set(reference, await this.#read(reference, signal))
        } catch (thrown) {
          failures.push({ key: `${key} (${reference})`, thrown })
        }
      }
    }
    await Promise.all(Array.from({ length: CONCURRENT_READS }, readOn))
    // Sort, so that the reason does not change with the order of the responses.
    failures.sort((one, other) => (one.key < other.key ? -1 : 1))
    const definite = failures.find(({ thrown }) => !isKonorError(thrown, 'KONOR_SECRET_UNAVAILABLE'))
    const failure = definite ?? failures[0]
    if (failure === undefined) return values
    const { key, thrown } = failure
    const why = this.mask(thrown instanceof Error ? thrown.message : String(thrown))
    if (definite !== undefined) throw unresolved(key, why)
    throw new KonorError('KONOR_SECRET_UNAVAILABLE', `waiting for the secret ${key}: ${why}`)
  }

  async #read(reference: string, outer: AbortSignal): Promise<string> {
    const { resolver, clock, detectsOutages = false } = this.#options
    outer.throwIfAborted()
    const reading = new AbortController()
    const { signal } = reading
    const aborted = new Promise<never>((_, reject) =>
      signal.addEventListener('abort', () => reject(signal.reason as Error)),
    )
    const abort = (): void => reading.abort(outer.reason)
    outer.addEventListener('abort', abort)
    const cancel = clock.startTimer(RESOLVE_TIMEOUT_MS, () => {
      const why = `no response within ${RESOLVE_TIMEOUT_MS / 1_000} s`
      reading.abort(detectsOutages ? new KonorError('KONOR_SECRET_UNAVAILABLE', why) : new Error(why))
    })
    try {
      const value: unknown = await Promise.race([aborted, resolver(reference, signal)])
      if (typeof value !== 'string') throw new Error('the resolver did not return a string')
      if (Buffer.byteLength(value) > SECRET_MAX_BYTES)
        throw new Error(`the value is larger than ${SECRET_MAX_BYTES / 1024} KiB`)
      noteSecret(value)
      return value
    } finally {
      cancel()
      outer.removeEventListener('abort', abort)
    }
  }

  #pause(delayMs: number, signal: AbortSignal): Promise<void> {
    return new Promise(resolve => {
      const end = (): void => {
        cancel()
        signal.removeEventListener('abort', end)
        resolve()
      }
      const cancel = this.#options.clock.startTimer(delayMs, end)
      signal.addEventListener('abort', end)
    })
  }
}

function unresolved(key: string, why: string): KonorError {
  return new KonorError('KONOR_SECRET_UNRESOLVED', `cannot resolve the secret ${key}: ${why}`)
}

/** Returns each distinct reference with the path of its first use, such as `db.password`. */
function referencesIn(values: Snapshot['values']): Map<string, string> {
  const found = new Map<string, string>()
  const visit = (value: CborValue, path: string): void => {
    if (Array.isArray(value)) return value.forEach((item: CborValue, at) => visit(item, `${path}[${at}]`))
    if (!isCborMap(value)) return
    if (!Object.hasOwn(value, '$secret'))
      return Object.entries(value).forEach(([key, member]) => visit(member, `${path}.${key}`))
    const reference = value['$secret']
    if (typeof reference !== 'string' || Object.keys(value).length > 1)
      throw unresolved(path, '$secret must be the only key of its map, and its value must be a string')
    if (reference.length > REFERENCE_LENGTH_MAX)
      throw unresolved(path, `the reference is longer than ${REFERENCE_LENGTH_MAX} characters`)
    if (!found.has(reference)) found.set(reference, path)
    if (found.size > REFERENCES_MAX)
      throw unresolved(path, `the group has more than ${REFERENCES_MAX} different references`)
  }
  for (const [key, value] of Object.entries(values)) visit(value, key)
  return found
}

/** Values without a reference keep their identity, and maps keep their order. */
function replaced(value: CborValue, secrets: ReadonlyMap<string, string>): CborValue {
  if (Array.isArray(value)) {
    const items = value.map((item: CborValue) => replaced(item, secrets))
    return items.every((item, at) => item === value[at]) ? value : items
  }
  if (!isCborMap(value)) return value
  const reference = value['$secret']
  const secret = typeof reference === 'string' ? secrets.get(reference) : undefined
  if (secret !== undefined) return secret
  const members = Object.entries(value).map(([key, member]) => [key, replaced(member, secrets)] as const)
  return members.every(([key, member]) => member === value[key]) ? value : Object.fromEntries(members)
}
