import type { RolloutContext } from '../../actors/rollout/context.ts'
import { nodeAddress, rolloutAddress } from '../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { Chosen } from '../../actors/vocabulary/cohort.ts'
import {
  type Counts,
  NO_COUNTS,
  phaseFor,
  recount,
  recountPrograms,
  type Standing,
} from '../../actors/vocabulary/counts.ts'
import { chooseNodes } from '../../policies/kit/choose-nodes.ts'
import { contextOf, isDone, isIn } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { StepExecutor } from './step-runner.ts'

/**
 * Chooses the nodes that a rollout goes to next, from the state as it is when the answer is folded. It walks the
 * group's nodes once for each wave, so that the rollout need not for each fact.
 */
export const cohortStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(({ view }) => {
      const { group, revision } = effect.data as { readonly group: string; readonly revision: number }
      return { event: { type: 'CHOSEN', ...(chosenFor(view, group, revision) as unknown as CborRecord) } }
    }),
  failed: () => ({ type: 'NOT_CHOSEN' }),
}

type CborRecord = Readonly<Record<string, CborValue>>

function chosenFor(view: StateView, group: string, revision: number): Chosen | undefined {
  const record = view.get(rolloutAddress(group, revision))
  if (record === undefined || isDone(record)) return undefined
  const nodes = view
    .listBelow(`sub/${group}/`)
    .filter(one => isIn(one, 'following'))
    .map(one => contextOf(one))
  return chooseFor(contextOf(record), nodes, node => {
    const known = view.get(nodeAddress(node))
    return known === undefined ? {} : contextOf(known).labels
  })
}

/**
 * @param nodes those that the group counts, with the standing that it was told last: the rollout hears of every change
 *   from there.
 */
export function chooseFor(
  rollout: RolloutContext,
  nodes: readonly { readonly node: string; readonly told: Standing }[],
  labelsOf: (node: string) => Readonly<Record<string, string>>,
): Chosen | undefined {
  if (rollout.cohort === undefined) return undefined
  const candidates = nodes.map(({ node, told }) => ({
    name: node,
    offline: told.offline,
    // One that has told nothing yet may have some.
    programs: told.programs ?? 'running',
    counts: !told.offline || phaseFor(told, rollout) !== 'pending',
    labels: () => labelsOf(node),
  }))
  const chosen = chooseNodes(candidates, rollout.cohort)
  const programsOf = (programs: Counts | undefined): Pick<Chosen, 'programs'> =>
    programs === undefined || rollout.programs === undefined ? {} : { programs }
  if (chosen.members === null) return { ...chosen, counts: rollout.counts, ...programsOf(rollout.programs) }
  const members = new Set(chosen.members)
  const offered = nodes.filter(({ node }) => members.has(node))
  const add = (count: typeof recount): Counts =>
    offered.reduce((sum, { told }) => count(sum, rollout, null, told), NO_COUNTS)
  return { ...chosen, counts: add(recount), ...programsOf(add(recountPrograms)) }
}
