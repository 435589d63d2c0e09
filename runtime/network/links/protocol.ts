import { desiredStateShape } from '../../../actors/domain/desired-state.ts'
import { claimShape, historyMarkShape } from '../../../actors/domain/history.ts'
import { isMetricName } from '../../../actors/domain/measurement.ts'
import {
  LINK_APP_SERVICES_MAX,
  LINK_APPS_MAX,
  LINK_BLOB_BYTES_MAX,
  LINK_CENTRALS_MAX,
  LINK_DELTAS_MAX,
  LINK_ENVELOPE_BYTES_MAX,
  LINK_ENVELOPE_LABEL_BYTES,
  LINK_ENVELOPES_MAX,
  LINK_GOSSIP_KEYS_MAX,
  LINK_GOSSIP_SEEDS_MAX,
  LINK_GROUPS_MAX,
  LINK_HEARTBEAT_BYTES_MAX,
  LINK_INLINE_BUNDLE_BYTES_MAX,
  LINK_KEY_BYTES,
  LINK_MEASURED_MEANS_MAX,
  LINK_PROOF_BYTES_MAX,
  LINK_RUNS_MAX,
  LINK_TEXT_LENGTH_MAX,
  LINK_VALUE_KEYS_MAX,
} from '../../../actors/domain/message-bounds.ts'
import { nodeReportShape } from '../../../actors/domain/report.ts'
import { ASKED_ROUTES_MAX } from '../../../actors/domain/request-counts.ts'
import { askedRouteShape, nodeRequestsShape } from '../../../actors/domain/request-reports.ts'
import { generationShape } from '../../../actors/domain/revision.ts'
import { traceIdOf } from '../../../actors/domain/trace-id.ts'
import { VALUE_KEY_BYTES } from '../../lib/sealing/value-key.ts'
import { bundleDeltaShape } from './bundle-delta.ts'
import { unknownMessage } from './decode-message.ts'
import { formerKeysAnswerShape, formerKeysQueryShape } from './former-keys.ts'
import { LINK_CHUNK_BYTES } from './link.ts'
import * as wire from '../../../actors/domain/wire.ts'

/**
 * The protocol between agents and central. Each message is one CBOR map whose `t` is its type. `hello` negotiates the
 * version. Unknown fields and messages are ignored, so versions N and N-1 interoperate.
 */
export const LINK_PROTOCOL = { min: 1, max: 1 } as const

/** Entries in a map of labels or platform facts. */
const LABELS_MAX = 64
const keyShape = wire.bytes(LINK_KEY_BYTES, LINK_KEY_BYTES)
const groupsShape = wire.list(LINK_GROUPS_MAX, wire.name)
const offsetShape = wire.integer(0, LINK_BLOB_BYTES_MAX)
/** Per W3C Trace Context 4.3, an invalid one is ignored and never fails a request. */
const traceShape = wire.mapped(wire.shortText, text => (traceIdOf(text) === undefined ? undefined : text))

/** The newest generation of a group that a central signed as committed. */
export const signedGenerationShape = wire.struct({
  ...generationShape.fields,
  timeline: wire.count,
  epoch: wire.count,
  /** An Ed25519 signature over the statement of `committed-proof.ts`. */
  signature: wire.bytes(LINK_PROOF_BYTES_MAX),
})

/** The first message of an agent whose key is not yet known. It may be sent once per token. */
const redeemShape = wire.struct({
  t: wire.oneOf('redeem'),
  token: wire.shortText,
  secret: wire.shortText,
  name: wire.name,
})
export type Redeem = wire.Of<typeof redeemShape>

const peerRevisionShape = wire.struct({
  group: wire.name,
  revision: wire.revision,
  digest: wire.digest,
})
export type PeerRevision = wire.Of<typeof peerRevisionShape>

const rejectingCentralShape = wire.struct({
  address: wire.shortText,
  claim: claimShape,
  /** Whether that central is in recovery mode. */
  isLooking: wire.boolean,
})
export type RejectingCentral = wire.Of<typeof rejectingCentralShape>

