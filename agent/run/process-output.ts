import { type ChildProcess, execFile } from 'node:child_process'
import { closeSync, constants, fstatSync, mkdtempSync, openSync, rmSync, write } from 'node:fs'
import { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isatty } from 'node:tty'
import { promisify } from 'node:util'
import { isErrorLine } from '../../actors/domain/reason-excerpt.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { AccessLog } from './access-log/access-log.ts'
import { pause } from './pause.ts'

const execute = promisify(execFile)
const [OUT, ERR] = [1, 2] as const
/** Delay between writes to a full non-blocking pipe. */
const FULL_PIPE_MS = 5
/** How long to wait for remaining output after the process exits, if its children still hold the pipe. */
const DRAIN_TIMEOUT_MS = 250
/** The wait runs in steps. After a stall, a single timer would expire before the event loop reads the pipe. */
const DRAIN_STEPS = 10

/**
 * Forwards a process's output to our own, and retains the last lines to explain an exit. It uses named pipes because a
 * process may reopen `/dev/stderr`, which fails for a socket. On a terminal, or if no pipe can be created, the process
 * inherits our streams and no lines are captured. If the access log needs them, it gets pipes or else sockets.
 */
export class ProcessOutput {
  /** The `stdio` option for the child process. */
  readonly stdio: readonly ['inherit', ChildStream, ChildStream]
  readonly #clock: Clock
  readonly #lines: Readonly<Record<typeof OUT | typeof ERR, LastLines>>
  readonly #writeEnds: readonly number[]
  readonly #log: AccessLog | undefined
  #forwarded: Promise<unknown>
  readonly #droppedBytes = new Map<number, number>()

  static async open(clock: Clock, log?: AccessLog): Promise<ProcessOutput> {
    let folder: string | undefined
    try {
      folder = mkdtempSync(join(tmpdir(), 'konor-run-'))
      const streams = [OUT, ERR].filter(stream => log?.needsOutput === true || !isatty(stream))
      // Both streams have the same destination, so one pipe preserves their order.
      const isOne = streams.length === 2 && isSameDestination()
      const pipes = new Map<number, Pipe>()
      for (const stream of isOne ? [ERR] : streams)
        pipes.set(stream, await openPipe(join(folder, String(stream))))
      const shared = pipes.get(ERR)
      if (isOne && shared !== undefined) pipes.set(OUT, shared)
      return new ProcessOutput(clock, pipes, log)
    } catch {
      // For example on a read-only file system, including /tmp.
      return new ProcessOutput(clock, new Map(), log)
    } finally {
      if (folder !== undefined) rmSync(folder, { recursive: true, force: true })
    }
  }

