import { deploymentOutcome, enginePreview } from '../../kinds/deployment/components.ts'
import { nodeLabels, processFields, via, optionalProcessFields } from '../../kinds/group/components.ts'
import type { Kind } from '../../kinds/kind.ts'
import { APP_STATES } from '../../links/protocol.ts'
import {
  anyValue,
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
import { analyticsComponents } from './analytics-components.ts'

const index = text('TIMELINE-SEQ')
/** Where a change of single keys begins. */
export const startVersion: Schema = {
  ...integer,
  description: 'the version that the change starts from, where groups run different ones',
}
const codedError = object({ code: text(), message: text() })
const entryDiff = object(
  { key: text(), op: oneOf('added', 'changed', 'removed') },
  {
    before: anyValue,
    after: anyValue,
    from: text('the path whose value is effective after the change'),
    resealed: {
      ...boolean,
      description: 'in the history of a path, of a sealed value: whether it stayed, and only its seal is new',
    },
  },
)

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
      description: 'the revision that went back, where `revision` is the one that came in its place',
    },
    reason: text(),
  },
)

/** What becomes of values in an edit of keys. */
export const sealing = {
  seal: { ...array(text()), description: 'keys to seal, set here or there already; they stay sealed' },
  unseal: { ...array(text()), description: 'keys of `set` to have in plain, though they were sealed' },
}

/** In answers to writes. */
const warnings = array(text('what is valid, and likely a mistake'))

const job = object(
  {
    id: text(),
    kind: text(),
    state: oneOf('accepted', 'queued', 'running', 'paused', 'succeeded', 'failed', 'cancelled'),
    plan: object({ digest: nullable(digest), steps: array(step) }),
    groups: array(groupOutcome),
    createdAt: time,
    by: text('who asked: `key/ID` or `system`'),
    index,
  },
  {
    reason: text(),
    deployments: array(deploymentOutcome),
    needsPerson: {
      ...boolean,
      description: 'it goes on only when somebody resumes or promotes it, or thaws the cluster',
    },
    blockedBy: object(
      { job: text('the job at the front of the queue'), group: text('the group whose lock that job holds') },
      { command: text('the command that ends the wait') },
    ),
    summary: text(
      'What the job changed, in one line of at most 200 characters. It contains no values and names only resources that the caller may see. Responses to writes omit it. The wording may change.',
    ),
    supersededBy: text('a job'),
    finishedAt: time,
    message: text('why it was asked for'),
    traceId: text('W3C trace id'),
    warnings,
  },
)

const problem = object(
  {
    type: { type: 'string', format: 'uri-reference', description: 'the page that documents the code' },
    title: text(),
    status: integer,
    detail: text(),
    instance: text(),
    code: text('KONOR_AREA_WHAT'),
    retryable: boolean,
    traceId: text('W3C trace id'),
    errors: array(
      object({ message: text() }, { pointer: text('JSON pointer'), file: text(), line: integer }),
    ),
  },
  { details: mapOf(anyValue) },
)

const node = object(
  {
    name: text(),
    id: text(),
    lifecycle: oneOf('joining', 'syncing', 'operating', 'reacting', 'draining', 'left'),
    liveness,
    since: time,
    labels: mapOf(text()),
    platform: mapOf(text()),
    groups: array(
      object(
        {
          group: text(),
          staged: nullable(integer),
          active: nullable(integer),
          digest: nullable(digest),
          stale: boolean,
        },
        { via },
      ),
    ),
    processes: array(object({ group: text(), ...processFields }, optionalProcessFields)),
  },
  {
    ephemeral: { ...boolean, description: 'it is forgotten when it ends' },
    bound: { ...nodeLabels, description: 'those of `labels` that tokens bound: groups select by them' },
    refusedName: text('the `--name` of its agent, where that is another than the node joined with'),
    version: text('of its agent'),
    versionSkew: {
      ...oneOf('behind', 'ahead', 'differs'),
      description: 'to the version of this central, if it is another; builds of one release only differ',
    },
  },
)

const gossipStatus = oneOf('alive', 'suspect', 'dead', 'left')

const role = oneOf('leading', 'following', 'looking')

const gossip = object({
  preset: oneOf('lan', 'safe', 'fast', 'wan'),
  address: text('IP:PORT of central'),
  member: text('the id of central as a member'),
  localHealth: integer,
  detectionBoundMs: integer,
  keys: object(
    {
      generation: integer,
      phase: oneOf('settled', 'installing', 'using', 'removing'),
      primary: text('the id of a key'),
      ids: array(text()),
      waitingFor: array(text('a node')),
      waitingForCount: integer,
      owed: boolean,
    },
    { since: time },
  ),
  counts: object({ alive: integer, suspect: integer, dead: integer, left: integer, foreign: integer }),
  members: array(
    object(
      { node: nullable(text()), member: text(), address: text(), status: gossipStatus },
      { roundTripMs: { type: 'number' } },
    ),
  ),
  membersMore: integer,
})

const token = object(
  {
    id: text(),
    state: oneOf('active', 'exhausted', 'revoked', 'expired', 'invalid'),
    uses: integer,
    used: integer,
    expiresAt: time,
    createdAt: time,
    by: text(),
  },
  {
    group: text('that it adds'),
    reason: text('why it is invalid: its group was deleted, or its creator lost the right to create it'),
    binds: nodeLabels,
    nodes: array(text('one of the last nodes that joined with it, the newest first')),
    ephemeral: { ...boolean, description: 'its nodes are forgotten when they end, and give their use back' },
  },
)

