import { FINDING_GROUPS_MAX } from '../../core/contract/preview-warnings.ts'
import { FINDING_LEVELS, type FindingLevel } from '../../core/contract/protection-codes.ts'
import type { DoctorView, FindingView } from '../../core/contract/protection-views.ts'
import { EVIDENCE_LIMIT, evidenceText } from '../../core/contract/service-evidence.ts'
import { formatNames } from '../../lib/text/format-names.ts'
import { visibleText } from '../../lib/text/printable-text.ts'
import { type CliIo, wrapLine } from '../cli-io.ts'

/** Maximum different findings that are printed for one code and level. */
const VARIANTS_MAX = 3
const STYLES = { fail: 'red', warn: 'yellow', note: 'dim' } as const
const WHERE_TO_FIX = "A YAML fix belongs in the Group's spec, unless its comment names another place"
const INDENT = ' '.repeat(6)

interface Layout {
  readonly io: Pick<CliIo, 'paint'>
  /** Prints every finding, every name and the fixes of notes. */
  readonly isWide: boolean
  readonly width: number
  /** Prints one line for each service. */
  readonly showsEvidence?: boolean
}

interface Found extends FindingView {
  readonly subject: string
}

/** Prints each finding once, with the groups that have it, the most severe first. */
export function renderDoctor({ groups, central, skipped }: DoctorView, layout: Layout): string {
  const all: readonly Found[] = [
    ...groups.flatMap(({ name, protection }) => protection.map(one => ({ ...one, subject: name }))),
    ...central.map(one => ({ ...one, subject: 'central' })),
  ]
  const lines = FINDING_LEVELS.flatMap(level =>
    [
      ...Map.groupBy(
        all.filter(one => one.level === level),
        ({ code }) => code,
      ).values(),
    ].flatMap(same => linesOfCode(same, layout)),
  )
  const hasFixes = groups.some(({ protection }) => protection.some(({ level }) => level !== 'note'))
  const evidence = (layout.isWide || layout.showsEvidence === true ? groups : []).flatMap(
    ({ name, evidence: own = [] }) =>
      own.map(
        one => `${groups.length > 1 ? `${name}: ` : ''}${visibleText(one.process)}: ${evidenceText(one)}`,
      ),
  )
  return [
    ...(evidence.length > 0 ? [...evidence, EVIDENCE_LIMIT] : []),
    ...lines,
    ...(hasFixes ? [WHERE_TO_FIX] : []),
    ...skipped.map(text => `skipped ${text}`),
    summaryOf(groups, central),
  ]
    .map(line => `${line}\n`)
    .join('')
}

function linesOfCode(same: readonly Found[], { io, isWide, width }: Layout): readonly string[] {
  const variants = [...Map.groupBy(same, ({ text }) => text).values()]
  const shown = isWide ? variants : variants.slice(0, VARIANTS_MAX)
  const namesOf = (some: readonly Found[]): string =>
    formatNames([...new Set(some.map(({ subject }) => subject))], isWide ? Infinity : FINDING_GROUPS_MAX)
  const lines = shown.flatMap(equal =>
    equal.slice(0, 1).flatMap(({ level, code, text, fix, subject }) => {
      const [first, ...rest] = wrapLine(`${code}  ${namesOf(equal)}: ${text}`, width - INDENT.length)
      const label = equal.every(one => one.fix === fix) ? 'fix' : `fix for ${subject}`
      const details = [
        ...rest.map(line => line.trimStart()),
        ...(level === 'note' && !isWide ? [] : [`${label}: ${fix}`]),
      ]
      return [`${io.paint(STYLES[level], level)}  ${first}`, ...details.map(line => INDENT + line)]
    }),
  )
  const others = variants.slice(shown.length).flat()
  return others.length === 0
    ? lines
    : [...lines, `${INDENT}also in ${namesOf(others)}: use -o wide to list each`]
}

function summaryOf(groups: DoctorView['groups'], central: readonly FindingView[]): string {
  const having = (level: FindingLevel) =>
    groups.filter(({ protection }) => protection[0]?.level === level).length
  const [failing, warned] = [having('fail'), having('warn')]
  const counts = [
    ...(failing > 0 ? [`${failing} with a fail`] : []),
    ...(warned > 0 ? [`${warned} with only warnings`] : []),
    ...(groups.length > failing + warned ? [`${groups.length - failing - warned} ok`] : []),
  ]
  const warnings = central.filter(({ level }) => level !== 'note').length
  const ofCentral =
    warnings === 0 ? '' : `. Central has ${warnings} ${warnings === 1 ? 'warning' : 'warnings'}`
  const checked = `${groups.length} ${groups.length === 1 ? 'group' : 'groups'} checked`
  return `${checked}${counts.length === 0 ? '' : `: ${counts.join(', ')}`}${ofCentral}`
}
