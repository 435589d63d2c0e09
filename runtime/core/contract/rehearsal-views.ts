import {
  array,
  type Infer,
  integer,
  mapOf,
  narrow,
  object,
  oneOf,
  opaque,
  text,
  time,
} from '../manifest/json-schema.ts'
import type { RehearsalEnd } from '../rehearsals/rehearsal-outcome.ts'
import type { RehearsalReport } from '../rehearsals/rehearsal-report.ts'
import { codedError } from './job-views.ts'

export const rehearsalSchema = object(
  {
    id: text(),
    state: oneOf('running', 'done', 'cancelled', 'failed'),
    by: text(),
    createdAt: time,
    /** Numbers of requested and completed seeds. */
    wanted: integer,
    runs: integer,
    ends: narrow<Readonly<Record<RehearsalEnd, number>>>(mapOf(integer)),
    notes: array(text("a difference between the real cluster and the rehearsal's model")),
  },
  {
    finishedAt: time,
    /** Set once the rehearsal has ended or been canceled. Covers the completed seeds. */
    report: opaque<RehearsalReport>(),
    error: codedError,
  },
)
/** A rehearsal on a central. */
export interface RehearsalView extends Infer<typeof rehearsalSchema> {}

export type RehearsalState = RehearsalView['state']
