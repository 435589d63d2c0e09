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

/** Paths of which a group runs another version than the head. */
export const heldPaths = array(
  object(
    { path: text(), pinned: nullable(integer), head: integer },
    { job: text('the job that may still bring the head') },
  ),
)

const pin = object({ version: integer, digest })

const revision = object(
  { revision: integer, digest, at: time, pins: mapOf(pin) },
  {
    outcome: text(),
    kind: text(),
    restores: { ...integer, description: 'the revision whose content it put back' },
    job: text(),
    by: text(),
    reason: text('why it went back'),
  },
)

const rollout = object(
  {
    revision: integer,
    state: text(),
    policy: text(),
    by: {
      ...oneOf('programs', 'agents'),
      description: 'whose word decides: that of agents only where no program reads the group on any node',
    },
    phase: text(),
    job: text(),
    counts: mapOf(integer),
    startedAt: time,
  },
  {
    reason: text(),
    waitsFor: text('what it waits for, as a sentence; left out where nothing is missing'),
    unproved: text('why its policy is not proved: it is bounded, or used as unverified'),
    needsPerson: {
      ...boolean,
      description: 'it goes on only when somebody resumes or promotes it, or thaws the cluster',
    },
    wave: object({
      index: integer,
      of: integer,
      target: text('a number of nodes, a share, or labels'),
      nodes: integer,
      has: integer,
      applied: integer,
      failed: integer,
    }),
    until: { ...time, description: 'when it goes on, or gives up, by itself' },
    deadlineAt: { ...time, description: 'the same as `until`' },
  },
)

/** What a token binds to a node, and what a group selects by. */
export const nodeLabels = object(
  { labels: mapOf(text()) },
  { namespace: text('whose machines; left out for those of the cluster itself') },
)

export const via = { ...oneOf('token', 'labels'), description: 'how the node came to the group' }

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
        has: { ...integer, description: 'nodes whose agent serves what is committed' },
        applied: { ...integer, description: 'nodes where at least one program said that it applied it' },
        programs: { ...integer, description: 'nodes where a program is known that reads the group' },
      },
      { absent: integer },
    ),
  },
  {
    namespace: owningNamespace,
    absentAfter: text('how long a node may be offline before the group does without it'),
    processes: array(text('a program that each node should run')),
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
    frozen: text('since when a freeze holds up what rolls out or waits here, as a sentence'),
  },
)

/** One instance of a program, as its node knows it. */
export const processFields = {
  process: text(),
  instance: text('empty for a program that is expected and does not run'),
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
  baking: { ...boolean, description: 'true while it has not yet run the candidate for a whole bake' },
  restarts: { ...integer, description: 'how often it restarted on the candidate' },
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
    absent: { ...boolean, description: 'gone, and not counted until it returns' },
    draining: { ...boolean, description: 'counted no more; it goes on with what it has' },
    offered: { ...boolean, description: 'false while a rollout has not reached it' },
    control: { ...boolean, description: 'keeps what it has, so that others are compared with it' },
    progress: object({ revision: integer, phase: text() }, { reason: text() }),
    fallback: object({ from: integer, reason: text() }),
  },
)

/** What REST answers of a group. */
export const groupComponents: Readonly<Record<string, Schema>> = {
  Group: group,
  GroupNode: groupNode,
  Revision: revision,
  Rollout: rollout,
}
