import type { DeploymentContext } from '../../../../actors/deployment/context.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../../core/kernel/kernel-state.ts'

const BY_UNSUCCESSFUL_PATH: ActorIndex<'job'> = {
  kind: 'job',
  keysOf: record =>
    (contextOf(record).stackOutcomes ?? [])
      .filter(({ outcome }) => outcome !== 'succeeded')
      .map(({ path }) => path),
}

/** Returns the job that caused an idle deployment's failure. The newest job may be a later plan that was aborted. */
export function failedJobOf(
  view: StateView,
  { path, order, trouble }: DeploymentContext,
): string | undefined {
  if (order !== null || trouble === null || trouble.is === 'drifted') return undefined
  return view
    .listUnder(BY_UNSUCCESSFUL_PATH, path)
    .map(contextOf)
    .filter(job => job.stackOutcomes?.some(one => one.path === path && one.reason === trouble.reason))
    .sort((a, b) => b.createdSeq - a.createdSeq)[0]?.id
}
