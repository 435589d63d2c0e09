import { execFile } from 'node:child_process'
import { closeSync, constants, fstatSync, mkdtempSync, openSync, rmSync, write } from 'node:fs'
import { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isatty } from 'node:tty'
import { promisify } from 'node:util'
import type { Clock } from '../../runtime/lib/ports/clock.ts'

const execute = promisify(execFile)
const [OUT, ERR] = [1, 2] as const
/** Between two tries to write to a pipe that is full and does not wait. */
const FULL_PIPE_MS = 5
/** How long what a program wrote last may take to come when it has ended, and left others behind that write on. */
const REST_MS = 250

/**
 * What a program writes, on its way to where our own output goes; the last lines of it are kept, to say of what it
 * ended. It writes to pipes that have a name, which it may open again as `/dev/stderr`: a socket cannot be opened. In a
 * terminal it keeps the terminal, and where no pipe can be made our own streams: then nothing is known of its lines.
 */
export class ProgramOutput {
  /** What the program is started with, as `stdio`. */
  readonly stdio: readonly ['inherit', number | 'inherit', number | 'inherit']
  readonly #clock: Clock
  readonly #lines = { [OUT]: new LastLines(), [ERR]: new LastLines() }
  readonly #writeEnds: readonly number[]
  readonly #passed: Promise<unknown>

  static async open(clock: Clock): Promise<ProgramOutput> {
    let folder: string | undefined
    try {
      folder = mkdtempSync(join(tmpdir(), 'konor-run-'))
      const streams = [OUT, ERR].filter(stream => !isatty(stream))
      // Both lead to one place: through one pipe they stay in order.
      const isOne = streams.length === 2 && isSamePlace()
      const pipes = new Map<number, Pipe>()
      for (const stream of isOne ? [ERR] : streams)
        pipes.set(stream, await openPipe(join(folder, String(stream))))
      const shared = pipes.get(ERR)
      if (isOne && shared !== undefined) pipes.set(OUT, shared)
      return new ProgramOutput(clock, pipes)
    } catch {
      // As on a disk that is read-only, /tmp included.
      return new ProgramOutput(clock, new Map())
    } finally {
      if (folder !== undefined) rmSync(folder, { recursive: true, force: true })
    }
  }

  private constructor(clock: Clock, pipes: ReadonlyMap<number, Pipe>) {
    this.#clock = clock
    this.stdio = ['inherit', pipes.get(OUT)?.writeEnd ?? 'inherit', pipes.get(ERR)?.writeEnd ?? 'inherit']
    const apart = new Map([...pipes].map(([stream, pipe]) => [pipe, stream as typeof OUT | typeof ERR]))
    this.#writeEnds = [...apart.keys()].map(({ writeEnd }) => writeEnd)
    this.#passed = Promise.all([...apart].map(([pipe, stream]) => this.#pass(pipe, stream)))
  }

  /** The program has its own copies of our ends, or was not started: the pipes end with it. */
  handedOver(): void {
    for (const writeEnd of this.#writeEnds) closeSync(writeEnd)
  }

  /** Resolves when all that the program wrote was passed on, and soon when a child that it left behind writes on. */
  async passed(): Promise<void> {
    let cancel = (): void => undefined
    const late = new Promise<void>(resolve => (cancel = this.#clock.startTimer(REST_MS, resolve)))
    await Promise.race([this.#passed, late])
    cancel()
  }

  /** The last lines that it wrote to its standard error, or else to its standard output. */
  lastLines(): string {
    return this.#lines[ERR].text() || this.#lines[OUT].text()
  }

  async #pass({ readEnd }: Pipe, stream: typeof OUT | typeof ERR): Promise<void> {
    const reader = new Socket({ fd: readEnd, readable: true, writable: false })
    // A child that the program leaves behind may hold the pipe open: that must not keep us alive.
    reader.unref()
    try {
      for await (const chunk of reader as AsyncIterable<Buffer>) {
        this.#lines[stream].add(chunk)
        await this.#write(stream, chunk)
      }
    } catch {
      // Nobody reads our output any more: the program is to hear of it when it writes again.
      reader.destroy()
    }
  }

  async #write(stream: number, chunk: Buffer): Promise<void> {
    for (let at = 0; at < chunk.length;)
      try {
        at += await writeTo(stream, chunk, at)
      } catch (thrown) {
        if (!(thrown instanceof Error && 'code' in thrown && thrown.code === 'EAGAIN')) throw thrown
        await new Promise<void>(resolve => this.#clock.startTimer(FULL_PIPE_MS, resolve))
      }
  }
}

interface Pipe {
  readonly readEnd: number
  readonly writeEnd: number
}

/** A program that has changed its user may still open it. */
async function openPipe(path: string): Promise<Pipe> {
  await execute('mkfifo', ['-m', '0622', path])
  const readEnd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
  return { readEnd, writeEnd: openSync(path, constants.O_WRONLY) }
}

function isSamePlace(): boolean {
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

/** What is kept of an output: more than a long stack trace. */
const KEPT_BYTES = 16_384
/** What is told of it: it has to fit into a reason, with what is said before it. */
const LINES_MAX = 8
const QUOTE_LENGTH_MAX = 800

/** Colours, and other orders to a terminal. */
// eslint-disable-next-line no-control-regex
const ORDERS = /\u001b(?:\[[0-9;?]*[ -/]*[@-~]|\][^\u0007\u001b]*(?:\u0007|\u001b\\)?|[@-_])/g
/** Frames of a stack, and what Node writes below them: what went wrong stands above. */
const FRAME = /^\s+at .*[)\d]$|^\s+\.\.\. \d+ (?:more|common frames)|^Node\.js v[\d.]+$/

/** The end of what a program writes. */
export class LastLines {
  #kept = Buffer.alloc(0)

  add(chunk: Buffer): void {
    const all = chunk.length >= KEPT_BYTES ? chunk : Buffer.concat([this.#kept, chunk])
    this.#kept = Buffer.from(all.subarray(-KEPT_BYTES))
  }

  /** The last lines that say something, without colours. A text that is too long begins with `…`. */
  text(): string {
    const lines = this.#kept
      .toString('utf8')
      .replaceAll(ORDERS, '')
      .split(/[\r\n]+/)
      .map(line => line.trimEnd())
      .filter(line => line !== '' && !FRAME.test(line))
    let kept = lines.slice(-LINES_MAX)
    while (kept.length > 1 && kept.join('\n').length > QUOTE_LENGTH_MAX) kept = kept.slice(1)
    const text = kept.join('\n')
    return text.length <= QUOTE_LENGTH_MAX ? text : `…${text.slice(1 - QUOTE_LENGTH_MAX).toWellFormed()}`
  }
}
