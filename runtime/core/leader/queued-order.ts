// A queued job compiles against the heads, so it also delivers the changes of later jobs. It must not deliver a change
// whose own job would have waited for upstream groups.
import type { Head } from '../planner/observed.ts'
import type { Preparation } from './preparation.ts'
import type { JobContext } from '../../../actors/job/context.ts'
import { contextAt } from '../kernel/actor-record.ts'
import { configSetAddress } from '../../../actors/vocabulary/address.ts'
import { jobAddress } from '../../../actors/vocabulary/addresses.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Pin } from '../../../actors/vocabulary/revision.ts'
import { baselineOf } from './baseline.ts'
import { canonicalForm } from '../manifest/canonical-entries.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { GroupOrder } from '../../../actors/vocabulary/group-order.ts'
import { groupNamed } from './state-queries.ts'

/** What a queued job pins instead of the heads. */
export interface OwnVersions {
  readonly heads: Readonly<Record<string, Head>>
  /** The job delivers a later, ordered change, so it must wait for upstream groups itself. */
  readonly carriesOrdered: boolean
}

/**
 * Pins each touched path below the first version of a later, ordered job. An edit whose base was rolled back has no
 * such version. It is rebased together with the later edits, which is safe only if upstream groups also use the path.
 */
export function ownVersions(preparation: Preparation, job: JobContext): OwnVersions {
  const heads: Record<string, Head> = {}
  let carriesOrdered = false
  for (const path of job.touched) {
    const versions = contextAt(preparation.view, configSetAddress(path))?.versions ?? []
    const later = versions.flatMap(({ version, job: id }) => {
      const other = contextAt(preparation.view, jobAddress(id))
      const order = other !== undefined && other.createdSeq > job.createdSeq ? other.plan?.order : undefined
      return order === undefined ? [] : [{ version, id, order }]
    })
    const first = later.at(-1)
    if (first === undefined) continue
    const own = versions.find(({ version }) => version < first.version)
    if (own !== undefined && isUsable(preparation, job, path, own)) {
      heads[path] = own.deleted
        ? { version: own.version, tombstone: true }
        : { version: own.version, digest: own.digest }
      continue
    }
    carriesOrdered = true
    if (later.every(({ order }) => order.every(one => isTestedUpstream(preparation.view, one, path))))
      continue
    const message = `the base of this change was rolled back, and job ${first.id} changes ${path} again after its upstream groups: submit this change again`
    throw new KonorError('KONOR_ENGINE_VERSION_MOVED', message, { details: { path } })
  }
  return { heads, carriesOrdered }
}

/** A version is unusable if it contains a rolled-back value that the job did not set. */
function isUsable(
  preparation: Preparation,
  { edits = [], groups }: JobContext,
  path: string,
  own: Pin,
): boolean {
  if (!edits.some(edit => edit.path === path)) return true
  const baseline = baselineOf(preparation, path, { among: groups, upTo: own.version })
  return baseline === undefined || canonicalForm(baseline).digest === own.digest
}

function isTestedUpstream(view: StateView, { group, upstream }: GroupOrder, path: string): boolean {
  const usesPath = (name: string): boolean => groupNamed(view, name)?.sets.includes(path) === true
  return !usesPath(group) || upstream.some(one => usesPath(one.group))
}
