// Names the services that may not have run a job's change. Their acknowledgement shows only that it was delivered.

import type { UnloadedService } from '../../../../actors/domain/verdict.ts'
import { storedVerdict } from '../../../../actors/group/verdicts.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { unloadedServices } from '../../../core/leader/unloaded-services.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'

const REASONS: Readonly<Record<UnloadedService['cause'], string>> = {
  never: 'because it loads a change only at its next start',
  unverified: 'because nothing confirms that it loads a change',
  idle: 'because its workloads run no pod',
}

export function untestedServiceNotes(
  view: StateView,
  { outcomes, finishedAtMs }: JobContext,
): readonly string[] {
  const found = outcomes.flatMap(({ group, outcome, revision }) =>
    outcome === 'committed'
      ? servicesOf(view, group, revision, finishedAtMs).map(({ process, cause, node }) => ({
          cause,
          text: `${visibleText(process)}${node === undefined ? '' : ` on ${node}`} in ${group}`,
        }))
      : [],
  )
  return Object.entries(REASONS).flatMap(([cause, reason]) => {
    const services = found.flatMap(one => (one.cause === cause ? one.text : []))
    return services.length === 0 ? [] : `untested: ${keysText(services)}, ${reason}`
  })
}

/** An undo, a rollout without nodes and an old record have no verdict. Their note names the services that run now. */
function servicesOf(
  view: StateView,
  name: string,
  revision: number | null,
  finishedAtMs: number | null,
): readonly UnloadedService[] {
  const group = groupNamed(view, name)
  const verdict = storedVerdict(group, revision)
  if (verdict !== undefined) return verdict.unloaded ?? []
  const untilMs = group?.committed?.revision === revision ? Infinity : (finishedAtMs ?? Infinity)
  return unloadedServices(view, name, revision, untilMs)
}