const apiKey = object(
  {
    id: text('its name: the audit has it as `key/ID`'),
    state: oneOf('active', 'revoked', 'expired'),
    readOnly: boolean,
    teams: array(text()),
    by: text(),
  },
  { person: text('whose it is'), createdAt: time, expiresAt: time },
)

const request = object(
  {
    id: text(),
    title: text(),
    state: oneOf('draft', 'pending-review', 'approved', 'published', 'rejected', 'withdrawn', 'stale'),
    author: text('`key/ID`'),
    authors: array(text()),
    changes: array(
      object(
        { path: text(), set: mapOf(anyValue), remove: array(text()) },
        { from: startVersion, ...sealing },
      ),
    ),
    plan: object({ digest: nullable(digest) }),
    approvals: array(object({ by: text(), at: time, digest })),
    needed: integer,
    base: mapOf(integer),
    problems: array(object({ message: text() }, { pointer: text() })),
    createdAt: time,
    changedAt: time,
  },
  {
    affects: array(
      text('a Namespace that has to approve it, because of what it owns or what its groups run'),
    ),
    documents: text('manifests; a list leaves out those over 1 MiB'),
    reason: text(),
    job: text(),
    warnings,
    unless: { ...mapOf(text()), description: 'steps that you may not take, each with the reason' },
  },
)

const audit = object(
  {
    id: text('TIMELINE-SEQ.K'),
    epoch: integer,
    at: time,
    actor: text(),
    action: text(),
    resource: text(),
    outcome: oneOf('accepted', 'refused'),
    detail: mapOf(anyValue),
  },
  { code: text(), traceId: text(), ip: text('from where somebody asked'), message: text('why they asked') },
)

const actor = {
  address: text('KIND/NAME'),
  kind: text(),
  state: text('as people read it: `rolling.paused`'),
  machine: text('the chart and version it was born with'),
  ended: boolean,
  changedSeq: integer,
}

const { heardAt, lastSeenAt } = renamed('heardAt', 'lastSeenAt', time)

const actorDetail = object({
  ...actor,
  value: anyValue,
  context: anyValue,
  timers: array(object({ id: text(), dueMs: { type: 'number' }, event: text() })),
  index,
  chart: anyValue,
})

const entriesDiff = array(ref('EntryDiff'))

const rehearsal = object(
  {
    id: text(),
    state: oneOf('running', 'done', 'cancelled', 'failed'),
    by: text(),
    createdAt: time,
    wanted: integer,
    runs: integer,
    ends: mapOf(integer),
    notes: array(text('what of the cluster is not as the rehearsal takes it to be')),
  },
  { finishedAt: time, report: anyValue, error: object({ code: text(), message: text() }) },
)

const common: Readonly<Record<string, Schema>> = {
  Actor: object({ ...actor, timers: integer }),
  ActorDetail: actorDetail,
  ApiKey: apiKey,
  Audit: audit,
  App: object(
    {
      node: text(),
      liveness,
      name: text(),
      state: oneOf(...APP_STATES),
      wanted: nullable(text('the commit that the repository has')),
      applied: nullable(text('the commit that runs')),
      reason: text('why it is not as the repository says; otherwise empty'),
      services: array(object({ name: text(), health: text() })),
      heardAt,
    },
    { lastSeenAt },
  ),
  Central: object(
    {
      name: text(),
      role,
      epoch: integer,
      url: text('where REST is'),
      behind: integer,
      since: time,
    },
    { unable: text('why it would not take the lead now') },
  ),
  Diff: object(
    {
      changed: boolean,
      groups: array(object({ group: text(), changes: entriesDiff })),
      sets: array(object({ path: text(), changes: entriesDiff })),
    },
    {
      documents: array(object({ address: text(), changes: entriesDiff })),
      deployments: array(enginePreview),
      nodes: {
        ...array(object({ group: text(), joining: array(text()), leaving: array(text()) })),
        description: 'nodes that come to a group, or lose it, because its selector changes',
      },
      hidden: array(text('a group that is left out, since it layers paths that are kept from you')),
      warnings,
    },
  ),
  Effective: object({
    group: text(),
    revision: nullable(integer),
    digest: nullable(digest),
    entries: mapOf(anyValue),
    from: mapOf(text('the path whose value won')),
  }),
  EntryDiff: entryDiff,
  Event: object({
    id: text('TIMELINE-SEQ.K'),
    type: text(),
    at: time,
    address: text(),
    data: mapOf(anyValue),
  }),
  Gossip: gossip,
  Health: object({
    ready: boolean,
    role,
    checks: array(object({ name: text(), ok: boolean, detail: text() })),
    cluster: text(),
    timeline: integer,
    epoch: integer,
    version: text(),
  }),
  Job: job,
  Node: node,
  Plan: object({ digest, plan: anyValue }),
  Problem: problem,
  Rehearsal: rehearsal,
  Request: request,
  Reset: object({
    id: text('TIMELINE-SEQ.K: where the events go on'),
    groups: array(ref('Group')),
    nodes: array(ref('Node')),
  }),
  Token: token,
}

/** Every shape that an answer may have, by the name it has in the OpenAPI document. */
export function componentsOf(kinds: readonly Kind[]): Readonly<Record<string, Schema>> {
  const all = Object.assign({}, common, ...kinds.map(kind => kind.components)) as typeof common
  const byName = Object.entries(all).sort(([a], [b]) => (a < b ? -1 : 1))
  return { ...Object.fromEntries(byName), ...analyticsComponents }
}

/** A page of a list: `{ items, next }`. */
export function pageOf(component: string): Schema {
  return object({ items: array(ref(component)), next: nullable(text('cursor of the next page')) })
}