/** The first message of a known agent. It also follows a redemption. */
const agentHelloShape = wire.struct({
  t: wire.oneOf('hello'),
  protocol: wire.versionRange(1),
  cluster: wire.shortText,
  name: wire.name,
  /** The highest timeline and epoch that the agent has accepted. A restored central must fence above them. */
  timeline: wire.count,
  epoch: wire.count,
  labels: wire.texts(LABELS_MAX, wire.shortText),
  platform: wire.texts(LABELS_MAX, wire.shortText),
  version: wire.shortText,
  /** Always true. A central of 0.9.0 reads these five. */
  opens: wire.flag,
  variants: wire.flag,
  regroups: wire.flag,
  deltas: wire.flag,
  requests: wire.flag,
  /** The agent's `--name`, if any. Central shows it if the node has a different name. */
  chosenName: wire.optional(wire.name),
  /** Unique per agent start. Two concurrent values reveal two agents with one key. */
  run: wire.optional(wire.shortText),
  /** The latest history position that the agent received, or null if none. */
  history: wire.withDefault(wire.nullable(historyMarkShape), null),
  /** Revisions received from peers since the last welcome. They may be newer than `history`. */
  borrowed: wire.optional(wire.list(LINK_RUNS_MAX, peerRevisionShape)),
  /** A central of this cluster that rejected the agent since its last welcome. */
  met: wire.optional(rejectingCentralShape),
})
export type AgentHello = wire.Of<typeof agentHelloShape>

/**
 * The response to `hello` from a central in recovery mode or after a takeover. It asks what the node runs, and central
 * may then fetch those bundles.
 */
const surveyMessageShape = wire.struct({
  t: wire.oneOf('survey'),
})
export type SurveyMessage = wire.Of<typeof surveyMessageShape>

const groupRunShape = wire.struct({
  group: wire.name,
  /** Digest of the bundle served to its processes, or null before the first. */
  active: wire.nullable(wire.digest),
  /** The highest revision that the node has seen. */
  highest: wire.count,
  proof: wire.optional(signedGenerationShape),
})
export type GroupRun = wire.Of<typeof groupRunShape>

/** The response to `survey`, split across as many messages as needed. */
const runsMessageShape = wire.struct({
  t: wire.oneOf('runs'),
  groups: wire.list(LINK_RUNS_MAX, groupRunShape),
  isLast: wire.boolean,
})
export type RunsMessage = wire.Of<typeof runsMessageShape>

/** Requests the keys for the sealed values in a group's bundles. */
const valueKeysRequestShape = wire.struct({
  t: wire.oneOf('ask-value-keys'),
  group: wire.name,
  ids: wire.list(LINK_VALUE_KEYS_MAX, wire.shortText),
})
export type ValueKeysRequest = wire.Of<typeof valueKeysRequestShape>

/**
 * The agent's full state when the link opens, or else the changed groups. Resent until `recorded` acknowledges its
 * `seq`.
 */
const reportMessageShape = wire.struct({
  ...nodeReportShape.fields,
  t: wire.oneOf('report'),
  traceparent: wire.optional(traceShape),
})
export type ReportMessage = wire.Of<typeof reportMessageShape>

const fetchMessageShape = wire.struct({
  t: wire.oneOf('fetch'),
  digest: wire.digest,
  offset: offsetShape,
})
export type FetchMessage = wire.Of<typeof fetchMessageShape>

const pingMessageShape = wire.struct({
  t: wire.oneOf('ping'),
  n: wire.count,
  /** Agents only: the same statistics as in gossip packets. At most `LINK_HEARTBEAT_BYTES_MAX`. */
  heartbeat: wire.optional(wire.bytes(LINK_HEARTBEAT_BYTES_MAX)),
})
export type PingMessage = wire.Of<typeof pingMessageShape>

/** The mean of one metric that a node's processes measured while running one revision. */
const measuredMeanShape = wire.struct({
  group: wire.name,
  revision: wire.revision,
  metric: wire.textThat(isMetricName, 'the name of a metric'),
  /** Number of measurements. */
  count: wire.integer(1),
  mean: wire.number,
})
export type MeasuredMean = wire.Of<typeof measuredMeanShape>

/** Measurements since the previous message. A lost message is not resent. */
const measuredMessageShape = wire.struct({
  t: wire.oneOf('measured'),
  /** Age of the oldest measurement. */
  overMs: wire.count,
  means: wire.list(LINK_MEASURED_MEANS_MAX, measuredMeanShape),
})
export type MeasuredMessage = wire.Of<typeof measuredMessageShape>

