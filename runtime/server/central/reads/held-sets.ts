import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { includesVersion, type Pin } from '../../../../actors/domain/revision.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { isFailure } from '../../../../actors/job/context.ts'
import type { HeldView } from '../../../core/contract/views.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { plusField } from '../../../core/leader/committed-values.ts'
import { versionsAt } from '../../../core/leader/job-scope.ts'
import { heldPaths, jobDeliveringHead } from '../../../core/leader/prepare/versions/baseline.ts'

/** Computed on read, so that it never contradicts the heads. */
export function heldSets(view: StateView, group: GroupContext): readonly HeldView[] {
  return heldPaths(view, group).map(held => {
    const pin = group.committed?.pins[held.path]
    const partial = pin && plusField(view, held.path, pin)
    const job = jobDeliveringHead(view, held.path, group.name)
    if (job !== undefined) return { ...held, ...partial, job }
    const missingJob = pin && partial?.plus && jobMissingFrom(view, group.name, held.path, pin)
    return { ...held, ...partial, ...(missingJob !== undefined && { missingJob }) }
  })
}

/** Prefers the newest job that failed in the group. A job that the group undid later has succeeded. */
function jobMissingFrom(view: StateView, group: string, path: string, pin: Pin): string | undefined {
  const versions = versionsAt(view, path)
  const skipped = versions.filter(({ version }) => !includesVersion(pin, version))
  const failed = (skipped.length > 0 ? skipped : versions).find(({ job }) =>
    contextAt(view, jobAddress(job))?.outcomes.some(one => one.group === group && isFailure(one.outcome)),
  )
  return (failed ?? skipped.at(-1))?.job
}
