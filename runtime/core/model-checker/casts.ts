import type { ProgramsThere } from '../../../actors/vocabulary/counts.ts'

type Labels = Readonly<Record<string, string>>

/** A node as a rollout finds it. */
export interface CastNode {
  readonly node: string
  readonly labels: Labels
  /** Default: a program runs there. */
  readonly programs?: ProgramsThere
  /** Its program may end and come back. */
  readonly isFragile?: boolean
  /** Its process may hang, restart or crash in a loop. Such a node never goes offline, which keeps the search small. */
  readonly isUnstable?: boolean
}

/** The groups that a policy is played with. */
export interface Casts {
  /** The one that stories are best told with comes first. */
  readonly all: readonly (readonly CastNode[])[]
  /** The labels of a node matter also after it was chosen: an offer counts nodes for each value of a label. */
  readonly keepsLabels: boolean
}

/** Selectors that get a node of their own. States behind further ones are reached by no play, and that is told. */
const SELECTORS_MAX = 8

/**
 * Groups in which each thing that a policy can ask of a node is true of some and false of others. For each `where`
 * that it names there is a group with one such node, one with two, and one with none; each `perLabel` gets two values.
 * Beside those, small groups: no node, one node, no programs, some programs, and programs that end, hang or restart.
 *
 * @param asked the machine and the options.
 */
export function castsFor(asked: unknown, size: number): Casts {
  const selectors = distinct(fieldsIn(asked, 'where').filter(isLabels)).slice(0, SELECTORS_MAX)
  const spread = distinct(fieldsIn(asked, 'perLabel').filter(label => typeof label === 'string'))
  const labelled = (labels: readonly Labels[], count: number): readonly CastNode[] =>
    Array.from({ length: count }, (_, place) => ({
      node: `n${place + 1}`,
      labels: {
        ...Object.fromEntries(spread.map(label => [label, place % 2 === 0 ? 'a' : 'b'])),
        ...labels[place],
      },
    }))
  const filled = (labels: readonly Labels[]) => labelled(labels, Math.max(size, labels.length + 1))
  const plain = (count: number) =>
    Array.from({ length: count }, (_, place) => ({ node: `n${place + 1}`, labels: {} }))
  const pair = labelled([Object.assign({}, ...selectors.toReversed()) as Labels], 2)
  const all = [
    filled(selectors),
    // A number of nodes is chosen by name: here the first in line has other labels.
    filled(selectors).map((one, place, nodes) => ({ ...one, labels: nodes.at(-1 - place)?.labels ?? {} })),
    ...selectors.map(twice => labelled([...selectors, twice], selectors.length + 2)),
    ...selectors.map(missing => filled(selectors.filter(one => one !== missing))),
    plain(size),
    pair.slice(0, 1),
    [],
    pair.map(one => ({ ...one, programs: 'none' as const })),
    pair.map((one, place) => (place === 0 ? one : { ...one, programs: 'none' as const })),
    pair.map(one => ({ ...one, isFragile: true })),
    pair.map(one => ({ ...one, isUnstable: true })),
  ]
  return { all: distinct(all), keepsLabels: spread.length > 0 }
}

/** The first line of a story. A group of the usual size without anything special needs no word. */
export function openingOf(cast: readonly CastNode[], size: number): string {
  const names = cast.map(({ node, labels, programs }) => {
    const marks = Object.entries(labels).map(([label, value]) => `${label}=${value}`)
    if (programs === 'none') marks.push('no process')
    return marks.length === 0 ? node : `${node} (${marks.join(', ')})`
  })
  if (cast.length === size && names.every((name, place) => name === cast[place]?.node))
    return 'a rollout starts'
  return `a rollout starts in a group ${cast.length === 0 ? 'without nodes' : `of ${names.join(', ')}`}`
}

/** The values of every field of this name, however deep. */
function fieldsIn(value: unknown, name: string): readonly unknown[] {
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, inner]) => [
    ...(key === name ? [inner] : []),
    ...fieldsIn(inner, name),
  ])
}

function isLabels(value: unknown): value is Labels {
  return (
    typeof value === 'object' && value !== null && Object.values(value).every(one => typeof one === 'string')
  )
}

function distinct<T>(values: readonly T[]): T[] {
  return [...new Map(values.map(value => [JSON.stringify(value), value])).values()]
}