/** Asks for a group's request counts while a candidate bakes. */
const requestsQueryShape = wire.struct({
  t: wire.oneOf('ask-requests'),
  n: wire.count,
  group: wire.name,
  revision: wire.revision,
  /** Asks for these routes, and for those that the node suspects. */
  routes: wire.optional(wire.list(ASKED_ROUTES_MAX, askedRouteShape)),
  /** The answer needs no `processes`. */
  onlyRoutes: wire.flag,
  /** Also asks for the `history` of this many routes. */
  historyMax: wire.optional(wire.count),
})
export type RequestsQuery = wire.Of<typeof requestsQueryShape>

const requestsAnswerShape = wire.struct({
  ...nodeRequestsShape.fields,
  t: wire.oneOf('requests'),
  n: wire.count,
})
export type RequestsAnswer = wire.Of<typeof requestsAnswerShape>

export const APP_STATES = ['healthy', 'deploying', 'failed', 'drifted', 'blocked', 'pinned'] as const
export type AppState = (typeof APP_STATES)[number]

/** The status of an application that the node deploys from its repository, as in `konta status`. */
const appReportShape = wire.struct({
  name: wire.shortText,
  state: wire.oneOf(...APP_STATES),
  /** The repository's commit and the running commit. */
  wanted: wire.nullable(wire.shortText),
  applied: wire.nullable(wire.shortText),
  reason: wire.shortText,
  services: wire.list(LINK_APP_SERVICES_MAX, wire.struct({ name: wire.shortText, health: wire.shortText })),
  /** Set if no earlier healthy release exists. Agents of 0.9.0 omit it. */
  noRollback: wire.optional(wire.boolean),
})
export type AppReport = wire.Of<typeof appReportShape>

/** All applications of the node, resent whenever one changes. */
const appsMessageShape = wire.struct({
  t: wire.oneOf('apps'),
  apps: wire.list(LINK_APPS_MAX, appReportShape),
})
export type AppsMessage = wire.Of<typeof appsMessageShape>

/** The result of a `steer` message. No `code` means success. */
const appControlResultShape = wire.struct({
  t: wire.oneOf('steered'),
  n: wire.count,
  code: wire.optional(wire.shortText),
  message: wire.optional(wire.reason),
})
export type AppControlResult = wire.Of<typeof appControlResultShape>

/** A piece of a long message between central and a runner (`runner-protocol.ts`). */
const pieceMessageShape = wire.struct({
  t: wire.oneOf('piece'),
  bytes: wire.bytes(LINK_CHUNK_BYTES),
  isLast: wire.boolean,
})
export type PieceMessage = wire.Of<typeof pieceMessageShape>

const pieceAckShape = wire.struct({
  t: wire.oneOf('piece-taken'),
})
export type PieceAck = wire.Of<typeof pieceAckShape>

/** A graceful leave (SIGTERM), so that central does not suspect the node. */
const leaveMessageShape = wire.struct({
  t: wire.oneOf('leave'),
})
export type LeaveMessage = wire.Of<typeof leaveMessageShape>

const redeemedShape = wire.struct({
  t: wire.oneOf('redeemed'),
  token: wire.shortText,
  /** Absent for a token that only binds labels. */
  group: wire.optional(wire.name),
  /** The node's actual name. A name from an earlier redemption takes precedence. */
  name: wire.name,
})
export type Redeemed = wire.Of<typeof redeemedShape>

/** The version of a gossip keyring: central's gossip epoch, then the rotation stage. Both only increase. */
const keyIssueShape = wire.struct({
  epoch: wire.count,
  stage: wire.count,
})
export type KeyIssue = wire.Of<typeof keyIssueShape>

/** Gossip keys encrypted for one offline node (`key-envelope.ts`). */
const keyEnvelopeShape = wire.struct({
  label: wire.bytes(LINK_ENVELOPE_LABEL_BYTES, LINK_ENVELOPE_LABEL_BYTES),
  bytes: wire.bytes(LINK_ENVELOPE_BYTES_MAX),
})
export type KeyEnvelope = wire.Of<typeof keyEnvelopeShape>

