import { summarizeDiff } from '../../core/diff/diff-text.ts'
import { diffValues } from '../../core/diff/diff-values.ts'
import type { DiffPart } from '../../core/diff/value-diff.ts'
import type { FleetDiffView } from '../../core/contract/fleet-views.ts'
import type { DiffView, EntryDiff } from '../../core/contract/views.ts'
import { visibleText } from '../../lib/text/printable-text.ts'
import type { CliIo } from '../cli-io.ts'
import { type Paint, textDiffLines } from './change-text.ts'
import { mayChange } from '../../core/contract/deployment-views.ts'
import { previewText } from './deployment-text.ts'
import { withNodeScopeNames, noEffectText } from '../../core/contract/value-text.ts'

interface Io extends Pick<CliIo, 'paint' | 'masksDiffs'> {
  /** Keys whose values are never printed. */
  readonly hiddenKeys?: ReadonlySet<string>
}

/** Large enough for a reviewer to read a whole change. */
const BOUNDS = { lengthMax: 120, widthMax: 240, linesMax: 1_000 }

const MARKS = { added: '+', removed: '-', changed: '~' } as const
const STYLES = { '+': 'green', '-': 'red', '~': 'yellow' } as const

interface Section {
  readonly title: string
  /** Labels of the two sides. Both default to the title. */
  readonly sides?: readonly [string, string]
  readonly changes: readonly EntryDiff[]
  /** The default source path. Values from other paths are annotated. */
  readonly path?: string
  /** Shows only the length of added and removed texts, because they are declared elsewhere. */
  readonly isBrief?: boolean
}

/** Renders a diff: the declared ConfigSets first, then the effective changes for each group's processes. */
export function renderDiff(diff: DiffView, io: Io): string {
  const reported = new Set(diff.sets.flatMap(({ changes }) => changes.map(fingerprint)))
  const parts = [
    ...diff.sets.map(({ path, changes }) => section({ title: `configset${path}`, changes, path }, io)),
    ...(diff.pruned ?? []).map(path => `${io.paint('red', `configset${path} is deleted`)}\n`),
    ...(diff.documents ?? []).map(({ address, changes }) =>
      section({ title: address, changes, path: address }, io),
    ),
    ...nodeMoveLines(diff).map(line => `${line}\n`),
    ...diff.groups.filter(one => one.overriddenBy === undefined).map(one => groupSection(one, reported, io)),
    ...withNodeScopeNames(diff).flatMap(({ name, overriddenBy }) =>
      overriddenBy === undefined
        ? []
        : `${io.paint('yellow', visibleText(noEffectText(name, overriddenBy)))}\n`,
    ),
    ...(diff.hidden ?? []).map(
      group => `group/${group}: changes not shown, because the group includes paths that you cannot read\n`,
    ),
  ].filter(part => part !== '')
  const { deployments = [] } = diff
  const plans = deployments.map(previewText).join('')
  const edits = diff.sets
    .map(({ path, kept }) =>
      kept ? `${visibleText(`configset${path} keeps the edit of ${namesText(kept)}`)}\n` : '',
    )
    .join('')
  if (parts.length > 0 || deployments.some(mayChange)) return parts.join('') + edits + plans
  return edits + plans + (diff.changed ? 'only metadata differs\n' : 'no changes\n')
}

/** Renders the differences between two named sides. Returns an empty string if there are none. */
export function renderChanges(
  sides: readonly [string, string],
  changes: readonly EntryDiff[],
  io: Io,
): string {
  return section({ title: '', sides, changes, path: sides[1] }, io)
}

/** Maximum number of names in a sentence. JSON output has all of them. */
const NAMES_MAX = 10

/** Lists the nodes that a changed selector adds and removes, on one line each. */
export function nodeMoveLines({ nodes = [] }: DiffView): readonly string[] {
  const line = (group: string, names: readonly string[], what: string): readonly string[] => {
    const count = names.length === 1 ? '1 node' : `${names.length} nodes`
    return names.length === 0 ? [] : [`group/${group} ${what} ${count}: ${namesText(names)}`]
  }
  return nodes.flatMap(({ group, joining, leaving }) => [
    ...line(group, joining, 'gains'),
    ...line(group, leaving, 'immediately loses'),
  ])
}

export function namesText(names: readonly string[]): string {
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : ''
  return `${names.slice(0, NAMES_MAX).join(', ')}${more}`
}

