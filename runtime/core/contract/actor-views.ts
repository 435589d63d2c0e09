import type { Address } from '../../../actors/domain/address.ts'
import type { Json } from '../../journal/to-json.ts'
import {
  anyValue,
  array,
  boolean,
  type Infer,
  integer,
  narrow,
  number,
  object,
  text,
  time,
} from '../manifest/json-schema.ts'
import { journalIndex } from './job-views.ts'

const fields = {
  address: narrow<Address>(text('KIND/NAME')),
  kind: text(),
  /** Parallel states are joined: `lifecycle.operating + liveness.alive`. */
  state: text('the state in dotted form, such as `rolling.paused`'),
  /** For example `job@1`. */
  machine: text('the statechart and version that the actor was created with'),
  /** True if the actor has finished but is still readable. */
  ended: boolean,
  /** The sequence number of the record that last changed it. */
  changedSeq: integer,
}

export const actorSchema = object({
  ...fields,
  /** The number of armed journaled timers. */
  timers: integer,
})
export interface ActorView extends Infer<typeof actorSchema> {}

const timer = object(
  {
    id: text(),
    /** The due time, in milliseconds of journal time. */
    dueMs: number,
    event: text(),
  },
  { dueAt: time },
)
export interface TimerView extends Infer<typeof timer> {}

export const actorAtSchema = object(
  {
    ...fields,
    /** The statechart's state value: a name, or nested names. */
    value: narrow<Json>(anyValue),
    context: narrow<Json>(anyValue),
    timers: array(timer),
    /** `TIMELINE-SEQ` of the state it was read from. */
    index: journalIndex,
    /** The statechart as data, for drawing. */
    chart: anyValue,
  },
  { waitsFor: text('what an open job, a group or a rollout waits for') },
)
/** An actor at one journal position, with its statechart. */
export interface ActorAtView extends Infer<typeof actorAtSchema> {}

/** An actor with its full context. Digests of secrets are redacted. */
export type ActorDetailView = Omit<ActorAtView, 'index' | 'chart'>
