import { previewWarnings } from '../core/contract/preview-warnings.ts'
import { once } from 'node:events'
import process from 'node:process'
import { constants } from 'node:os'
import { printableText } from '../lib/text/printable-text.ts'
import type { Settings } from './settings/resolve-settings.ts'

export type Style = 'red' | 'green' | 'yellow' | 'cyan' | 'dim' | 'bold'

const CODES: Readonly<Record<Style, number>> = { red: 31, green: 32, yellow: 33, cyan: 36, dim: 2, bold: 1 }

/** A command's output channels. Results go to standard output, and everything else to standard error. */
export interface CliIo {
  /** Writes part of the result verbatim. */
  out(text: string): void
  /** Writes part of a long result, with backpressure. */
  outWithBackpressure(text: string): Promise<void>
  /** Prints a line for the user. Suppressed by `-q`. */
  note(text: string): void
  /** Prints a line only with `-v`. */
  detail(text: string): void
  /** Replaces the progress line on an interactive terminal. Undefined clears it. */
  progress(line: string | undefined): void
  /** Replaces a multi-line display on an interactive terminal. Undefined clears it. */
  frame(lines: readonly string[] | undefined): void
  readonly watched: boolean
  /**
   * Whether results go to a terminal, where likely secrets are redacted because others may see the screen. Scripts get
   * the real values, except in diffs.
   */
  readonly redacts: boolean
  /** Whether diffs omit likely secrets. That includes pipes, because a pipeline's log has many readers. */
  readonly masksDiffs: boolean
  paint(style: Style, text: string): string
}

/**
 * Creates the I/O of this process. Uses color only on a terminal and unless disabled. Escapes control characters in
 * all terminal output, while a pipe receives the exact bytes.
 */
export function createIo(settings: Settings, reveals = false): CliIo {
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
    // Move up to the start of the frame and erase everything below.
    if (framed > 0) process.stderr.write(`\x1b[${framed}A\r\x1b[J`)
    hasProgress = false
    framed = 0
  }
  const width = (): number => Math.max(20, (process.stderr.columns ?? 80) - 1)
  const fitting = (line: string): string => printableText(line).replaceAll('\n', ' ').slice(0, width())
  return {
    watched,
    redacts: process.stdout.isTTY === true && !reveals,
    masksDiffs: !reveals,
    out(text) {
      clear()
      process.stdout.write(answer(text))
    },
    async outWithBackpressure(text) {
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
        .flatMap(line => wrapLine(line, width()))
        .slice(0, Math.max(5, (process.stderr.rows ?? 24) - 1))
      process.stderr.write(shown.map(line => `${fitting(line)}\n`).join(''))
      framed = shown.length
    },
    paint: (style, text) =>
      plain || process.stdout.isTTY !== true ? text : `\x1b[${CODES[style]}m${text}\x1b[0m`,
  }
}

/** Splits a line at spaces, so that the terminal neither wraps nor truncates it. */
export function wrapLine(line: string, width: number): readonly string[] {
  if (line.length <= width) return [line]
  const parts = line.match(new RegExp(`\\S.{0,${width - 3}}(?=\\s|$)|\\S{${width - 2}}`, 'gs')) ?? []
  return parts.map((part, index) => `${index === 0 ? '' : '  '}${part.trimEnd()}`)
}

/** Prints central's warnings about input that it accepted. */
export function printWarnings(io: Pick<CliIo, 'note'>, result: Parameters<typeof previewWarnings>[0]): void {
  for (const warning of previewWarnings(result)) io.note(`warning: ${warning}`)
}

/**
 * Runs `work`, then clears its progress. On Ctrl-C, prints `text` and exits, to explain that the watched work
 * continues.
 */
export async function withInterruptHint<Result>(
  io: CliIo,
  text: string,
  work: () => Promise<Result>,
): Promise<Result> {
  const leave = (): void => {
    io.progress(undefined)
    io.note(text)
    process.exit(128 + constants.signals.SIGINT)
  }
  process.once('SIGINT', leave)
  try {
    return await work()
  } finally {
    process.off('SIGINT', leave)
    io.progress(undefined)
  }
}

/** Whether results go to a terminal, and not to a pipe or a file. */
export function printsToTerminal(): boolean {
  return process.stdout.isTTY === true
}

/** The width of the terminal that receives results. Infinite for a pipe or a file. */
export function outputWidth(): number {
  return (process.stdout.isTTY === true && process.stdout.columns) || Infinity
}