/** Lets nodes that missed a rotation get the new keys from other members. */
const envelopeDeliveryShape = wire.struct({
  /** Decrypts this node's key envelopes. Only the node and central have this key. */
  key: keyShape,
  /** The version of the invitation's keys. */
  issue: keyIssueShape,
  /** Envelopes for other nodes, which the agent stores and returns on request. */
  parcels: wire.list(LINK_ENVELOPES_MAX, keyEnvelopeShape),
})
export type EnvelopeDelivery = wire.Of<typeof envelopeDeliveryShape>

/**
 * Everything that a node needs to join gossip. It travels over an encrypted link that central's pinned key
 * authenticates.
 */
const gossipInvitationShape = wire.struct({
  preset: wire.oneOf('lan', 'safe', 'fast', 'wan'),
  /** 32-byte keys, with the primary encryption key first. They replace all of the agent's keys. */
  keys: wire.list(LINK_GOSSIP_KEYS_MAX, keyShape),
  /** Seed members as `IP:PORT`: central first, then some live members. */
  seeds: wire.list(LINK_GOSSIP_SEEDS_MAX, wire.shortText),
  post: wire.optional(envelopeDeliveryShape),
})
export type GossipInvitation = wire.Of<typeof gossipInvitationShape>

const welcomeShape = wire.struct({
  t: wire.oneOf('welcome'),
  protocol: wire.integer(1),
  node: wire.shortText,
  timeline: wire.count,
  epoch: wire.count,
  /** The node's groups. The agent removes any others that it still stores. */
  groups: groupsShape,
  heartbeatMs: wire.integer(1),
  /** The highest accepted report sequence number. Only higher ones are accepted. */
  reportSeq: wire.optional(wire.count),
  /** Always true. An agent of 0.9.0 reads it. */
  formerKeys: wire.flag,
  /** How to join the cluster's gossip. Absent if central does not gossip. */
  gossip: wire.optional(gossipInvitationShape),
  /** For each group, the key that encrypts its bundles between agents. */
  bundleKeys: wire.optional(wire.list(LINK_GROUPS_MAX, wire.struct({ group: wire.name, key: keyShape }))),
  /** This central's history position. `desire` and `pong` messages advance it. */
  history: wire.optional(historyMarkShape),
  /**
   * Groups that the node joined in the history that this central took over from. The agent keeps serving them as
   * stale.
   */
  keeps: wire.optional(groupsShape),
  /** The labels that tokens bound to the node. Absent if it has none. Each code point can take two characters. */
  boundLabels: wire.optional(wire.texts(LABELS_MAX, wire.text(2 * LINK_TEXT_LENGTH_MAX))),
})
export type Welcome = wire.Of<typeof welcomeShape>

/** Lists all groups, as in a welcome. Sent when a selector adds a linked node to a group or a group's key changes. */
const groupsMessageShape = wire.struct({
  t: wire.oneOf('groups'),
  timeline: wire.count,
  epoch: wire.count,
  groups: groupsShape,
  bundleKeys: welcomeShape.fields.bundleKeys,
})
export type GroupsMessage = wire.Of<typeof groupsMessageShape>

/** Sent when the keyring or the seeds change. Idempotent. */
const gossipNoticeShape = wire.struct({
  t: wire.oneOf('gossip'),
  gossip: gossipInvitationShape,
})
export type GossipNotice = wire.Of<typeof gossipNoticeShape>

/**
 * The addresses at which the cluster's centrals listen for agents. Sent after the welcome and when a central is added,
 * because a token lists only the centrals from its creation.
 */
const centralsMessageShape = wire.struct({
  t: wire.oneOf('centrals'),
  /** `HOST:PORT`. */
  addresses: wire.list(LINK_CENTRALS_MAX, wire.shortText),
})
export type CentralsMessage = wire.Of<typeof centralsMessageShape>

const desiredStateMessageShape = wire.struct({
  t: wire.oneOf('desire'),
  desire: desiredStateShape,
  /** Central's signature over the committed revision, for peers that cannot reach central. */
  proof: wire.optional(wire.bytes(LINK_PROOF_BYTES_MAX)),
  /**
   * A small bundle that the desired state references for the first time, inlined to save a fetch.
   */
  bundle: wire.optional(wire.bytes(LINK_INLINE_BUNDLE_BYTES_MAX)),
  /** Deltas to the bundles that are new on this link. An agent that cannot use one fetches the bundle. */
  deltas: wire.optional(wire.list(LINK_DELTAS_MAX, bundleDeltaShape)),
  history: wire.optional(historyMarkShape),
  traceparent: wire.optional(traceShape),
})
export type DesiredStateMessage = wire.Of<typeof desiredStateMessageShape>

