import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { type CliIo, outputWidth, wrapLine } from '../cli-io.ts'
import type { Column } from '../../core/kinds/column.ts'
import { visibleText } from '../../lib/text/printable-text.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { ageText } from '../../lib/text/age.ts'
import { usageError } from '../arguments.ts'
import { layOutTable } from './lay-out-table.ts'

export type OutputFormat = 'table' | 'wide' | 'json' | 'jsonl' | 'yaml' | 'name' | 'svg' | 'xstate'

/** A command's result, as data and as text. */
export interface Printable {
  /** The result as data. An array is printed as a list. */
  readonly data: unknown
  /** `kind/name` of each resource, for `-o name`. */
  readonly names: readonly string[]
  /** The human-readable form. `isRedacted` and `masksDiffs` are the redaction flags of `CliIo`. */
  readonly text: (isWide: boolean, isRedacted: boolean, masksDiffs?: boolean) => string
  /** Explains that a list is cut off. `konor get` prints it to standard error. */
  readonly note?: string
  /** The result as a diagram, if supported. */
  readonly svg?: () => Promise<string>
  /** The result as XState code, if it is a statechart. */
  readonly xstate?: () => Promise<string>
}

/** A list of resources, shown as a table. */
export function printableList<Row>(
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  nameOf: (row: Row) => string,
): Printable {
  return { data: rows, names: rows.map(nameOf), text: isWide => renderTable(rows, columns, isWide) }
}

/** One resource, shown as a single-row table. */
export function printableItem<Row>(row: Row, columns: readonly Column<Row>[], name: string): Printable {
  return { data: row, names: [name], text: isWide => renderTable([row], columns, isWide) }
}

/** Prints a result to standard output. A list in JSON is `{ items, next }`, as in the API. */
export async function print(io: CliIo, format: OutputFormat, printable: Printable): Promise<void> {
  const { data, names, text } = printable
  switch (format) {
    case 'json':
      return io.out(`${JSON.stringify(withListEnvelope(data), null, 2)}\n`)
    case 'jsonl':
      return io.out(
        [data]
          .flat()
          .map(item => `${JSON.stringify(item)}\n`)
          .join(''),
      )
    case 'yaml': {
      const { yamlText } = await import('../../lib/text/yaml-text.ts')
      return io.out(yamlText(withListEnvelope(data)))
    }
    case 'name':
      return io.out(names.map(name => `${name}\n`).join(''))
    case 'svg':
    case 'xstate': {
      const drawn = printable[format]
      if (drawn === undefined) throw noDrawing(format)
      return io.out(await drawn())
    }
    default:
      return io.out(text(format === 'wide', io.redacts, io.masksDiffs))
  }
}

export function noDrawing(format: OutputFormat): KonorError {
  return usageError(`this command does not support -o ${format}`)
}

function withListEnvelope(data: unknown): unknown {
  return Array.isArray(data) ? { items: data, next: null } : data
}

/** Every table leaves room for the indent of a titled one. */
const INDENT = '  '

/**
 * Renders an aligned table. An empty cell shows `-`. Without rows, only the headings are printed.
 * On a terminal, the table fits the width unless `isWide` is set.
 * @param below extra lines under a row, which are not aligned to the columns
 */
export function renderTable<Row>(
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  isWide: boolean,
  below: (row: Row) => readonly string[] = () => [],
): string {
  const shown = columns
    .filter(column => isWide || column.wide !== true)
    .filter(({ sparse, cell }) => sparse !== true || rows.some(row => cell(row) !== undefined))
    .map(column => (isWide ? column : compact(column)))
  const texts = shown.map(({ title, cell, minor = false }) => ({
    cells: [title, ...rows.map(row => cellText(cell(row)))],
    isMinor: minor,
  }))
  const layout = layOutTable(texts, isWide ? Infinity : outputWidth() - INDENT.length)
  const [heading = '', ...aligned] = layout.rows
  const footer =
    layout.hidden.length === 0
      ? []
      : wrapLine(`(-o wide also shows ${layout.hidden.join(', ')})`, Math.max(20, outputWidth()))
  return [heading, ...rows.flatMap((row, at) => [aligned[at] ?? '', ...below(row)]), ...footer]
    .map(line => `${line}\n`)
    .join('')
}

/** Returns a column as it appears without `-o wide`. */
function compact<Row>({
  title,
  cell,
  brief,
  age,
  lengthMax = Infinity,
  minor = false,
}: Column<Row>): Column<Row> {
  const nowMs = nodeClock.wallMs()
  return {
    title: age ?? title,
    minor,
    cell(row) {
      const text = String((brief ?? cell)(row) ?? '')
      if (age !== undefined) return ageText(text, nowMs)
      return text.length > lengthMax ? `${text.slice(0, lengthMax - 1).toWellFormed()}…` : text
    },
  }
}

function cellText(value: string | number | boolean | null | undefined): string {
  const text = value === null || value === undefined || value === '' ? '-' : String(value)
  // Line breaks and color codes in a cell would break the alignment.
  return visibleText(text).replace(/[\n\t]/g, ' ')
}

/** Renders a table indented under its title, or nothing if it has no rows. */
export function titledTable<Row>(
  title: string,
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  isWide: boolean,
): string {
  if (rows.length === 0) return ''
  const table = renderTable(rows, columns, isWide)
  return title === '' ? table : `${title}\n${table.replace(/^/gm, INDENT).trimEnd()}\n`
}

/** Joins the parts that are not empty. Each part ends with a line break, so a blank line separates them. */
export function paragraphs(parts: readonly string[]): string {
  return parts.filter(part => part !== '').join('\n')
}
