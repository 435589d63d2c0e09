import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { isOutage, type ReadProgress, type ReadOptions, readReferences } from './read-references.ts'
import { maskSecrets } from './secret-mask.ts'
import type { Snapshot } from './snapshot.ts'
import { type CborValue, isCborMap } from '../../actors/domain/canonical/cbor-value.ts'

const CACHED_REVISIONS_MAX = 8
const RETRY_MIN_MS = 500
const RETRY_MAX_MS = 5_000
/** The longest pause that a store can ask for. */
const RETRY_AFTER_MAX_MS = 60_000

type Values = Snapshot['values']
/** Values by reference. */
type Secrets = ReadonlyMap<string, string>

export interface ResolvedSecretsOptions extends ReadOptions {
  /** Reports each new reason for a wait, and each rejection that does not end the process. */
  readonly print?: (line: string) => void
  /** Returns the entries that the process reads. Any other entry is omitted if it cannot be resolved. Default: all. */
  readonly entriesInUse?: ((values: Values) => Values) | undefined
}

interface CachedRevision {
  readonly digest: string
  /** The latest revision with this digest. A rollback is a new revision. */
  revision: number
  readonly values: Secrets
  /** False for a candidate, and after a rejection or a rollback. The secret may have been corrected since. */
  isGood: boolean
}

/** Limits of one revision: distinct references, and the length of one. */
const REFERENCES_MAX = 256
const REFERENCE_LENGTH_MAX = 2_048

/**
 * Replaces `{ $secret: REFERENCE }` by its value. Each new revision reads all its references. The values of recent
 * revisions stay in memory, and outlive a connection.
 *
 * With `detectsOutages`, a rollback restores the values that worked, and an outage blocks only new references.
 * Without it, a return to good values uses memory after any failure.
 */
export class ResolvedSecrets {
  readonly #options: ResolvedSecretsOptions
  /** Oldest first. */
  #revisions: CachedRevision[] = []
  /** The digest that the process last received, and whether the process has failed with it. */
  #served: { readonly digest: string; hasFailed: boolean } | undefined
  #isUnhealthy = false
  /** The candidate whose activation is expected next. */
  #prepared: Pick<CachedRevision, 'digest' | 'revision' | 'values'> | undefined
  #notice: string | undefined
  /** Called when `notice` changes. */
  onNotice: () => void = () => undefined

  constructor(options: ResolvedSecretsOptions) {
    this.#options = options
  }

  /** Whether the process has ever received values. */
  get hasServed(): boolean {
    return this.#served !== undefined
  }

  /** A problem that will break a later revision, such as an expiring token. */
  get notice(): string | undefined {
    return this.#notice
  }

