import { successesOf } from '../../../actors/domain/request-counts.ts'
import type { Clock } from '../../../runtime/lib/ports/clock.ts'
import { ignoredPathPattern, PROBE_USER_AGENT } from '../../sdk/ignored-requests.ts'
import type { OpenRequestSource, RequestCounter } from '../../sdk/request-counter.ts'
import { pathRoute } from '../../sdk/route-names.ts'
import { FileLines } from './file-lines.ts'
import { loggedCountOf, type Reading } from './log-entry.ts'
import { LogParser, plainText } from './log-parser.ts'
import { OutputLines } from './output-lines.ts'
import { sampleOf, suggestFormats } from './suggest-format.ts'
import { UnreadShare } from './unread-share.ts'

const LINES_BEFORE_NOTE = 100
const NOTE_PAUSE_MS = 3_600_000
/** A buffered log may lag behind by this many `--health` requests. */
const AWAITED_PROBES_MAX = 32
/** The lines of one poll that may enter the sample for a suggested format. */
const SAMPLED_LINES_MAX = 100
const PRINTED_SHAPES_MAX = 8
const IGNORED_PATHS = ignoredPathPattern()

export interface AccessLogOptions {
  /** The argument of `--access-log`. */
  readonly accessLog?: string | false | undefined
  /** Reads the command's output without that flag. Nothing then warns of lines that are no requests. */
  readonly isDefault?: boolean
  /** The argument of `--access-log-format`. */
  readonly accessLogFormat?: string | undefined
  /** With `-`: also read output that goes to a terminal, or for which no named pipe can be created. */
  readonly alwaysReadsOutput?: boolean | undefined
  readonly clock: Clock
  /** Returns the revision that the program has loaded, or 0 while it may run either of two. */
  readonly revision: () => number
  readonly warn: (message: string) => void
}

/** Returns undefined if there is no log. Throws `KONOR_RUN_USAGE`. */
export function createAccessLog(options: AccessLogOptions): AccessLog | undefined {
  const path = options.isDefault === true ? '-' : options.accessLog
  return typeof path === 'string' ? new AccessLog(path, options) : undefined
}

/** Counts a program's requests from its log, at each poll of the agent. No message ever quotes a line. */
export class AccessLog {
  readonly #path: string
  readonly #options: AccessLogOptions
  readonly #parser: LogParser
  readonly #output: OutputLines | undefined
  /** A probe may cause both a readable and an unreadable line, so each kind awaits its own. */
  readonly #probes = { path: '', awaited: { read: 0, unread: 0 } }
  readonly #printedShapes = new Set<string>()
  readonly #printedMs = new Map<string, number>()
  readonly #unread = new UnreadShare()
  #hasRequests = false
  #lines = 0
  #sample: readonly string[] = []
  #note = ''

  constructor(path: string, options: AccessLogOptions) {
    this.#path = path
    this.#options = options
    this.#parser = new LogParser(options.accessLogFormat)
    this.#output = path === '-' ? new OutputLines(options.clock) : undefined
  }

