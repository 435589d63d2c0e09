import {
  anyValue,
  array,
  type Infer,
  integer,
  mapOf,
  object,
  oneOf,
  ref,
  text,
  time,
} from '../manifest/json-schema.ts'
import type { GroupView } from './group-views.ts'
import type { NodeView } from './node-views.ts'
import type { JobDiff } from './job-views.ts'

export const auditSchema = object(
  {
    id: text('TIMELINE-SEQ.K'),
    /** The epoch of the central that wrote it. */
    epoch: integer,
    at: time,
    actor: text(),
    action: text(),
    resource: text(),
    outcome: oneOf('accepted', 'refused'),
    detail: mapOf(anyValue),
  },
  {
    code: text(),
    traceId: text(),
    ip: text("the caller's IP address"),
    message: text('the change message'),
    /** Set for a step of a change request, while that is retained. */
    request: object({ title: text(), resources: array(text('the address of a resource that it changes')) }),
    /** Set only with `?diff=true`, while the job is retained. */
    diff: ref<JobDiff>('JobDiff'),
  },
)
export interface AuditView extends Infer<typeof auditSchema> {}

export const eventSchema = object({
  id: text('TIMELINE-SEQ.K'),
  type: text(),
  at: time,
  address: text(),
  data: mapOf(anyValue),
})
/** One public event. `id` is `TIMELINE-SEQ.K`, where K counts the events of one record. */
export interface EventView extends Infer<typeof eventSchema> {}

export const resetSchema = object({
  id: text('the position where the stream continues, as TIMELINE-SEQ.K'),
  groups: array(ref<GroupView>('Group')),
  nodes: array(ref<NodeView>('Node')),
})
export interface ResetView extends Infer<typeof resetSchema> {
  /** Distinguishes a reset from an event inside central. */
  readonly reset: true
}
