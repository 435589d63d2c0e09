import type { GroupNodeView } from './views.ts'

/**
 * Where a node stands with one revision; what needs somebody comes first. `has it` is the word of the agent, which
 * serves the revision; `applied` is the word of a program. `gone` and `stale` are said of a program, too.
 */
export const STANDINGS = [
  'refused',
  'gone',
  'offline',
  'stale',
  'suspect',
  'offered',
  'stored',
  'has it',
  'applied',
  'alive',
  'not offered yet',
  'draining',
  'absent',
  'left',
] as const

export type Standing = (typeof STANDINGS)[number]

const TROUBLES = new Set<Standing>(['refused', 'gone', 'offline', 'stale', 'suspect'])

export function isTrouble(standing: Standing): boolean {
  return TROUBLES.has(standing)
}

/** For sorting, the most urgent first. */
export function urgencyOf(standing: Standing): number {
  return STANDINGS.indexOf(standing)
}

const ON_THE_WAY: Readonly<Record<string, Standing>> = {
  staging: 'offered',
  staged: 'stored',
  activated: 'has it',
  rejected: 'refused',
}

export type StandingFacts = Pick<
  GroupNodeView,
  'liveness' | 'progress' | 'active' | 'offered' | 'absent' | 'draining' | 'programs'
> & { readonly processes: readonly Pick<GroupNodeView['processes'][number], 'state'>[] }

/** @param revision the one that is rolled out, or else the committed one; undefined while the group has none. */
export function standingOf(node: StandingFacts, revision: number | undefined): Standing {
  const { liveness, progress, active, offered, absent, draining, processes, programs } = node
  if (absent === true) return 'absent'
  if (draining === true) return 'draining'
  if (liveness === 'offline' || liveness === 'left') return liveness
  const phase = progress?.revision === revision ? progress?.phase : undefined
  if (phase !== undefined && phase !== 'applied') return ON_THE_WAY[phase] ?? 'offered'
  const ill = processes.map(({ state }) => state).find(state => state !== 'running')
  // A program that is gone is trouble, whether or not the rollout has come to its node.
  if (phase === undefined && (offered === false || revision === undefined)) return ill ?? 'not offered yet'
  if (phase === undefined && active !== revision) return 'offered'
  return programs === 'none' ? 'has it' : (ill ?? 'applied')
}

/** Whether a node is in trouble or on its way. Where no program reads the group, a node that has it has arrived. */
export function isAwaited(node: StandingFacts, revision: number | undefined): boolean {
  const is = standingOf(node, revision)
  return isTrouble(is) || is === 'offered' || is === 'stored' || (is === 'has it' && node.programs !== 'none')
}
