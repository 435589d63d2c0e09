// The verdicts of a group's rollouts. Each is stored once, and can then only turn into harmed.

import { SINCE } from '../domain/fold-version.ts'
import type { Revision } from '../domain/revision.ts'
import type { On } from '../domain/statechart.ts'
import type { LaterHarm, Verdict } from '../domain/verdict.ts'
import { openRoutes } from './broken-routes.ts'
import type { GroupContext, GroupEvent } from './context.ts'

type Verdicts = Pick<GroupContext, 'verdicts'>

export function storedVerdict(group: Verdicts | undefined, revision: Revision | null): Verdict | undefined {
  return group?.verdicts?.find(one => one.revision === revision)
}

export const verdictUpdates = {
  storeVerdict(context: GroupContext, { verdict }: On<GroupEvent, 'ROLLOUT_JUDGED'>): Verdicts {
    if (storedVerdict(context, verdict.revision) !== undefined) return {}
    const listed = new Set(context.revisions.map(({ revision }) => revision))
    return { verdicts: [verdict, ...(context.verdicts ?? [])].filter(one => listed.has(one.revision)) }
  },
  markHarmed: (context: GroupContext, { revision, basis }: On<GroupEvent, 'HARMED'>): Verdicts =>
    withHarm(context, [revision], basis),
  markHarmedByRoutes: (context: GroupContext, { at }: On<GroupEvent, 'ROUTES_JUDGED'>): Verdicts =>
    at.fold < SINCE.verdictsAreStored
      ? {}
      : withHarm(
          context,
          openRoutes(context).map(({ revision }) => revision),
          'failure-after-commit',
        ),
}

/** A harmed verdict keeps its first basis. No harm can follow the commit of a rollout that was stopped. */
function withHarm({ verdicts = [] }: Verdicts, revisions: readonly Revision[], basis: LaterHarm): Verdicts {
  const turns = (one: Verdict): boolean =>
    revisions.includes(one.revision) && one.result !== 'harmed' && one.basis !== 'stopped'
  return verdicts.some(turns)
    ? { verdicts: verdicts.map(one => (turns(one) ? { ...one, result: 'harmed', basis } : one)) }
    : {}
}
