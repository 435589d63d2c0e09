import { contextAt } from '../../kernel/actor-record.ts'
import type { GroupRevision } from '../../../actors/group/context.ts'
import { jobAddress, rolloutAddress } from '../../../actors/vocabulary/addresses.ts'
import type { RevisionView } from '../../control/views.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { isoTime } from '../../ports/iso-time.ts'

/** A revision of a group. Who made it, and why it went back, is known as long as its job and rollout are readable. */
export function revisionView(view: StateView, group: string, one: GroupRevision): RevisionView {
  const isUndone = one.outcome === 'rolled-back' || one.outcome === 'aborted'
  const rollout = isUndone ? rolloutAddress(group, one.revision) : undefined
  const reason = rollout && contextAt(view, rollout)?.reason
  const by = one.job === '' ? undefined : contextAt(view, jobAddress(one.job))?.by
  return {
    revision: one.revision,
    digest: one.digest,
    at: isoTime(one.atMs),
    pins: one.pins,
    outcome: one.outcome,
    kind: one.kind,
    ...(one.restores === undefined ? {} : { restores: one.restores }),
    ...(one.job === '' ? {} : { job: one.job }),
    ...(by === undefined ? {} : { by }),
    ...(typeof reason === 'string' ? { reason } : {}),
  }
}