  /** Whether over a tenth of the recent lines that look like requests were unreadable. Probes are left out. */
  get hasUnreadLines(): boolean {
    return (this.#hasRequests || !this.#isQuiet) && this.#unread.isTooHigh(this.#options.clock.monotonicMs())
  }

  readonly open: OpenRequestSource = counter => {
    const log = this.#output?.follow() ?? new FileLines(this.#path, problem => this.#print(problem))
    this.#updateAwaited(awaited => Math.min(awaited, 1))
    // The node's revision also reveals a change that the program tried, and then rejected.
    const phaseNow = (): string => `${counter.revision()} ${this.#options.revision()}`
    let lastPhase: string | undefined
    const collect = async (): Promise<void> => {
      const phase = phaseNow()
      const lines = await log.take()
      // An interval that spans a change mixes the requests of two revisions, so it is skipped.
      const revision = lastPhase === phaseNow() ? this.#options.revision() : 0
      lastPhase = phase
      this.#count(lines, counter, revision)
    }
    let work = Promise.resolve()
    const enqueue = (step: () => Promise<void>): Promise<void> =>
      (work = work
        .then(step)
        .catch(({ code, name }: NodeJS.ErrnoException) => this.#print(`skipped lines after ${code ?? name}`)))
    return {
      collect: () =>
        enqueue(collect).then(() => ({
          fromLog: true,
          ...(this.#isQuiet && { byDefault: true as const }),
          ...(log.isUnreadable && { unreadable: true as const }),
          ...(this.hasUnreadLines && { unreadLines: true as const }),
        })),
      stop: () => void enqueue(() => log.close()),
    }
  }

  /** Whether the command must not inherit our streams. */
  get needsOutput(): boolean {
    return this.#output !== undefined && this.#options.alwaysReadsOutput === true && !this.#isQuiet
  }

  get #isQuiet(): boolean {
    return this.#options.isDefault === true && this.#options.accessLogFormat === undefined
  }

  /** Returns the receiver of one pipe of the command, if its output is the log. */
  openPipe(): ((chunk: Buffer) => void) | undefined {
    return this.#output?.openPipe()
  }

  readonly isRequestLine = (line: string): boolean => this.#parser.isRequestLine(line)

  reportMissingPipe(): void {
    if (this.#output !== undefined && !this.#isQuiet)
      this.#print(
        'cannot read output that goes to a terminal, and needs mkfifo and a writable temporary folder. Redirect the output, or name a log file',
      )
  }

  /** Announces a request of `--health`. Returns a function that withdraws it. */
  expectProbe({ pathname }: URL): () => void {
    this.#probes.path = pathname
    this.#updateAwaited(awaited => Math.min(awaited + 1, AWAITED_PROBES_MAX))
    return () => this.#updateAwaited(awaited => Math.max(awaited - 1, 0))
  }

  #updateAwaited(update: (awaited: number) => number): void {
    const { read, unread } = this.#probes.awaited
    this.#probes.awaited = { read: update(read), unread: update(unread) }
  }

  /** Revision 0 counts nothing. Its lines still start requests, show their shape, and account for probes. */
  #count(lines: readonly string[], counter: RequestCounter, pollRevision: number): void {
    const [atMs, hadUnreadLines] = [this.#options.clock.monotonicMs(), this.hasUnreadLines]
    const readings = this.#parser.read(lines, { revision: pollRevision, atMs })
    this.#hasRequests ||= readings.some(({ status }) => status !== undefined)
    if (!this.#hasRequests || readings.some(({ status }) => status === undefined))
      this.#sample = sampleOf([...this.#sample, ...lines.slice(-SAMPLED_LINES_MAX).map(plainText)])
    if (
      !this.#hasRequests &&
      !this.#isQuiet &&
      this.#lines < LINES_BEFORE_NOTE &&
      (this.#lines += lines.length) >= LINES_BEFORE_NOTE
    )
      this.#print(
        this.#options.accessLogFormat === undefined
          ? `recognized no request in ${LINES_BEFORE_NOTE} lines, so only uptime judges a change. Turn on the program's request log, or describe its lines with ${this.#formatAdvice()}`
          : `matched none of ${LINES_BEFORE_NOTE} lines with the given format, so only uptime judges a change. A format must match from the start of a line. Correct it: ${this.#formatAdvice()}`,
      )
    let hasCounted = false
    for (const request of readings) {
      if (this.#isProbe(request)) continue
      this.#unread.add(request.status === undefined, atMs)
      if (request.status === undefined || request.revision === 0) continue
      const { status, method, path, durationMs = NaN, revision, shape } = request
      if (shape !== undefined) this.#printShape(shape)
      const count = loggedCountOf(status)
      counter.add(count, revision)
      counter.addDuration(durationMs, successesOf(count), revision)
      if (path !== undefined) counter.addRoute(pathRoute(method?.toUpperCase(), path), count, revision)
      hasCounted = true
    }
    if (hasCounted) this.#print(`counts requests from ${this.#output ? "the command's output" : this.#path}`)
    if (this.hasUnreadLines && !hadUnreadLines && !this.#isQuiet)
      this.#print(
        `cannot read over a tenth of the lines that look like requests, so it may miss failures. Describe the lines with ${this.#formatAdvice()}`,
      )
  }

  #formatAdvice(): string {
    const flags = suggestFormats(this.#sample).map(format => `--access-log-format ${quoted(format)}`)
    if (flags.length === 0) return "--access-log-format, as in '{*} {method} {path} {status}'"
    return `${flags.join(' or ')}. Check in the log that {status} is at the place of the status`
  }

  /** Without a user agent, one line is subtracted for each probe. Ignoring their path would hide real requests. */
  #isProbe({ method = 'GET', path, status, userAgent }: Reading): boolean {
    const probes = this.#probes
    const kind = status === undefined ? 'unread' : 'read'
    if (userAgent !== undefined) {
      // In some formats, only the user agents of probes are recognized.
      if (userAgent === 'konor' && probes.awaited[kind] > 0) probes.awaited[kind]--
      return PROBE_USER_AGENT.test(userAgent) || IGNORED_PATHS.test(path ?? '')
    }
    const isOwn =
      probes.awaited[kind] > 0 &&
      method.toUpperCase() === 'GET' &&
      (path === undefined ? status !== undefined && status < 300 : path.split('?', 1)[0] === probes.path)
    if (isOwn) probes.awaited[kind]--
    return isOwn || IGNORED_PATHS.test(path ?? '')
  }

  #printShape(shape: string): void {
    if (this.#printedShapes.has(shape) || this.#printedShapes.size >= PRINTED_SHAPES_MAX) return
    this.#printedShapes.add(shape)
    this.#options.warn(`--access-log reads this shape: ${shape}`)
  }

  /** Prints a note at most once in `NOTE_PAUSE_MS`, and never twice in a row. */
  #print(note: string): void {
    const nowMs = this.#options.clock.monotonicMs()
    if (note === this.#note || nowMs < (this.#printedMs.get(note) ?? -Infinity) + NOTE_PAUSE_MS) return
    this.#note = note
    this.#printedMs.set(note, nowMs)
    this.#options.warn(this.#isQuiet ? note : `--access-log ${note}`)
  }
}

/** Quotes a format for a shell. A tab would not survive a copy from a terminal. */
function quoted(format: string): string {
  if (!/['\t]/.test(format)) return `'${format}'`
  return `$'${format.replaceAll(/['\\]/g, '\\$&').replaceAll('\t', '\\t')}'`
}
