import { grantOf } from '../../../../actors/token/chart.ts'
import { identityAddress } from '../../../../actors/vocabulary/addresses.ts'
import { isKonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { ResetView, ControlReads } from '../../../core/contract/reads.ts'
import { freezeOf } from '../../../core/leader/lookups.ts'
import { whyTokenInvalid } from '../../../core/leader/commands/token-validity.ts'
import { hindranceAt, stepHindrances } from '../../../core/leader/hindrances.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { TokenView } from '../../../core/contract/views.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import type { Journal } from '../../../journal/journal.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { contextAt, contextOf, isDone, type ActorRecord } from '../../../core/kernel/actor-record.ts'
import type { Kernel } from '../../../core/kernel/kernel.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { createActorReads } from './actor-reads.ts'
import { Courses } from './courses.ts'
import { DecodedBlobs } from './decoded-blobs.ts'
import { streamEvents } from './event-stream.ts'
import { FoldedFeed } from './folded-feed.ts'
import { groupView } from './group-view.ts'
import { type HealthCheck, healthView } from './health-view.ts'
import { isoTime } from '../../../lib/ports/iso-time.ts'
import { waitForJob } from './job-reads.ts'
import { JobSummaries } from './job-summaries.ts'
import { createKeyReads, whoView } from './key-reads.ts'
import { nodeView } from './node-view.ts'
import { pageOf } from './page-of.ts'
import { PastStates } from './past-states.ts'
import { readMoment, readRecord, readRecords } from './read-records.ts'
import { createStateReads } from './state-reads.ts'
import { readAudit } from './read-audit.ts'
import { indexText } from './record-index.ts'
import type { TimeReference } from './rollout-view.ts'
import { stateText } from './look-up.ts'
import { waitForIndex, WaitingRoom } from './waiting-room.ts'
import { type Evaluator, INLINE_EVALUATOR } from '../../../core/manifest/evaluation.ts'
import type { ServerRegistry } from '../module.ts'

export interface ReadsOptions {
  readonly leader: Leader
  readonly journal: Pick<Journal, 'read' | 'head' | 'getCheckpoint'>
  readonly clock: Clock
  /** What the leader folds with: its former states are the shortest way to a moment of the past. */
  readonly kernel?: Pick<Kernel, 'past'>
  readonly clusterId: string
  readonly version: string
  readonly registry: ServerRegistry
  /** Validates entries against their schema. Without it they are validated inline. */
  readonly evaluator?: Evaluator | undefined
  /** What else must hold for this central to be ready: its listeners, its disk. */
  healthChecks?(): readonly HealthCheck[]
}

/** The reading half of `Control`: answers from the durable state, and from the journal for history. */
export function createReads(options: ReadsOptions): ControlReads {
  const { leader, registry, journal, clock, version, evaluator = INLINE_EVALUATOR } = options
  const feed = new FoldedFeed(leader)
  const room = new WaitingRoom(feed, clock)
  const blobs = new DecodedBlobs(digest => leader.getBlob(digest))
  const now = (): TimeReference => timeReference(leader, feed, clock)
  const wallMs = (): number => clock.wallMs()
  const shared = { blobs, summaries: new JobSummaries(journal, blobs, clock), registry, evaluator }
  const present = createStateReads({ ...shared, standing: leader, now, wallMs, version })
  const past = new PastStates(registry, journal, clock, options.kernel)
  const courses = new Courses({ leader, past, clock, wallAt: seq => wallAt(journal, seq) })
  const sources = { leader, journal, feed, clock, snapshot: () => snapshotOf(leader, now(), version) }
  return {
    ...present,
    ...createKeyReads(leader, clock),
    readerOf: principal => readerOf(leader.view, principal),
    whoAmI: caller => whoView(leader.view, caller),
    hindrance: (principal, about) => hindranceAt(leader, principal, about),
    stepHindrances: (principal, request) => stepHindrances(leader.view, principal, request),
    ...createActorReads(leader, journal, past),
    async at(seq, signal) {
      if (seq === leader.position.seq)
        return { ...present, readerOf: principal => readerOf(leader.view, principal) }
      const { state: view, position } = await past.at(seq, signal)
      const { timeMs } = position
      const then = { timeMs, wallMs: await wallAt(journal, seq) }
      const standing = { registry, view, position }
      const reads = createStateReads({ ...shared, standing, now: () => then, wallMs: () => then.wallMs })
      return { ...reads, readerOf: principal => readerOf(leader.view, principal, view) }
    },
    records: (around, limit) => readRecords(leader, journal, around, limit),
    moment: atMs => readMoment(leader, journal, atMs ?? clock.wallMs(), clock.wallMs()),
    record: (seq, signal) => readRecord(journal, past, seq, signal),
    course: (group, revision, query, signal) => courses.of(group, revision, query, signal),
    waitForJob: (id, timeoutMs) => waitForJob(leader, room, id, timeoutMs),
    tokens: (page, keep = () => true) =>
      pageOf(
        {
          items: leader.view.list('token').filter(record => keep(contextOf(record).id)),
          keyOf: record => contextOf(record).id,
          view: record => tokenView(leader.view, record, clock.wallMs()),
        },
        page,
      ),
    frozen: () => freezeOf(leader.view) !== null,
    audit: (page, filter) => readAudit({ leader, journal }, page, filter),
    index: () => indexText(leader.position),
    waitForIndex: (index, timeoutMs) => waitForIndex(leader, room, index, timeoutMs),
    events: (since, signal) => streamEvents(sources, since, signal),
    health: () => healthView(leader, options, options.healthChecks?.() ?? []),
  }
}

function snapshotOf(
  { view }: Leader,
  now: TimeReference,
  version: string,
): Pick<ResetView, 'groups' | 'nodes'> {
  const groups = view.list('group').filter(record => !isDone(record))
  const nodes = view.list('node').filter(record => !isDone(record))
  return {
    groups: groups.map(record => groupView(view, record, now)),
    nodes: nodes.map(record => nodeView(view, record, version)),
  }
}

/** The wall at a record; at the next one where it is compacted, and only the state after it is left. */
async function wallAt(journal: Pick<Journal, 'read'>, seq: number): Promise<number> {
  try {
    for await (const { wallMs } of journal.read(seq, seq)) return wallMs
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_JOURNAL_COMPACTED')) throw thrown
    for await (const { wallMs } of journal.read(seq + 1, seq + 1)) return wallMs
  }
  return 0
}

/** The wall at the newest record; before any was folded here, the wall now: time goes on from there. */
function timeReference({ position }: Leader, feed: FoldedFeed, clock: Clock): TimeReference {
  return { timeMs: position.timeMs, wallMs: feed.last?.wallMs ?? clock.wallMs() }
}

/** Nodes that are named with the token that they joined with; `used` counts all. */
const TOKEN_NODES_MAX = 20

/** A subscription token, never its secret. That it expired is a matter of the wall clock at `wallMs`. */
function tokenView(view: StateView, record: ActorRecord<'token'>, wallMs: number): TokenView {
  const { id, uses, redeemedBy, expiresAtMs, createdAtMs, by, ephemeral } = contextOf(record)
  const stored = stateText(record) as TokenView['state']
  const state = stored === 'active' && wallMs >= expiresAtMs ? 'expired' : stored
  const isUsable = state === 'active' || (state === 'exhausted' && ephemeral === true)
  const reason = isUsable ? whyTokenInvalid(view, contextOf(record), wallMs) : undefined
  const nodes = redeemedBy
    .slice(-TOKEN_NODES_MAX)
    .flatMap(key => contextAt(view, identityAddress(key))?.node ?? [])
  return {
    id,
    ...grantOf(contextOf(record)),
    ...(reason === undefined ? { state } : { state: 'invalid', reason }),
    uses,
    used: redeemedBy.length,
    ...(ephemeral && { ephemeral }),
    ...(nodes.length > 0 && { nodes: nodes.toReversed() }),
    expiresAt: isoTime(expiresAtMs),
    createdAt: isoTime(createdAtMs),
    by,
  }
}
