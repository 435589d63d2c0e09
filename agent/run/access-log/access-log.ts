import { successesOf } from '../../../actors/domain/request-counts.ts'
import type { Clock } from '../../../runtime/lib/ports/clock.ts'
import { ignoredPathPattern, PROBE_USER_AGENT } from '../../sdk/ignored-requests.ts'
import type { OpenRequestSource, RequestCounter } from '../../sdk/request-counter.ts'
import { countOf, httpOutcome } from '../../sdk/request-outcome.ts'
import { pathRoute } from '../../sdk/route-names.ts'
import { FileLines } from './file-lines.ts'
import { type LoggedRequest, UNANSWERED } from './log-entry.ts'
import { LogParser } from './log-parser.ts'
import { OutputLines } from './output-lines.ts'
import { requestIndexOf } from './text-line.ts'
import { UnreadShare } from './unread-share.ts'

const LINES_BEFORE_NOTE = 100
const NOTE_PAUSE_MS = 3_600_000
/** A buffered log may lag behind by this many `--health` requests. */
const AWAITED_PROBES_MAX = 32
const IGNORED_PATHS = ignoredPathPattern()

export interface AccessLogOptions {
  /** The argument of `--access-log`. */
  readonly accessLog?: string | undefined
  /** The argument of `--access-log-format`. */
  readonly accessLogFormat?: string | undefined
  readonly clock: Clock
  /** Returns the revision that the program has loaded, or 0 while it may run either of two. */
  readonly revision: () => number
  readonly warn: (message: string) => void
}

/** Returns undefined without `--access-log`. Throws `KONOR_RUN_USAGE`. */
export function createAccessLog(options: AccessLogOptions): AccessLog | undefined {
  return options.accessLog === undefined ? undefined : new AccessLog(options.accessLog, options)
}

/** Counts a program's requests from its log, at each poll of the agent. No message ever quotes a line. */
export class AccessLog {
  readonly #path: string
  readonly #options: AccessLogOptions
  readonly #parser: LogParser
  readonly #output: OutputLines | undefined
  readonly #probes = { path: '', awaited: 0 }
  readonly #printedMs = new Map<string, number>()
  readonly #unread = new UnreadShare()
  #hasRequests = false
  #lines = 0
  #note = ''

  constructor(path: string, options: AccessLogOptions) {
    this.#path = path
    this.#options = options
    this.#parser = new LogParser(options.accessLogFormat)
    this.#output = path === '-' ? new OutputLines(options.clock) : undefined
  }

  /** Whether over a tenth of the recent lines that look like requests were unreadable. Probes are left out. */
  get hasUnreadLines(): boolean {
    return this.#unread.isTooHigh(this.#options.clock.monotonicMs())
  }

  readonly open: OpenRequestSource = counter => {
    const log = this.#output?.follow() ?? new FileLines(this.#path, problem => this.#print(problem))
    this.#probes.awaited = Math.min(this.#probes.awaited, 1)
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
          ...(log.isUnreadable && { unreadable: true as const }),
          ...(this.hasUnreadLines && { unreadLines: true as const }),
        })),
      stop: () => void enqueue(() => log.close()),
    }
  }

  /** Returns the receiver of one pipe of the command, if its output is the log. */
  openPipe(): ((chunk: Buffer) => void) | undefined {
    return this.#output?.openPipe()
  }

  readonly isRequestLine = (line: string): boolean => this.#parser.isRequestLine(line)

  reportMissingPipe(): void {
    if (this.#output !== undefined)
      this.#print(
        'cannot read output that goes to a terminal, and needs mkfifo and a writable temporary folder. Redirect the output, or name a log file',
      )
  }

  /** Announces a request of `--health`. Returns a function that withdraws it. */
  expectProbe({ pathname }: URL): () => void {
    const probes = this.#probes
    probes.path = pathname
    probes.awaited = Math.min(probes.awaited + 1, AWAITED_PROBES_MAX)
    return () => void (probes.awaited = Math.max(probes.awaited - 1, 0))
  }

  /** Revision 0 counts nothing. Its lines still start requests, and account for probes. */
  #count(lines: readonly string[], counter: RequestCounter, revision: number): void {
    const [nowMs, hadUnreadLines] = [this.#options.clock.monotonicMs(), this.hasUnreadLines]
    let hasCounted = false
    for (const line of lines) {
      const request = this.#parser.read(line)
      this.#hasRequests ||= request !== undefined
      if (!this.#hasRequests && ++this.#lines === LINES_BEFORE_NOTE)
        this.#print(
          this.#options.accessLogFormat === undefined
            ? `recognized no request in ${LINES_BEFORE_NOTE} lines, so only uptime judges a change. Turn on the program's request log, or describe its lines with --access-log-format`
            : `matched none of ${LINES_BEFORE_NOTE} lines with the given format, so only uptime judges a change. A format must match from the start of a line`,
        )
      if (request === undefined && requestIndexOf(line) >= 0 && !this.isRequestLine(line))
        this.#unread.add(true, nowMs)
      if (request === undefined || this.#isProbe(request)) continue
      this.#unread.add(false, nowMs)
      if (revision === 0) continue
      const { status, method, path, durationMs = NaN } = request
      const count = countOf(status === UNANSWERED ? 'failed' : httpOutcome(status))
      counter.add(count, revision)
      counter.addDuration(durationMs, successesOf(count), revision)
      if (path !== undefined) counter.addRoute(pathRoute(method?.toUpperCase(), path), count, revision)
      hasCounted = true
    }
    if (hasCounted) this.#print(`counts requests from ${this.#output ? "the command's output" : this.#path}`)
    if (this.hasUnreadLines && !hadUnreadLines)
      this.#print(
        'cannot read over a tenth of the lines that look like requests, so it may miss failures. Describe the lines with --access-log-format',
      )
  }

  /** Without a user agent, one line is subtracted for each probe. Ignoring their path would hide real requests. */
  #isProbe({ method = 'GET', path, status, userAgent }: LoggedRequest): boolean {
    if (userAgent !== undefined) return PROBE_USER_AGENT.test(userAgent) || IGNORED_PATHS.test(path ?? '')
    const probes = this.#probes
    const isOwn =
      probes.awaited > 0 &&
      method.toUpperCase() === 'GET' &&
      (path === undefined ? status < 300 : path.split('?', 1)[0] === probes.path)
    if (isOwn) probes.awaited--
    return isOwn || IGNORED_PATHS.test(path ?? '')
  }

  /** Prints a note at most once in `NOTE_PAUSE_MS`, and never twice in a row. */
  #print(note: string): void {
    const nowMs = this.#options.clock.monotonicMs()
    if (note === this.#note || nowMs < (this.#printedMs.get(note) ?? -Infinity) + NOTE_PAUSE_MS) return
    this.#note = note
    this.#printedMs.set(note, nowMs)
    this.#options.warn(`--access-log ${note}`)
  }
}
