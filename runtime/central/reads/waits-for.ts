import { type Need, needOf } from '../../../policies/vocabulary/guards.ts'
import type { PolicyContext } from '../../../policies/vocabulary/context.ts'
import type { StateConfig } from '../../../actors/vocabulary/chart.ts'
import { activeStates, guardsOf } from '../../engine/awaits-person.ts'
import { type ActorRecord, contextOf } from '../../kernel/actor-record.ts'

/**
 * What a rollout waits for, as a sentence: told from the guards of the state that its policy is in, or else by what the
 * chart says of that state, so that it is true of every policy. Undefined when there is nothing to say.
 *
 * @param absent nodes of the group that no counter has.
 * @param missing names the programs that are not there.
 */
export function waitsFor(
  run: ActorRecord<'policy-run'>,
  absent: number,
  missing: () => string | undefined,
): string | undefined {
  const context = contextOf(run)
  const states = activeStates(run)
  const need = states
    .flatMap(guardsOf)
    .map(guard => needOf(guard, context))
    .find(one => one !== undefined)
  if (need === undefined) return described(states, context)
  if (need.done >= need.nodes) return undefined
  if (context.offered?.nodes === 0)
    return context.counts.nodes === 0
      ? 'the group has no nodes: it goes on when one joins'
      : `no node had the labels of this wave when it began: give up (konor rollout abort ${context.group})`
  if ((context.counts.missing ?? 0) > 0) {
    const programs = missing()
    if (programs !== undefined) return `${shortOf(need)}; ${programs}: it goes on when that runs`
  }
  return need.able < need.nodes ? outOfReach(need, context, absent) : shortOf(need)
}

function described(states: readonly StateConfig[], context: PolicyContext): string | undefined {
  const { group, calendar, verdict, findings = [] } = context
  const said = states.find(({ description }) => description !== undefined)?.description
  if (said === undefined) return undefined
  const why = calendar?.open === false ? calendar.reason : null
  const found =
    verdict === undefined || verdict === null || findings.length === 0 ? [] : [findings.join('; ')]
  const text = said.replaceAll(/`(konor rollout [a-z]+)`/g, (_, command: string) => `${command} ${group}`)
  return [text, ...(why === null ? [] : [why]), ...found].join(': ')
}

function shortOf({ phase, nodes, done }: Need): string {
  return `needs ${nodes} that have ${phase} it, ${done} ${done === 1 ? 'has' : 'have'}`
}

function outOfReach({ nodes }: Need, { group, counts }: PolicyContext, absent: number): string {
  const live = counts.nodes - counts.offline
  const gone = counts.offline + absent
  const refused = counts.rejected === 0 ? '' : `, ${counts.rejected} rejected it`
  const abort = `give up (konor rollout abort ${group})`
  // Policies do without absent nodes, so only one that names a number can ask for more nodes than there are.
  const way =
    counts.offline > 0
      ? `start the missing ones, remove those that will not return (konor node remove NAME), or ${abort}`
      : `start more, or ${abort} and let the policy ask for fewer`
  return `needs ${nodes}, ${live} ${areOrIs(live)} live, ${gone} ${areOrIs(gone)} gone${refused}: ${way}`
}

function areOrIs(count: number): string {
  return count === 1 ? 'is' : 'are'
}
