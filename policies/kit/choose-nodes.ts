import { digestOfBytes } from '../../actors/vocabulary/canonical/digest.ts'
import type { Amount, Cohort, Reach } from '../../actors/vocabulary/cohort.ts'
import type { ProgramsThere } from '../../actors/vocabulary/counts.ts'

/** A node of a group, as far as it matters for the order of nodes. */
export interface EligibleNode {
  readonly name: string
  /** Not offline, or offered the candidate before it went: it counts. */
  readonly counts: boolean
  readonly offline: boolean
  /** Whether the programs that read the group there run. */
  readonly programs: ProgramsThere
  labels(): Readonly<Record<string, string>>
}

/**
 * The nodes that an offer goes to: those that may have the candidate already, and as many more as it takes. The order
 * is by a hash of salt and name, so that a node keeps its place whatever nodes come and go: ten percent are among the
 * twenty-five that follow, and the next in line replaces one that left. Nodes that are away are passed over until they
 * return.
 *
 * A candidate is tried where programs run: a number of nodes begins with those. A share is taken of them and of the
 * others by themselves, since ten percent of all nodes may be every node that has a program. With
 * `perLabel` the same is done for each value of the label; a node without the label is not chosen.
 */
export function chooseNodes(
  nodes: readonly EligibleNode[],
  { to, control, salt, members: before }: Pick<Cohort, 'to' | 'control' | 'salt' | 'members'>,
): Pick<Cohort, 'members' | 'controls' | 'wanted'> {
  if (before === null || to === '100%') return { members: null, controls: [], wanted: nodes.length }
  const inLine = (programs: ProgramsThere) => orderOf(salt)(nodes.filter(one => one.programs === programs))
  const there = [inLine('running'), inLine('none')]
  // Nodes whose program is gone come with the last wave, which goes to all: there nobody can say how it does.
  const lines = there.flat().length > 0 && !isWhere(to) ? there : [...there, inLine('missing')]
  const amount = amountOf(to)
  const parts = dividedBy(to, lines).flatMap(some => (typeof amount === 'string' ? some : [some.flat()]))
  const known = new Set(before)
  for (const part of parts) for (const { name } of addedOf(part, to, known)) known.add(name)
  return {
    members: [...known].sort(),
    controls: control === undefined ? [] : controlsOf(lines, control, known),
    wanted: parts.reduce((sum, part) => sum + countOf(part, amount), 0),
  }
}

/** Nodes in the order in which they are chosen, a line for each state of their programs. */
type Lines = readonly (readonly EligibleNode[])[]

/** The nodes that a reach takes its amount of: all, those with its labels, or those of each value of its label. */
function dividedBy(to: Reach, lines: Lines): readonly Lines[] {
  if (typeof to !== 'object') return [lines]
  if (isWhere(to)) return [[lines.flat().filter(matching(to.where))]]
  const byValue = new Map<string, EligibleNode[][]>()
  for (const [index, line] of lines.entries())
    for (const node of line) {
      const labels = node.labels()
      const value = Object.hasOwn(labels, to.perLabel) ? labels[to.perLabel] : undefined
      if (value === undefined) continue
      const own = byValue.get(value) ?? lines.map((): EligibleNode[] => [])
      own[index]?.push(node)
      byValue.set(value, own)
    }
  return [...byValue.values()]
}

function addedOf(
  line: readonly EligibleNode[],
  to: Reach,
  known: ReadonlySet<string>,
): readonly EligibleNode[] {
  const others = line.filter(({ name }) => !known.has(name))
  if (isWhere(to)) return others
  const there = line.filter(({ name, counts }) => counts && known.has(name)).length
  return others.filter(({ offline }) => !offline).slice(0, Math.max(0, countOf(line, amountOf(to)) - there))
}

/** The last in line, which will be the last to get it. Where there are programs they are what is compared. */
function controlsOf(lines: Lines, control: Reach, known: ReadonlySet<string>): string[] {
  const chosen = dividedBy(control, lines).flatMap(some => {
    const comparable = some.find(line => line.length > 0) ?? []
    const rest = comparable.filter(({ name, offline }) => !offline && !known.has(name))
    return rest.slice(Math.max(0, rest.length - countOf(comparable, amountOf(control))))
  })
  return chosen.map(({ name }) => name).sort()
}

function isWhere(to: Reach): to is Extract<Reach, { readonly where: unknown }> {
  return typeof to === 'object' && 'where' in to
}

function amountOf(to: Reach): Amount {
  if (isWhere(to)) return '100%'
  return typeof to === 'object' ? to.count : to
}

/** A share is rounded up: the smallest is one node. */
function countOf({ length }: readonly EligibleNode[], amount: Amount): number {
  const count = typeof amount === 'number' ? amount : Math.ceil((length * Number.parseInt(amount, 10)) / 100)
  return Math.min(length, count)
}

function matching(where: Readonly<Record<string, string>>) {
  return (node: EligibleNode): boolean => {
    const labels = node.labels()
    return Object.entries(where).every(([label, value]) => labels[label] === value)
  }
}

function orderOf(salt: string) {
  return (nodes: readonly EligibleNode[]): EligibleNode[] =>
    nodes
      .map(node => ({ node, place: digestOfBytes(Buffer.from(`${salt}/${node.name}`)) }))
      .sort((a, b) => (a.place < b.place ? -1 : 1))
      .map(({ node }) => node)
}