  private constructor(clock: Clock, pipes: ReadonlyMap<number, Pipe>, log: AccessLog | undefined) {
    this.#clock = clock
    this.#lines = { [OUT]: new LastLines(log?.isRequestLine), [ERR]: new LastLines(log?.isRequestLine) }
    this.#log = log
    const fallback = log?.needsOutput === true ? 'pipe' : 'inherit'
    this.stdio = ['inherit', pipes.get(OUT)?.writeEnd ?? fallback, pipes.get(ERR)?.writeEnd ?? fallback]
    if (pipes.size < 2 && fallback === 'inherit') log?.reportMissingPipe()
    const streamByPipe = new Map(
      [...pipes].map(([stream, pipe]) => [pipe, stream as typeof OUT | typeof ERR]),
    )
    this.#writeEnds = [...streamByPipe.keys()].map(({ writeEnd }) => writeEnd)
    this.#forwarded = Promise.all(
      [...streamByPipe].map(([{ readEnd }, stream]) =>
        this.#forward(new Socket({ fd: readEnd, readable: true, writable: false }), stream),
      ),
    )
  }

  /** Forwards the sockets that Node has created in place of named pipes. */
  attach({ stdout, stderr }: ChildProcess): void {
    if (stdout instanceof Socket && stderr instanceof Socket)
      this.#forwarded = Promise.all([this.#forward(stdout, OUT), this.#forward(stderr, ERR)])
  }

  /** Closes our write ends after the spawn attempt, so that the pipes close when the process exits. */
  closeWriteEnds(): void {
    for (const writeEnd of this.#writeEnds) closeSync(writeEnd)
  }

  /**
   * Resolves when all output has been forwarded, or after `DRAIN_TIMEOUT_MS` if an orphaned child still holds the
   * pipe.
   */
  async drained(): Promise<void> {
    // Once the output has ended, each step returns at once.
    for (let step = 0; step < DRAIN_STEPS; step++)
      await pause(this.#clock, DRAIN_TIMEOUT_MS / DRAIN_STEPS, this.#forwarded)
  }

  /** Returns the last lines of standard error, or else of standard output. */
  lastLines(): string {
    return this.#lines[ERR].text() || this.#lines[OUT].text()
  }

  async #forward(reader: Socket, stream: typeof OUT | typeof ERR): Promise<void> {
    const copy = this.#log?.openPipe()
    // An orphaned child may hold the pipe open, which must not keep this process alive.
    reader.unref()
    try {
      for await (const chunk of reader as AsyncIterable<Buffer>) {
        this.#lines[stream].add(chunk)
        copy?.(chunk)
        await this.#write(stream, chunk)
      }
    } catch {
      // Our output has no reader. Close the pipe so that the process's next write fails too.
      reader.destroy()
    }
  }

  /** Drops what it cannot write, as on a full disk. Alone, the process would see that error and continue. */
  async #write(stream: number, chunk: Buffer): Promise<void> {
    for (let at = 0; at < chunk.length;)
      try {
        at += await writeTo(stream, chunk, at)
        if (at === chunk.length) this.#reportDropped(stream)
      } catch (thrown) {
        const { code } = thrown as NodeJS.ErrnoException
        if (code === 'EPIPE') throw thrown
        const droppedBytes = (this.#droppedBytes.get(stream) ?? 0) + chunk.length - at
        if (code !== 'EAGAIN') return void this.#droppedBytes.set(stream, droppedBytes)
        await pause(this.#clock, FULL_PIPE_MS)
      }
  }

  #reportDropped(stream: number): void {
    const sizeBytes = this.#droppedBytes.get(stream)
    if (!this.#droppedBytes.delete(stream)) return
    write(ERR, `konor run: dropped ${sizeBytes} bytes of output that could not be written\n`, () => undefined)
  }
}

/** Node implements `pipe` as a pair of sockets. */
type ChildStream = number | 'inherit' | 'pipe'

interface Pipe {
  readonly readEnd: number
  readonly writeEnd: number
}

/** The mode lets a process reopen the pipe after it changes its user. */
async function openPipe(path: string): Promise<Pipe> {
  await execute('mkfifo', ['-m', '0622', path])
  const readEnd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
  return { readEnd, writeEnd: openSync(path, constants.O_WRONLY) }
}

function isSameDestination(): boolean {
  const [out, err] = [fstatSync(OUT), fstatSync(ERR)]
  return out.dev === err.dev && out.ino === err.ino
}

function writeTo(stream: number, chunk: Buffer, at: number): Promise<number> {
  return new Promise((resolve, reject) =>
    write(stream, chunk, at, chunk.length - at, null, (error, written) =>
      error === null ? resolve(written) : reject(error),
    ),
  )
}

/** Size of the retained output tail. It fits a long stack trace. */
const KEPT_BYTES = 16_384
/** Limits for quoted output, which must fit in a rejection reason together with its prefix. */
const LINES_MAX = 8
const QUOTE_LENGTH_MAX = 800
/** How far before the quoted lines an error message is still taken to explain the exit. */
const ERROR_DISTANCE_LINES = 50

/** Colors and other terminal escape sequences. */
// eslint-disable-next-line no-control-regex
const ANSI_ESCAPES = /\u001b(?:\[[0-9;?]*[ -/]*[@-~]|\][^\u0007\u001b]*(?:\u0007|\u001b\\)?|[@-_])/g
/** Stack frames and Node's version footer. The actual error precedes them. */
const FRAME = /^\s+at .*[)\]\d]$|^\s+\.\.\. \d+ (?:more|common frames)|^Node\.js v[\d.]+$/

/** Retains the tail of a process's output. */
export class LastLines {
  readonly #isPrivate: ((line: string) => boolean) | undefined
  #kept = Buffer.alloc(0)

  /** Lines that satisfy `isPrivate` are never quoted. Neither is a cut line, which it cannot recognize. */
  constructor(isPrivate?: (line: string) => boolean) {
    this.#isPrivate = isPrivate
  }

  add(chunk: Buffer): void {
    const all = chunk.length >= KEPT_BYTES ? chunk : Buffer.concat([this.#kept, chunk])
    this.#kept = Buffer.from(all.subarray(-KEPT_BYTES))
  }

  /** Returns the last meaningful lines and the error before them, without colors. Truncated text starts with `…`. */
  text(): string {
    const lines = this.#kept
      .toString('utf8')
      .replaceAll(ANSI_ESCAPES, '')
      .split(/[\r\n]+/)
      .slice(this.#isPrivate !== undefined && this.#kept.length === KEPT_BYTES ? 1 : 0)
      .map(line => line.trimEnd())
      .filter(line => line !== '' && !FRAME.test(line) && this.#isPrivate?.(line) !== true)
    let kept = lastThatFit(lines, QUOTE_LENGTH_MAX)
    const error = lines.slice(-kept.length - ERROR_DISTANCE_LINES, -kept.length).findLast(isErrorLine)
    if (error !== undefined && error.length <= QUOTE_LENGTH_MAX / 2)
      kept = [error, '…', ...lastThatFit(kept, QUOTE_LENGTH_MAX - `${error}\n…\n`.length)]
    const text = kept.join('\n')
    return text.length <= QUOTE_LENGTH_MAX ? text : `…${text.slice(1 - QUOTE_LENGTH_MAX).toWellFormed()}`
  }
}

/** Returns at least the last line. */
function lastThatFit(lines: readonly string[], lengthMax: number): readonly string[] {
  let kept = lines.slice(-LINES_MAX)
  while (kept.length > 1 && kept.join('\n').length > lengthMax) kept = kept.slice(1)
  return kept
}
