import { once } from 'node:events'
import process from 'node:process'
import { constants } from 'node:os'
import { printableText } from '../lib/ports/printable-text.ts'
import type { Settings } from './settings/resolve-settings.ts'

export type Style = 'red' | 'green' | 'yellow' | 'cyan' | 'dim' | 'bold'

const CODES: Readonly<Record<Style, number>> = { red: 31, green: 32, yellow: 33, cyan: 36, dim: 2, bold: 1 }

/** What a command says, and where: answers on standard output, everything else on standard error. */
export interface CliIo {
  /** A part of the answer, as it stands. */
  out(text: string): void
  /** A part of a long answer: waits until the reader has taken what came before. */
  outWhenRead(text: string): Promise<void>
  /** A note for a person, with a line break; silent with `-q`. */
  note(text: string): void
  /** A detail, only with `-v`. */
  detail(text: string): void
  /** One line that replaces the one before, where a person watches; undefined clears it. */
  progress(line: string | undefined): void
  /** Several lines that replace those before, where a person watches; undefined clears them. */
  frame(lines: readonly string[] | undefined): void
  readonly watched: boolean
  /**
   * Whether answers go to a terminal: what looks like a secret is covered there, since others may look on. A script
   * gets it.
   */
  readonly covered: boolean
  paint(style: Style, text: string): string
}

/**
 * The terminal of this process. Colours only where a terminal shows them and nobody said no. All text passes here, and
 * none of it can steer the terminal; a pipe gets the answer to the byte.
 */
export function createIo(settings: Settings): CliIo {
  const quiet = settings.isOn('quiet')
  const verbose = settings.isOn('verbose')
  const plain =
    settings.isOn('no-color') || Boolean(process.env['NO_COLOR']) || process.env['TERM'] === 'dumb'
  const watched = process.stderr.isTTY === true && !quiet
  const answer = (text: string): string => (process.stdout.isTTY === true ? printableText(text) : text)
  let hasProgress = false
  let framed = 0
  const clear = (): void => {
    if (hasProgress) process.stderr.write('\r\x1b[K')
    // Up to where the frame begins, and everything below is gone.
    if (framed > 0) process.stderr.write(`\x1b[${framed}A\r\x1b[J`)
    hasProgress = false
    framed = 0
  }
  const width = (): number => Math.max(20, (process.stderr.columns ?? 80) - 1)
  const fitting = (line: string): string => printableText(line).replaceAll('\n', ' ').slice(0, width())
  return {
    watched,
    covered: process.stdout.isTTY === true,
    out(text) {
      clear()
      process.stdout.write(answer(text))
    },
    async outWhenRead(text) {
      clear()
      if (!process.stdout.write(answer(text))) await once(process.stdout, 'drain')
    },
    note(text) {
      clear()
      if (!quiet) process.stderr.write(`${printableText(text)}\n`)
    },
    detail(text) {
      clear()
      if (verbose) process.stderr.write(`${printableText(text)}\n`)
    },
    progress(line) {
      clear()
      if (line === undefined || !watched) return
      process.stderr.write(fitting(line))
      hasProgress = true
    },
    frame(lines) {
      clear()
      if (lines === undefined || !watched) return
      const shown = lines
        .flatMap(line => wrapped(line, width()))
        .slice(0, Math.max(5, (process.stderr.rows ?? 24) - 1))
      process.stderr.write(shown.map(line => `${fitting(line)}\n`).join(''))
      framed = shown.length
    },
    paint: (style, text) =>
      plain || process.stdout.isTTY !== true ? text : `\x1b[${CODES[style]}m${text}\x1b[0m`,
  }
}

/** Splits a line at spaces, so that the terminal neither wraps nor hides the end of it. */
export function wrapped(line: string, width: number): readonly string[] {
  if (line.length <= width) return [line]
  const parts = line.match(new RegExp(`\\S.{0,${width - 3}}(?=\\s|$)|\\S{${width - 2}}`, 'gs')) ?? []
  return parts.map((part, index) => `${index === 0 ? '' : '  '}${part.trimEnd()}`)
}

/** What central accepts, and takes for a mistake. */
export function tellWarnings(
  io: Pick<CliIo, 'note'>,
  { warnings = [] }: { readonly warnings?: readonly string[] },
): void {
  for (const warning of warnings) io.note(`warning: ${warning}`)
}

/**
 * Ctrl-C ends a command that only watches; people should know that what it watched goes on. Answers how to end that;
 * until then the process ends at the first Ctrl-C, after `text`.
 */
export function tellOnInterrupt(io: CliIo, text: string): () => void {
  const leave = (): void => {
    io.progress(undefined)
    io.note(text)
    process.exit(128 + constants.signals.SIGINT)
  }
  process.once('SIGINT', leave)
  return () => void process.off('SIGINT', leave)
}