  setNotice(notice: string | undefined): void {
    if (notice === this.#notice) return
    this.#notice = notice
    if (notice !== undefined) this.print(notice)
    this.onNotice()
  }

  /**
   * Resolves a snapshot, and retries while the store is unavailable. Throws `KONOR_SECRET_UNRESOLVED`, or the reason of
   * `signal`.
   */
  async resolve(
    snapshot: Snapshot,
    signal: AbortSignal,
    onWait?: (why: string) => void,
    isCandidate = false,
  ): Promise<Snapshot> {
    const references = referencesIn(snapshot.values)
    if (references.size === 0) return snapshot
    const { digest, revision } = snapshot
    const values =
      this.#cachedSecrets(snapshot, isCandidate) ?? (await this.#read(snapshot, references, signal, onWait))
    this.#prepared = isCandidate ? { digest, revision, values } : undefined
    const entries = Object.entries(snapshot.values).filter(([key, value]) => {
      const isComplete = [...referencesIn({ value }).keys()].every(reference => values.has(reference))
      if (!isComplete && !isCandidate)
        this.print(
          `revision ${revision} omits ${key}: its secret cannot be resolved, and no file or hook names it`,
        )
      return isComplete
    })
    return { ...snapshot, values: substituteSecrets(Object.fromEntries(entries), values) as Values }
  }

  /** Records that the process received a revision. A return to an earlier revision discredits the later ones. */
  recordServed(digest: string): void {
    if (this.#served?.digest !== digest) this.#served = { digest, hasFailed: false }
    const at = this.#revisions.findIndex(one => one.digest === digest)
    if (at < 0) this.#cache({ digest, revision: 0, values: new Map(), isGood: true })
    else this.#revisions.slice(at).forEach((one, later) => (one.isGood = later === 0))
  }

  recordOutcome(digest: string, isApplied: boolean): void {
    const known = this.#revisions.find(one => one.digest === digest)
    if (known !== undefined) known.isGood = isApplied
    if (!isApplied) this.recordCondition(true, this.#isUnhealthy)
  }

  /** A failure counts until the next revision. Bad health counts while it lasts, because most starts begin with it. */
  recordCondition(hasFailed: boolean, isUnhealthy: boolean): void {
    if (this.#served !== undefined) this.#served.hasFailed ||= hasFailed
    this.#isUnhealthy = isUnhealthy
  }

  /** Redacts every remembered value, and the other secrets that this process has resolved. */
  mask(text: string): string {
    return maskSecrets(
      text,
      this.#revisions.flatMap(({ values }) => [...values.values()]),
    )
  }

  /** Whether a value is a remembered secret, or has one as a member. */
  isIn(value: CborValue | undefined): boolean {
    if (typeof value === 'string')
      return this.#revisions.some(one => [...one.values.values()].includes(value))
    return (
      typeof value === 'object' && Object.values(value ?? {}).some(member => this.isIn(member as CborValue))
    )
  }

  print(line: string): void {
    this.#options.print?.(line)
  }

  /** Returns the values for a restart, for the activation of a candidate, or for a rollback. */
  #cachedSecrets({ digest, revision }: Snapshot, isCandidate: boolean): Secrets | undefined {
    const known = this.#revisions.find(one => one.digest === digest && one.isGood)
    if (known?.revision === revision) return known.values
    if (this.#options.detectsOutages !== true) return undefined
    const prepared = isCandidate ? undefined : this.#prepared
    if (prepared?.digest === digest && prepared.revision === revision) return prepared.values
    if (known === undefined || this.#served === undefined) return undefined
    // An automatic rollback has no candidate. A candidate with earlier content is a rollback only if the process is
    // failing, or else it could bring back a revoked secret. One with the current content may correct a failure.
    const isFailing = this.#served.hasFailed || this.#isUnhealthy
    if (isCandidate && isFailing === (this.#served.digest === digest)) return undefined
    known.revision = revision
    return known.values
  }

  async #read(
    snapshot: Snapshot,
    references: ReadonlyMap<string, string>,
    signal: AbortSignal,
    onWait: ((why: string) => void) | undefined,
  ): Promise<Secrets> {
    const { digest, revision } = snapshot
    const { entriesInUse, detectsOutages = false } = this.#options
    const required = new Set(referencesIn(entriesInUse?.(snapshot.values) ?? snapshot.values).keys())
    const reading: ReadProgress = { values: new Map(), cache: new Map(), required }
    const held = detectsOutages ? this.#heldSecrets([...references.keys()]) : new Map<string, Secrets>()
    // An outage ends an attempt, so the references without a substitute come first.
    const rank = (reference: string): number => (required.has(reference) ? Number(held.has(reference)) : 2)
    const order = [...references.keys()].sort((one, other) => rank(one) - rank(other))
    let lastWhy = ''
    for (let delayMs = RETRY_MIN_MS; ; delayMs = Math.min(2 * delayMs, RETRY_MAX_MS)) {
      const failures = await readReferences(this.#options, order, reading, signal)
      const error = this.#errorOf(failures, references, required)
      const known = this.#revisions.find(one => one.digest === digest)
      if (error !== undefined && !detectsOutages && known?.isGood === true) {
        known.revision = revision
        return known.values
      }
      if (error !== undefined && !isOutage(error)) throw error
      const values = new Map(reading.values)
      for (const [reference, fields] of held)
        if (!reading.values.has(reference)) for (const [field, value] of fields) values.set(field, value)
      if (error === undefined || [...required].every(reference => values.has(reference))) {
        if (error !== undefined)
          this.print(`revision ${revision} uses secrets from memory, instead of ${error.message}`)
        const unused = this.#errorOf(failures, references, new Set(order.filter(one => !values.has(one))))
        if (unused !== undefined)
          this.print(`revision ${revision} continues despite an unused entry: ${unused.message}`)
        this.#cache({ digest, revision, values, isGood: false })
        return values
      }
      if (error.message !== lastWhy) this.print(`revision ${revision} is ${error.message}`)
      if (error.message !== lastWhy) onWait?.(error.message)
      lastWhy = error.message
      const askedMs = Math.min(Number(error.details['retryAfterMs'] ?? 0), RETRY_AFTER_MAX_MS)
      await this.#pause(Math.max(delayMs, askedMs), signal)
    }
  }

  /**
   * Returns, for each reference, all fields of its secret from the newest good revision that has them all. Fields
   * from two revisions could belong to two versions of the secret.
   */
  #heldSecrets(references: readonly string[]): Map<string, Secrets> {
    const secretOf = (reference: string): string => reference.replace(/#.*/s, '')
    const held = new Map<string, Secrets>()
    for (const secret of new Set(references.map(secretOf))) {
      const names = references.filter(reference => secretOf(reference) === secret)
      const source = this.#revisions.findLast(one => one.isGood && names.every(name => one.values.has(name)))
      if (source === undefined) continue
      const fields = new Map([...source.values].filter(([name]) => names.includes(name)))
      for (const name of names) held.set(name, fields)
    }
    return held
  }

  /** A refusal takes precedence over an outage. The reason does not change with the order of the responses. */
  #errorOf(
    failures: ReadonlyMap<string, unknown>,
    paths: ReadonlyMap<string, string>,
    required: ReadonlySet<string>,
  ): KonorError | undefined {
    const sorted = [...failures]
      .filter(([reference]) => required.has(reference))
      .map(([reference, thrown]) => ({ key: `${paths.get(reference)} (${reference})`, thrown }))
      .sort((one, other) => (one.key < other.key ? -1 : 1))
    const failure = sorted.find(({ thrown }) => !isOutage(thrown)) ?? sorted[0]
    if (failure === undefined) return undefined
    const { key, thrown } = failure
    const why = this.mask(thrown instanceof Error ? thrown.message : String(thrown))
    if (!isOutage(thrown)) return unresolvedError(key, why)
    const { details } = thrown as KonorError
    return new KonorError('KONOR_SECRET_UNAVAILABLE', `waiting for the secret ${key}: ${why}`, { details })
  }

  #cache(revision: CachedRevision): void {
    const others = this.#revisions.filter(one => one.digest !== revision.digest)
    // A run of rejected revisions must not displace the one that a rollback returns to.
    const spare = others.slice(0, -1).findIndex(one => !one.isGood)
    if (others.length >= CACHED_REVISIONS_MAX) others.splice(Math.max(0, spare), 1)
    this.#revisions = [...others, revision]
  }

  #pause(delayMs: number, signal: AbortSignal): Promise<void> {
    return new Promise(resolve => {
      if (signal.aborted) return resolve()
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

function unresolvedError(key: string, why: string): KonorError {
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
      throw unresolvedError(path, '$secret must be the only key of its map, and its value must be a string')
    if (reference.length > REFERENCE_LENGTH_MAX)
      throw unresolvedError(path, `the reference is longer than ${REFERENCE_LENGTH_MAX} characters`)
    if (!found.has(reference)) found.set(reference, path)
    if (found.size > REFERENCES_MAX)
      throw unresolvedError(path, `the group has more than ${REFERENCES_MAX} different references`)
  }
  for (const [key, value] of Object.entries(values)) visit(value, key)
  return found
}

/** Values without a reference keep their identity, and maps keep their order. */
function substituteSecrets(value: CborValue, secrets: ReadonlyMap<string, string>): CborValue {
  if (Array.isArray(value)) {
    const items = value.map((item: CborValue) => substituteSecrets(item, secrets))
    return items.every((item, at) => item === value[at]) ? value : items
  }
  if (!isCborMap(value)) return value
  const reference = value['$secret']
  const secret = typeof reference === 'string' ? secrets.get(reference) : undefined
  if (secret !== undefined) return secret
  const members = Object.entries(value).map(
    ([key, member]) => [key, substituteSecrets(member, secrets)] as const,
  )
  return members.every(([key, member]) => member === value[key]) ? value : Object.fromEntries(members)
}
