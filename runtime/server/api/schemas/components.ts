import { enginePreview } from '../../../core/contract/deployment-schemas.ts'
import {
  nodeLabels,
  processFields,
  via,
  optionalProcessFields,
} from '../../../core/kinds/group/components.ts'
import type { Kind } from '../../../core/kinds/kind.ts'
import { APP_STATES } from '../../../network/links/protocol.ts'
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
} from '../../../core/manifest/json-schema.ts'
import { analyticsComponents } from './analytics-components.ts'
import { index, job, warnings } from './job-components.ts'

/** The base version of a key edit. */
export const startVersion: Schema = {
  ...integer,
  description: 'the base version for the change, if groups run different versions',
}
const entryDiff = object(
  { key: text(), op: oneOf('added', 'changed', 'removed') },
  {
    before: anyValue,
    after: anyValue,
    from: text('the ConfigSet that provides the effective value after the change'),
    resealed: {
      ...boolean,
      description: "in a ConfigSet's history, true if a sealed value was only re-encrypted",
    },
  },
)

/** Sealing options of a key edit. */
export const sealing = {
  seal: {
    ...array(text()),
    description: 'new or existing keys to seal. They remain sealed in later changes',
  },
  unseal: { ...array(text()), description: 'sealed keys in `set` to store as plaintext' },
}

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
    ephemeral: { ...boolean, description: 'true if central removes the node after it stops' },
    bound: {
      ...nodeLabels,
      description: 'the token labels among `labels`. Group selectors match only these',
    },
    refusedName: text("the agent's `--name`, if it differs from the name that the node joined with"),
    version: text('the agent version'),
    versionSkew: {
      ...oneOf('behind', 'ahead', 'differs'),
      description:
        "how the agent version compares to central's, omitted if equal. Two builds of one release are `differs`",
    },
  },
)

const gossipStatus = oneOf('alive', 'suspect', 'dead', 'left')

const role = oneOf('leading', 'following', 'looking')

const gossip = object({
  preset: oneOf('lan', 'safe', 'fast', 'wan'),
  address: text("central's gossip address, as IP:PORT"),
  member: text("central's gossip member ID"),
  localHealth: integer,
  detectionBoundMs: integer,
  keys: object(
    {
      generation: integer,
      phase: oneOf('settled', 'installing', 'using', 'removing'),
      primary: text('the ID of the primary key'),
      ids: array(text()),
      waitingFor: array(text('a node name')),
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
    group: text('the group that the token joins'),
    reason: text(
      'why the token is invalid: its group was deleted, or its creator lost the permission to create it',
    ),
    binds: nodeLabels,
    nodes: array(text('a node that recently joined with the token, newest first')),
    ephemeral: {
      ...boolean,
      description: "true if central removes the token's nodes after they stop, which frees their uses",
    },
  },
)

const apiKey = object(
  {
    id: text('the key name, shown as `key/ID` in the audit log'),
    state: oneOf('active', 'revoked', 'expired'),
    readOnly: boolean,
    teams: array(text()),
    by: text(),
  },
  { person: text('the user who owns the key'), createdAt: time, expiresAt: time },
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
      text(
        "a Namespace that must approve the request, because it affects the Namespace's resources or groups",
      ),
    ),
    documents: text('the manifests. List responses omit manifests over 1 MiB'),
    reason: text(),
    job: text(),
    warnings,
    unless: {
      ...mapOf(text()),
      description: 'the actions that the caller may not perform, each with the reason',
    },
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
  { code: text(), traceId: text(), ip: text("the caller's IP address"), message: text('the change message') },
)

const actor = {
  address: text('KIND/NAME'),
  kind: text(),
  state: text('the state in dotted form, such as `rolling.paused`'),
  machine: text('the statechart and version that the actor was created with'),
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
    notes: array(text("a difference between the real cluster and the rehearsal's model")),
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
      wanted: nullable(text('the commit in the repository')),
      applied: nullable(text('the running commit')),
      reason: text('why the application differs from the repository, or empty'),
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
      url: text('the URL of the REST API'),
      behind: integer,
      since: time,
    },
    { unable: text('why this central cannot become the leader now') },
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
        description: 'the nodes that join or leave a group because its selector changes',
      },
      hidden: array(text('a group that is omitted because the caller cannot view some of its ConfigSets')),
      warnings,
    },
  ),
  Effective: object({
    group: text(),
    revision: nullable(integer),
    digest: nullable(digest),
    entries: mapOf(anyValue),
    from: mapOf(text('the ConfigSet that provides the effective value')),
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
    id: text('the position where the stream continues, as TIMELINE-SEQ.K'),
    groups: array(ref('Group')),
    nodes: array(ref('Node')),
  }),
  Token: token,
}

/** Returns every response schema, by its name in the OpenAPI document. */
export function componentsOf(kinds: readonly Kind[]): Readonly<Record<string, Schema>> {
  const all = Object.assign({}, common, ...kinds.map(kind => kind.components)) as typeof common
  const byName = Object.entries(all).sort(([a], [b]) => (a < b ? -1 : 1))
  return { ...Object.fromEntries(byName), ...analyticsComponents }
}

/** Returns the schema of a page, `{ items, next }`. */
export function pageOf(component: string): Schema {
  return object({ items: array(ref(component)), next: nullable(text('the cursor for the next page')) })
}
