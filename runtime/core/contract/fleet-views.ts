import { APP_STATES } from '../../network/links/protocol.ts'
import {
  array,
  boolean,
  type Infer,
  integer,
  liveness,
  nullable,
  number,
  object,
  oneOf,
  text,
  time,
} from '../manifest/json-schema.ts'
import { entriesDiff } from './diff-views.ts'

const groupDiff = object(
  {
    group: text(),
    /** The policy that would roll out this data. */
    policy: text(),
    /** The newest revision that was committed to them. */
    running: { ...integer, description: "the revision that the group's nodes run" },
  },
  {
    /** The changes from that revision to this data. Omitted if central cannot read that revision. */
    changes: entriesDiff,
    job: text('after a takeover, the unfinished job that makes these changes'),
  },
)
export interface FleetGroupDiff extends Infer<typeof groupDiff> {}

export const thawSchema = object(
  { frozen: boolean },
  { reverts: { ...array(groupDiff), description: 'after a takeover, the running values that now change' } },
)
export interface ThawView extends Infer<typeof thawSchema> {}

/** In recovery mode, how much of the fleet this central has seen. */
const recovery = object({
  told: { ...integer, description: 'the number of nodes that reported their revisions' },
  unheard: array(text('a node that has not connected')),
  tooOld: array(text('a node whose agent is too old to report its revisions')),
  unknownNodes: array(text("the self-reported name of an agent whose key is not in this central's data")),
  unknownGroups: array(text("a group that a node serves without being a member in this central's data")),
})

export const fleetDiffSchema = object({ changed: boolean, groups: array(groupDiff) }, { look: recovery })
/** The difference between what nodes run and restored or copied data, which a takeover would change. */
export interface FleetDiffView extends Infer<typeof fleetDiffSchema> {}

export const appSchema = object(
  {
    node: text(),
    /** The server's liveness. The last report of an offline server may be outdated. */
    liveness,
    name: text(),
    state: oneOf(...APP_STATES),
    wanted: nullable(text('the commit in the repository')),
    applied: nullable(text('the running commit')),
    reason: text('why the application differs from the repository, or empty'),
    services: array(object({ name: text(), health: text() })),
    /** When the server sent the report. */
    lastSeenAt: time,
  },
  { noRollback: { ...boolean, description: 'true if no earlier healthy release exists' } },
)
/** An application deployed from Git on one server, as `konta status` reports it there. */
export interface AppView extends Infer<typeof appSchema> {}

const gossipMember = object(
  {
    /** Null if no node of this cluster has the member's key. Such a member is not counted. */
    node: nullable(text()),
    member: text(),
    address: text(),
    status: oneOf('alive', 'suspect', 'dead', 'left'),
  },
  {
    /** From the last probe by central that it acknowledged. */
    roundTripMs: number,
  },
)
/** A gossip member as seen by central. */
export interface GossipMemberView extends Infer<typeof gossipMember> {}

export const gossipSchema = object({
  preset: oneOf('lan', 'safe', 'fast', 'wan'),
  address: text("central's gossip address, as IP:PORT"),
  member: text("central's gossip member ID"),
  /** Central's Lifeguard local health score. 0 is healthy. */
  localHealth: integer,
  /** A crash is journaled within this time. A new leader suspects no node before it elapses. */
  detectionBoundMs: integer,
  keys: object(
    {
      generation: integer,
      phase: oneOf('settled', 'installing', 'using', 'removing'),
      primary: text('the ID of the primary key'),
      /** Key IDs, never the keys. */
      ids: array(text()),
      /** A sample of the nodes that the phase waits for. */
      waitingFor: array(text('a node name')),
      waitingForCount: integer,
      /** A node was removed, so a rotation follows automatically. */
      owed: boolean,
    },
    { since: time },
  ),
  /** This cluster's nodes by status, and the number of foreign members. */
  counts: object({ alive: integer, suspect: integer, dead: integer, left: integer, foreign: integer }),
  members: array(gossipMember),
  /** The number of members not shown. */
  membersMore: integer,
})
/** Central's own gossip state and its view of the other members. */
export interface GossipView extends Infer<typeof gossipSchema> {}

const role = oneOf('leading', 'following', 'looking')

export const centralSchema = object(
  {
    name: text(),
    role,
    epoch: integer,
    url: text('the URL of the REST API'),
    /** The number of records that it has not folded yet. */
    behind: integer,
    /** When it entered its role. */
    since: time,
  },
  {
    unable: text('why this central cannot become the leader now'),
    unreached: array(text('a central that this one cannot reach')),
  },
)
export interface CentralView extends Infer<typeof centralSchema> {}

export const healthSchema = object({
  ready: boolean,
  role,
  checks: array(object({ name: text(), ok: boolean, detail: text() })),
  cluster: text(),
  timeline: integer,
  epoch: integer,
  version: text(),
})
export interface HealthView extends Omit<Infer<typeof healthSchema>, 'role'> {
  /** Set in recovery mode, when central accepts no nodes and no writes. The API adds the other roles. */
  readonly role?: 'looking'
}

export const handOverSchema = object({ from: text('the previous leader'), leader: text(), epoch: integer })
/** The result of a handover. `from` equals `leader` if the named central was already the leader. */
export interface HandOverView extends Infer<typeof handOverSchema> {}

export const announcedSchema = object({
  addresses: array(text()),
  linked: {
    ...integer,
    description: 'the number of connected nodes, which receive the announcement within seconds',
  },
  /** They are notified only if central has not moved yet. */
  unlinked: array(text('a disconnected node, which receives the announcement when it reconnects')),
})
export interface AnnouncedView extends Infer<typeof announcedSchema> {}
