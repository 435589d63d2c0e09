// Keeps a full disk, a stalled log collector or a paused terminal from stopping a long-running command.

import { constants, fstatSync, openSync, writeSync } from 'node:fs'
import process from 'node:process'
import { BoundedOutput, type TryWrite } from '../../io/bounded-output.ts'

const RETRY_MS = { stalled: 20, failed: 1_000 } as const
/** How long an exit waits for a reader. */
const EXIT_WAIT_MS = 2_000

type StandardStream = typeof process.stdout | typeof process.stderr

const outputs: BoundedOutput[] = []
let exitDeadlineMs: number | undefined

export const GAP_MESSAGE = 'dropped log lines that could not be written'

export interface OutputOptions {
  /** Formats the line that reports dropped lines, with its line end. */
  readonly describeGap?: (lines: number) => string
  /** A user's program may inherit the streams, and its writes must keep blocking. */
  readonly isInherited?: boolean
}

/**
 * From now on, passes everything that is written to `process.stdout` and `process.stderr` through a `BoundedOutput`.
 * That includes the warnings of Node.js and the command's last error. A working destination still gets each line
 * synchronously, so a crash loses none. Only the first call has an effect.
 */
export function protectOutput(options: OutputOptions = {}): void {
  if (outputs.length > 0) return
  const { describeGap = lines => `${GAP_MESSAGE}: ${lines}\n`, isInherited = false } = options
  const { stdout, stderr } = process
  stderr.write = boundedWrite(new BoundedOutput(nonBlocking(stderr, isInherited), describeGap))
  const [out, err] = [fstatSync(stdout.fd), fstatSync(stderr.fd)]
  // Two queues for one destination would mix their lines.
  stdout.write =
    out.dev === err.dev && out.ino === err.ino
      ? stderr.write.bind(stderr)
      : boundedWrite(new BoundedOutput(nonBlocking(stdout, isInherited), () => ''))
  process.once('exit', () => {
    exitDeadlineMs = performance.now() + EXIT_WAIT_MS
    for (const output of outputs) flushBefore(output, exitDeadlineMs)
  })
}

/** Returns the number of lines that this process has dropped. */
export function droppedLines(): number {
  return outputs.reduce((sum, output) => sum + output.droppedLines, 0)
}

function boundedWrite(output: BoundedOutput): (text: string | Uint8Array, ...rest: unknown[]) => true {
  outputs.push(output)
  let retry: NodeJS.Timeout | undefined
  const flush = (): void => {
    const result = output.flush()
    if (result === 'done') return
    retry ??= setTimeout(() => {
      retry = undefined
      flush()
    }, RETRY_MS[result]).unref()
  }
  return (text, ...rest) => {
    output.add(text)
    if (exitDeadlineMs === undefined) flush()
    else flushBefore(output, exitDeadlineMs)
    const callback = rest.at(-1)
    if (typeof callback === 'function') process.nextTick(callback)
    return true
  }
}

/** Blocks, because timers no longer run during an exit. */
function flushBefore(output: BoundedOutput, deadlineMs: number): void {
  while (output.flush() === 'stalled' && performance.now() < deadlineMs)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2)
}

/**
 * Node.js makes a pipe or socket non-blocking, but every process that shares it can undo that. A private descriptor is
 * safe from them. Without one, the mode is set again before each write.
 */
function nonBlocking(stream: StandardStream, isInherited: boolean): TryWrite {
  const own = reopen(stream)
  const { _handle: handle } = stream as { _handle?: { setBlocking?(isBlocking: boolean): void } }
  return bytes => {
    if (own === undefined && !isInherited) handle?.setBlocking?.(false)
    try {
      return writeSync(own ?? stream.fd, bytes)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return 0
      throw error
    }
  }
}

function reopen({ fd, isTTY }: StandardStream): number | undefined {
  if (!isTTY && !fstatSync(fd).isFIFO()) return undefined
  try {
    return openSync(`/proc/self/fd/${fd}`, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY)
  } catch {
    // The system has no /proc, or the pipe belongs to another user.
    return undefined
  }
}