/** Acknowledges that a report is durable, so the agent can stop resending it. */
const recordedShape = wire.struct({
  t: wire.oneOf('recorded'),
  seq: wire.count,
})
export type Recorded = wire.Of<typeof recordedShape>

const chunkMessageShape = wire.struct({
  t: wire.oneOf('chunk'),
  digest: wire.digest,
  offset: offsetShape,
  sizeBytes: offsetShape,
  bytes: wire.bytes(LINK_CHUNK_BYTES),
})
export type ChunkMessage = wire.Of<typeof chunkMessageShape>

/** The response to `ask-value-keys`: the keys that this node may have, in order. */
const valueKeysMessageShape = wire.struct({
  t: wire.oneOf('value-keys'),
  keys: wire.list(
    LINK_VALUE_KEYS_MAX,
    wire.struct({ id: wire.shortText, key: wire.bytes(VALUE_KEY_BYTES, VALUE_KEY_BYTES) }),
  ),
})
export type ValueKeysMessage = wire.Of<typeof valueKeysMessageShape>

export const APP_ACTIONS = ['rollback', 'unpin', 'retry'] as const
export type AppAction = (typeof APP_ACTIONS)[number]

/** Requests an action on one of the node's applications. The response is `steered`. */
const appControlMessageShape = wire.struct({
  t: wire.oneOf('steer'),
  n: wire.count,
  app: wire.shortText,
  action: wire.oneOf(...APP_ACTIONS),
  /** For a rollback, the target commit. Default: the previous release. */
  to: wire.optional(wire.shortText),
  /** Idempotency key, so that a retried request runs only once. */
  request: wire.optional(wire.shortText),
})
export type AppControlMessage = wire.Of<typeof appControlMessageShape>

const pongMessageShape = wire.struct({
  t: wire.oneOf('pong'),
  n: wire.count,
  /** Sent only by central. */
  history: wire.optional(historyMarkShape),
  /** Sent only by central. The agent may delay its next ping by this long. */
  restMs: wire.optional(wire.count),
})
export type PongMessage = wire.Of<typeof pongMessageShape>

/** Rejects a request of the peer. If `final` is set, the link then closes. */
const refusedShape = wire.struct({
  t: wire.oneOf('refused'),
  code: wire.shortText,
  message: wire.reason,
  final: wire.boolean,
  /** The subject of the rejection, such as a token ID or a digest. */
  about: wire.optional(wire.shortText),
  /**
   * The leadership claim of the rejecting central, if it is in recovery mode or has a different history than the
   * agent.
   */
  claim: wire.optional(claimShape),
})
export type Refused = wire.Of<typeof refusedShape>

export const agentMessageShape = wire.union(
  't',
  [
    redeemShape,
    agentHelloShape,
    valueKeysRequestShape,
    formerKeysQueryShape,
    reportMessageShape,
    fetchMessageShape,
    pingMessageShape,
    pongMessageShape,
    measuredMessageShape,
    requestsAnswerShape,
    appsMessageShape,
    appControlResultShape,
    pieceMessageShape,
    pieceAckShape,
    leaveMessageShape,
    runsMessageShape,
    chunkMessageShape,
    refusedShape,
  ],
  unknownMessage,
)
export type AgentMessage = NonNullable<wire.Of<typeof agentMessageShape>>

export const centralMessageShape = wire.union(
  't',
  [
    redeemedShape,
    welcomeShape,
    groupsMessageShape,
    gossipNoticeShape,
    centralsMessageShape,
    desiredStateMessageShape,
    recordedShape,
    chunkMessageShape,
    valueKeysMessageShape,
    formerKeysAnswerShape,
    appControlMessageShape,
    pieceMessageShape,
    pieceAckShape,
    surveyMessageShape,
    requestsQueryShape,
    fetchMessageShape,
    pingMessageShape,
    pongMessageShape,
    refusedShape,
  ],
  unknownMessage,
)
export type CentralMessage = NonNullable<wire.Of<typeof centralMessageShape>>
