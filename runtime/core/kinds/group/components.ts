import {
  array,
  boolean,
  digest,
  integer,
  liveness,
  mapOf,
  nullable,
  object,
  oneOf,
  ref,
  type Schema,
  text,
  time,
  renamed,
} from '../../manifest/json-schema.ts'
import { owningNamespace } from '../plain-kind.ts'

/** Paths for which a group runs a version other than the head. */
export const heldPaths = array(
  object(
    { path: text(), pinned: nullable(integer), head: integer },
    { job: text('the job that may still roll out the head version') },
  ),
)

const pin = object({ version: integer, digest })

const revision = object(
  { revision: integer, digest, at: time, pins: mapOf(pin) },
  {
    outcome: text(),
    kind: text(),
    restores: { ...integer, description: 'the earlier revision whose content this revision restores' },
    job: text(),
    by: text(),
    reason: text('why the revision was rolled back'),
  },
)

const rollout = object(
  {
    revision: integer,
    state: text(),
    policy: text(),
    by: {
      ...oneOf('programs', 'agents'),
      description:
        'whose acknowledgements the rollout uses: `agents` only if no process reads the group on any node',
    },
    phase: text(),
    job: text(),
    counts: mapOf(integer),
    startedAt: time,
  },
  {
    reason: text(),
    waitsFor: text('a sentence that describes what the rollout is waiting for, omitted if it is not waiting'),
    unproved: text(
      'why the policy is not verified: its check reached a limit, or it is marked as unverified',
    ),
    needsPerson: {
      ...boolean,
      description: 'true if the rollout continues only after a resume, a promote or a thaw',
    },
    wave: object({
      index: integer,
      of: integer,
      target: text('a node count, a percentage or a label selector'),
      nodes: integer,
      has: integer,
      applied: integer,
      failed: integer,
    }),
    until: { ...time, description: 'when the rollout automatically continues or times out' },
    deadlineAt: { ...time, description: 'same as `until`' },
  },
)

/** Token labels of a node, or a group's selector. */
export const nodeLabels = object(
  { labels: mapOf(text()) },
  {
    namespace: text('the Namespace whose nodes are selected, omitted for nodes that belong to no Namespace'),
  },
)

export const via = { ...oneOf('token', 'labels'), description: 'how the node joined the group' }

const group = object(
  {
    name: text(),
    sets: array(text()),
    policy: text(),
    labels: mapOf(text()),
    state: oneOf('steady', 'rolling', 'paused', 'degraded'),
    committed: nullable(ref('Revision')),
    held: heldPaths,
    counts: object(
      {
        nodes: integer,
        live: integer,
        has: { ...integer, description: 'the number of nodes that the committed revision was delivered to' },
        applied: {
          ...integer,
          description: 'the number of nodes where at least one process acknowledged the committed revision',
        },
        programs: {
          ...integer,
          description: 'the number of nodes with a known process that reads the group',
        },
      },
      { absent: integer },
    ),
  },
  {
    namespace: owningNamespace,
    absentAfter: text('how long a node can be offline before rollouts stop waiting for it'),
    processes: array(text('a process that every node must run')),
    selector: nodeLabels,
    reason: text(),
    candidate: ref('Revision'),
    previous: ref('Revision'),
    rollout: ref('Rollout'),
    ...renamed('wentBack', 'rolledBack', {
      ...object(
        { job: text(), outcome: text('rolled-back, aborted or failed') },
        { revision: integer, reason: text() },
      ),
      description: 'the latest change of the group, if it was rolled back or failed',
    }),
    frozen: text("a sentence that describes since when a freeze has blocked this group's rollouts"),
  },
)

/** One process instance, as reported by its node. */
export const processFields = {
  process: text(),
  instance: text('empty for an expected process that is not running'),
  revision: nullable(integer),
  state: oneOf('running', 'gone', 'refused', 'stale'),
  since: time,
}
export const optionalProcessFields = {
  ...renamed(
    'said',
    'message',
    text('why the process rejected the revision, or its last output before it exited'),
  ),
  baking: { ...boolean, description: 'true until the process has run the candidate for the full bake time' },
  restarts: { ...integer, description: 'how many times the process restarted on the candidate' },
}

const groupNode = object(
  {
    node: text(),
    liveness,
    staged: nullable(integer),
    active: nullable(integer),
    digest: nullable(digest),
    activation: integer,
    stale: boolean,
    processes: array(object(processFields, optionalProcessFields)),
    programs: oneOf('running', 'missing', 'none'),
    since: time,
  },
  {
    via,
    absent: {
      ...boolean,
      description: 'true if the node is absent. Rollouts do not wait for it until it returns',
    },
    draining: {
      ...boolean,
      description: 'true if the node is drained. It stays on its current revision, and rollouts skip it',
    },
    offered: { ...boolean, description: 'false until the rollout reaches the node' },
    control: {
      ...boolean,
      description:
        'true for a control node, which stays on its current revision for comparison with the canary nodes',
    },
    progress: object({ revision: integer, phase: text() }, { reason: text() }),
    fallback: object({ from: integer, reason: text() }),
  },
)

/** The REST response schemas for groups. */
export const groupComponents: Readonly<Record<string, Schema>> = {
  Group: group,
  GroupNode: groupNode,
  Revision: revision,
  Rollout: rollout,
}
