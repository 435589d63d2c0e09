import type { EntryDiff, HistoryView } from '../../core/contract/views.ts'
import { type CliIo, outputWidth } from '../cli-io.ts'
import type { Column } from '../../core/kinds/column.ts'
import { formatChange, formatChanges, type FormattedChange } from './change-text.ts'
import { renderTable } from './print.ts'
import { firstLineOf } from '../../core/contract/change-message.ts'
import { flagSummary } from '../../core/contract/flag-status.ts'
import { noEffectText, uncheckedText } from '../../core/contract/value-text.ts'
import { requestLines } from './job-text.ts'
import { namesText } from './render-diff.ts'

type Io = Pick<CliIo, 'paint' | 'masksDiffs'>

/** One change in a version, or a version without changes. */
interface Row extends FormattedChange {
  readonly version: HistoryView
}

/** A reason can contain a crash message, and every row is as wide as the longest. `-o wide` shows all of it. */
const REASON_LENGTH_MAX = 60

const columns: readonly Column<Row>[] = [
  { title: 'VERSION', cell: ({ version }) => version.version },
  { title: 'TIME', age: 'AGE', cell: ({ version }) => version.at },
  { title: 'BY', cell: ({ version }) => version.by },
  { title: 'CHANGE', cell: ({ line }) => line },
  { title: 'JOB', cell: ({ version }) => version.job, minor: true },
  {
    title: 'OUTCOME',
    cell: ({ version }) => outcomeText(version, Infinity),
    brief: ({ version }) => outcomeText(version, REASON_LENGTH_MAX),
  },
  {
    title: 'PROMOTED-FROM',
    cell: ({ version: { promotedFrom: from } }) => from && `${from.path}@${from.version}`,
    sparse: true,
  },
  { title: 'DIGEST', cell: ({ version }) => version.digest, wide: true },
]

const messageColumn: Column<Row> = {
  title: 'MESSAGE',
  cell: ({ version }) => firstLineOf(version.message ?? ''),
}

/** A pipe gets these columns. A terminal has no room for them, so it gets lines under the row. */
const requestColumns: readonly Column<Row>[] = [
  { title: 'REQUEST', cell: ({ version }) => version.request?.id, sparse: true },
  { title: 'AUTHORS', cell: ({ version }) => version.request?.authors.join(','), sparse: true },
  { title: 'APPROVERS', cell: ({ version }) => version.request?.approvers.join(','), sparse: true },
  { title: 'TITLE', cell: ({ version }) => version.request?.title, sparse: true },
]

/** Renders a path's versions: the author, the old and new value of each key, and the outcome. */
export function renderHistory(versions: readonly HistoryView[], isWide: boolean, io: Io): string {
  const isPiped = outputWidth() === Infinity
  const rows = versions.flatMap(version => rowsOf(version, isWide, isPiped, io))
  const shown = versions.some(({ message }) => message !== undefined) ? [...columns, messageColumn] : columns
  return renderTable(rows, isPiped ? [...shown, ...requestColumns] : shown, isWide, ({ below }) =>
    below.map(line => `    ${line}`),
  )
}

function rowsOf(
  version: HistoryView,
  isWide: boolean,
  isPiped: boolean,
  { paint, masksDiffs }: Io,
): readonly Row[] {
  const { changes = [], changed = 0, deleted } = version
  const options = { paint, context: 1 }
  const shown = masksDiffs ? changes : changes.map(change => ({ ...change, isHidden: false }))
  const unnamed = changed - changes.length
  const formatted = [
    ...(deleted ? [{ line: 'deleted', below: [] }] : []),
    ...(isWide
      ? shown.flatMap(change => formatChange(change, options))
      : formatChanges(isPiped ? shown : shown.map(withFlagSummary), options)),
    ...(unnamed > 0 ? [{ line: `and ${unnamed} more keys`, below: [] }] : []),
  ]
  return (formatted.length === 0 ? [{ line: '', below: [] }] : formatted).map(({ line, below }, at, all) => ({
    version,
    line,
    below: !isPiped && at === all.length - 1 ? [...below, ...requestLines(version.request)] : below,
  }))
}

function withFlagSummary(change: EntryDiff): EntryDiff {
  const after = change.op === 'added' ? flagSummary(change.after) : undefined
  return after === undefined ? change : { ...change, after }
}

function outcomeText(version: HistoryView, reasonLengthMax: number): string {
  const text = deliveryText(version, reasonLengthMax)
  return version.outcome?.undone === true ? `${text} (undone)` : text
}

/** Returns `committed in payments-prod, aborted in ledger` or `failed: …`. Empty if the job has expired. */
function deliveryText({ outcome, overridden = [], unchecked }: HistoryView, reasonLengthMax: number): string {
  if (outcome === undefined) return ''
  const { state, reason, groups } = outcome
  const reached = groups.filter(({ group }) => !overridden.some(one => one.group === group))
  const hidden = overridden.map(({ group, by }) => noEffectText(group, by))
  const inGroups = (wanted: string): string[] => {
    const names = reached.filter(one => one.outcome === wanted).map(({ group }) => group)
    return names.length === 0 ? [] : [`${wanted} in ${names.join(', ')}`]
  }
  if (groups.some(one => one.outcome === 'committed'))
    return [
      ...hidden,
      ...['committed', 'pending', 'rolled-back', 'aborted', 'failed'].flatMap(inGroups),
      ...(unchecked === undefined ? [] : [uncheckedText(namesText(unchecked))]),
    ].join(', ')
  if (state === 'succeeded') return 'stored'
  if (reason === undefined) return state
  const isCut = reason.length > reasonLengthMax
  return `${state}: ${isCut ? `${reason.slice(0, reasonLengthMax - 1).toWellFormed()}…` : reason}`
}
