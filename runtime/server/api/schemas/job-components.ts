import { deploymentOutcome } from '../../../core/contract/deployment-schemas.ts'
import {
  array,
  boolean,
  digest,
  integer,
  nullable,
  object,
  oneOf,
  text,
  time,
} from '../../../core/manifest/json-schema.ts'

export const index = text('TIMELINE-SEQ')
const codedError = object({ code: text(), message: text() })

const step = object(
  {
    id: text(),
    kind: text(),
    target: text('an actor address'),
    state: oneOf('pending', 'running', 'paused', 'succeeded', 'failed', 'cancelled'),
    attempts: integer,
  },
  { nextAt: time, error: codedError },
)

const groupOutcome = object(
  {
    group: text(),
    revision: nullable(integer),
    outcome: oneOf('pending', 'committed', 'rolled-back', 'aborted', 'unchanged', 'failed'),
  },
  {
    undone: {
      ...integer,
      description: 'the revision that was rolled back. `revision` is then its replacement',
    },
    reason: text(),
  },
)

/** Only in responses to writes. */
export const warnings = array(text('a warning about input that is valid but probably a mistake'))

export const job = object(
  {
    id: text(),
    kind: text(),
    state: oneOf('accepted', 'queued', 'running', 'paused', 'succeeded', 'failed', 'cancelled'),
    plan: object({ digest: nullable(digest), steps: array(step) }),
    groups: array(groupOutcome),
    createdAt: time,
    by: text('the caller: `key/ID` or `system`'),
    index,
  },
  {
    reason: text(),
    deployments: array(deploymentOutcome),
    needsPerson: {
      ...boolean,
      description: 'true if the job continues only after a resume, a promote or a thaw',
    },
    blockedBy: object(
      { job: text('the job at the front of the queue'), group: text('the group whose lock that job holds') },
      { command: text('the command that ends the wait') },
    ),
    summary: text(
      'What the job changed, in one line of at most 200 characters. It contains no values and names only resources that the caller may see. Responses to writes omit it. The wording may change.',
    ),
    supersededBy: text('the ID of the job that replaced this one'),
    finishedAt: time,
    message: text('the change message'),
    traceId: text('W3C trace id'),
    warnings,
  },
)
