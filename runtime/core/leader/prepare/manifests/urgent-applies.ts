// An urgent apply usually comes from a laptop during an incident. Git lacks its changes, so they are edits.

import { configSetAddress } from '../../../../../actors/domain/address.ts'
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import type { ManifestOrigin, VersionEntry } from '../../../../../actors/configset/statechart.ts'
import type { JobContext } from '../../../../../actors/job/context.ts'
import type { ApplyOptions } from '../../../contract/writes.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { MANIFEST_ACTIONS } from '../../commands/declare-body.ts'
import { versionsAt } from '../../job-scope.ts'
import type { JobRequest } from '../../preparation.ts'

/** Maximum number of a path's urgent applies that a merge is compared with. The newest count. */
const URGENT_VERSIONS_MAX = 10

/** Maximum number of keys that a record lists as urgent. A further one blocks a prune, as any other edit does. */
const URGENT_KEYS_MAX = 1_000

export function authorOf({ author, caller }: JobRequest): string {
  return author ?? caller.principal
}

/** A pipeline asks for `keepEdits` or for `request`. Any other apply may come from a laptop. */
export function isPipeline({ keepEdits, keepsByDefault, request }: ApplyOptions): boolean {
  return keepEdits === true && (keepsByDefault !== true || request === true)
}

/**
 * Whether manifests leave the records of these paths unchanged. Only the pipeline's own urgent apply replaces them: it
 * asks for `keepEdits`, and its author wrote one of the records.
 */
export function makesEdits(view: StateView, request: JobRequest, paths: readonly string[]): boolean {
  const { urgent, keepEdits, keepsByDefault } = request.options
  if (urgent !== true || !MANIFEST_ACTIONS.has(request.action)) return false
  return (
    keepEdits !== true ||
    keepsByDefault === true ||
    paths.every(path => recordAuthor(view, path) !== authorOf(request))
  )
}

/** A record from before fold version 34 has no author, but it usually equals the version that its job declared. */
function recordAuthor(view: StateView, path: string): string | undefined {
  const { manifest, manifestOrigin, versions = [] } = contextAt(view, configSetAddress(path)) ?? {}
  return manifestOrigin ? manifestOrigin.by : versions.findLast(({ digest }) => digest === manifest)?.by
}

export function originOf(view: StateView, path: string): ManifestOrigin {
  const by = recordAuthor(view, path)
  return contextAt(view, configSetAddress(path))?.manifestOrigin ?? (by === undefined ? {} : { by })
}

export function urgentKeysField(keys: readonly string[]): Pick<ManifestOrigin, 'urgentKeys'> {
  return keys.length === 0 ? {} : { urgentKeys: [...new Set(keys)].sort().slice(0, URGENT_KEYS_MAX) }
}

export function isUrgentApply(job: JobContext | undefined): job is JobContext {
  return job?.immediate === 'urgent' && job.edits === undefined
}

/** Returns the versions of a path that retained urgent applies declared, newest first. */
export function urgentVersions(view: StateView, path: string): readonly VersionEntry[] {
  return versionsAt(view, path)
    .filter(({ job }) => isUrgentApply(contextAt(view, jobAddress(job))))
    .slice(0, URGENT_VERSIONS_MAX)
}