/** Renders what a takeover would change on the nodes, and lists the nodes for which that is unknown. */
export function renderFleetDiff({ groups, look: recovery }: FleetDiffView, io: Io): string {
  const parts = groups.map(({ group, policy, running, changes }) => {
    const title = `group/${group}`
    const sides = [
      `${title}: revision ${running}, running on the nodes`,
      `${title}: this central's data, to roll out with policy ${policy}`,
    ] as const
    if (changes === undefined)
      return `${sides[0]}, differs from this central's data; ${recovery === undefined ? 'central cannot compare their values' : 'no node has reported its values yet'}\n`
    if (changes.length === 0) return `${title}: no running value changes\n`
    return section({ title, sides, changes }, io)
  })
  if (recovery === undefined) return parts.join('')
  const listed = (names: readonly string[], what: string): string =>
    names.length === 0 ? '' : `${what}: ${namesText(names)}\n`
  const reported = `${recovery.told} of ${recovery.told + recovery.unheard.length + recovery.tooOld.length} nodes have reported their revisions`
  return [
    ...parts,
    groups.length === 0 && recovery.told > 0
      ? `${reported}, and none runs a revision that this central lacks\n`
      : `${reported}\n`,
    listed(
      recovery.unheard,
      'not reported (agents connect here only while they cannot reach an active central)',
    ),
    listed(recovery.tooOld, 'not reported (these agents are too old, and may revert without a rollout)'),
    listed(
      recovery.unknownNodes,
      'nodes that joined after the backup (they keep their configuration and need a new token)',
    ),
    listed(
      recovery.unknownGroups,
      'groups that nodes joined after the backup (they stay unchanged there and need new tokens)',
    ),
  ].join('')
}

/**
 * Renders a group's changes that were not already shown under a ConfigSet. Most changes reach processes as declared.
 */
function groupSection(
  { group, variant, changes: all }: DiffView['groups'][number],
  reported: ReadonlySet<string>,
  io: Io,
): string {
  const changes = all.filter(change => !reported.has(fingerprint(change)))
  const same = all.length - changes.length
  const title = `group/${group} (effective${variant === undefined ? '' : ` where ${variant}`})`
  if (variant !== undefined && all.length === 0) return `${io.paint('bold', title)}: no change\n`
  const others = section({ title, changes, isBrief: true }, io)
  const uses = all
    .map(({ key, usedBy }) => (usedBy ? visibleText(`  ${key} is referenced by ${namesText(usedBy)}\n`) : ''))
    .join('')
  if (same === 0) return others + uses
  const keys = same === 1 ? '1 key changes' : `${same.toLocaleString('en')} keys change`
  const sources = sourceLines(all.filter(change => reported.has(fingerprint(change))))
  return `${others}${io.paint('bold', title)}: ${keys} as shown above\n${sources}${uses}`
}

/** Lists the path that supplies each value, because several changed paths can have the same key. */
function sourceLines(changes: readonly EntryDiff[]): string {
  const keysByPath = new Map<string, string[]>()
  for (const { key, from } of changes)
    if (from !== undefined)
      keysByPath
        .set(from, keysByPath.get(from) ?? [])
        .get(from)
        ?.push(key)
  return [...keysByPath].map(([path, keys]) => visibleText(`  from ${path}: ${namesText(keys)}\n`)).join('')
}

function fingerprint({ key, before, after }: EntryDiff): string {
  return JSON.stringify([key, before, after])
}

function section(of: Section, io: Io): string {
  const { title, sides = [title, title], changes } = of
  if (changes.length === 0) return ''
  const head = [io.paint('bold', `--- ${sides[0]}`), io.paint('bold', `+++ ${sides[1]}`)]
  return [...head, ...changes.flatMap(change => changeLines(change, of, io))]
    .map(line => `${line}\n`)
    .join('')
}

function changeLines(change: EntryDiff, { path, isBrief = false }: Section, io: Io): readonly string[] {
  const { key, from, op } = change
  const isHidden = io.hiddenKeys?.has(key) === true
  const { parts, unshown } = diffValues(io.masksDiffs && !isHidden ? change : { ...change, isHidden }, BOUNDS)
  const more = unshown === 0 ? [] : [`… and ${unshown.toLocaleString('en')} more changes in ${key}`]
  const origin = from === undefined || from === path ? '' : `from ${from}`
  const lines = parts.map((part, at) => {
    const [first, ...others] = partLines(part, key, at === 0 ? origin : '', io.paint)
    return isBrief && op !== 'changed' ? [first ?? ''] : [first ?? '', ...others]
  })
  return [...lines.flat(), ...more]
}

function partLines(part: DiffPart, key: string, origin: string, paint: Paint): readonly string[] {
  const { path, op, before, after, note, text } = part
  const showsNote = before !== undefined && after !== undefined
  const annotations = [...(showsNote && note !== undefined ? [note] : []), ...(origin === '' ? [] : [origin])]
  const comment = annotations.length === 0 ? '' : paint('dim', `  # ${annotations.join('; ')}`)
  const line = (mark: keyof typeof STYLES, value = ''): string =>
    paint(STYLES[mark], visibleText(`${mark}${path}${value === '' ? '' : `: ${value}`}`))
  if (text !== undefined)
    return [`${line(MARKS[op], summarizeDiff(text))}${comment}`, ...textDiffLines(text, paint)]
  if (op !== 'changed') return [`${line(MARKS[op], before ?? after)}${comment}`]
  if (before === undefined || after === undefined) return [`${line('~', note)}${comment}`]
  // A change inside a value needs only one line, which includes its location.
  return path === key
    ? [line('-', before), `${line('+', after)}${comment}`]
    : [`${line('~', `${before} → ${after}`)}${comment}`]
}
