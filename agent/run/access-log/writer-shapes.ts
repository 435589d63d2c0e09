import { LineShape, type Status } from './line-shape.ts'
import type { FieldsLine, Poll, Reading } from './log-entry.ts'

export const LAYOUTS_MAX = 256
export const HELD_LINES_MAX = 256
export const HELD_MS = 30_000

interface HeldLine {
  readonly line: FieldsLine
  readonly shape: LineShape
  readonly poll: Poll
}

/** Keeps one shape for each layout of a log, and holds a line with two readings until its shape is known. */
export class WriterShapes {
  /** By layout, least recently used first. */
  readonly #shapes = new Map<string, LineShape>()
  /** Oldest first. */
  #held: HeldLine[] = []

  /** Returns the reading of this line, or of the oldest held line if this one displaces it. */
  read(line: FieldsLine, poll: Poll): Reading | undefined {
    const shape = this.#shapes.get(line.layout) ?? new LineShape()
    this.#shapes.delete(line.layout)
    this.#shapes.set(line.layout, shape)
    if (this.#shapes.size > LAYOUTS_MAX) this.#shapes.delete(this.#shapes.keys().next().value ?? '')
    shape.learn(line)
    const [held, status] = [{ line, shape, poll }, shape.read(line)]
    if (status !== undefined) return readingOf(held, status)
    const oldest = this.#held.push(held) > HELD_LINES_MAX ? this.#held.shift() : undefined
    return oldest && readingOf(oldest, lateStatusOf(oldest))
  }

  /** Ends a poll. Returns the held lines that are now readable, and those that have waited too long. */
  release(nowMs: number): readonly Reading[] {
    const readings: Reading[] = []
    this.#held = this.#held.filter(held => {
      const status = lateStatusOf(held)
      if (status === undefined && nowMs - held.poll.atMs < HELD_MS) return true
      readings.push(readingOf(held, status))
      return false
    })
    return readings
  }
}

function lateStatusOf({ line, shape }: HeldLine): Status | undefined {
  return shape.read(line) ?? shape.readAsCommon(line)
}

function readingOf({ line, poll: { revision } }: HeldLine, found: Status | undefined): Reading {
  const { method, path, userAgent, requestAt, isQuoted } = line
  if (found === undefined) return { revision, method, path, userAgent, status: undefined }
  const distance = found.at - requestAt
  const place = `field ${Math.abs(distance)} ${distance < 0 ? 'before' : 'after'}`
  const shape = `text with the status in ${place} the ${isQuoted ? 'quoted request' : 'path'}`
  return { revision, method, path, userAgent, status: found.status, shape }
}
