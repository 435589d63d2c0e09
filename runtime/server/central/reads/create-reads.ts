import { grantOf } from '../../../../actors/token/statechart.ts'
import { identityAddress } from '../../../../actors/domain/addresses.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { harmsAppliedNodes } from '../../../core/contract/evidence-basis.ts'
import type { ControlReads } from '../../../core/contract/reads.ts'
import { freezeOf } from '../../../core/leader/state-queries.ts'
import { whyTokenInvalid } from '../../../core/leader/commands/token-validity.ts'
import {
  blockerAt,
  deniedJobActions,
  mayUndo,
  stepBlockers,
} from '../../../core/leader/prepare/checks/blockers.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { ResetView, TokenView } from '../../../core/contract/views.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import type { Journal } from '../../../journal/journal.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { contextAt, contextOf, isDone, type ActorRecord } from '../../../core/kernel/actor-record.ts'
import type { Kernel } from '../../../core/kernel/kernel.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { createActorReads } from './actor-reads.ts'
import { evidenceOf } from './rollout-evidence.ts'
import { RolloutTimelines } from './rollout-timelines.ts'
import { DecodedBlobs } from './decoded-blobs.ts'
import { streamEvents } from './event-stream.ts'
import { FoldedFeed } from './folded-feed.ts'
import { groupView } from './group-view.ts'
import { type HealthCheck, healthView } from './health-view.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { jobRecord, waitForJob } from './job-reads.ts'
import { readSubmission } from './job-submission.ts'
import { JobSummaries } from './job-summaries.ts'
import { createKeyReads, whoAmIView } from './key-reads.ts'
import { nodeStatuses } from './node-statuses.ts'
import { nodeView } from './node-view.ts'
import { pageOf } from './page-of.ts'
import { PastStates } from './past-states.ts'
import { readMoment, readRecord, readRecords } from './read-records.ts'
import { createStateReads } from './state-reads.ts'
import { readAudit } from './read-audit.ts'
import { indexText } from './record-index.ts'
import type { TimeReference } from './rollout-view.ts'
import { stateText } from './lookup.ts'
import { ViewCache } from './view-cache.ts'
import { waitForIndex, WaiterRegistry } from './waiter-registry.ts'
import { type Evaluator, INLINE_EVALUATOR } from '../../../core/manifest/evaluation.ts'
import { type DoctorSources, runDoctor } from '../protection/doctor.ts'
import type { ServerRegistry } from '../module.ts'
import type { KeyRing } from '../../../lib/sealing/key-ring.ts'
import { Seals } from '../../../lib/sealing/seals.ts'

const NO_SECRETS = [] as const
/** Compares sealed values by their bytes. */
const NO_SEALS = new Seals({ secrets: () => NO_SECRETS, refresh: () => false })

export interface ReadsOptions {
  readonly leader: Leader & { readonly seals?: Seals }
  readonly journal: Pick<Journal, 'read' | 'head' | 'getCheckpoint'>
  readonly clock: Clock
  /** The leader's kernel. Its retained states are the fastest starting point for reads of the past. */
  readonly kernel?: Pick<Kernel, 'forkAtOrBefore'>
  readonly clusterId: string
  readonly version: string
  readonly registry: ServerRegistry
  /** Validates entries against their schema. Without it they are validated inline. */
  readonly evaluator?: Evaluator | undefined
  /** A follower has no `seals`, and decrypts the maps that groups merge with these keys. */
  readonly ring?: KeyRing
  /** Additional readiness checks, such as listeners and disk. */
  healthChecks?(): readonly HealthCheck[]
  readonly setup?: DoctorSources['setup']
}

/** Implements the read side of `Control` from the durable state, and from the journal for history. */
export function createReads(options: ReadsOptions): ControlReads {
  const { leader, registry, journal, clock, version, evaluator = INLINE_EVALUATOR } = options
  const feed = new FoldedFeed(leader)
  const waiters = new WaiterRegistry(feed, clock)
  const blobs = new DecodedBlobs(digest => leader.getBlob(digest))
  const now = (): TimeReference => timeReference(leader, feed, clock)
  const wallMs = (): number => clock.wallMs()
  const seals = leader.seals ?? (options.ring && new Seals(options.ring))
  const shared = { seals, blobs, summaries: new JobSummaries(journal, blobs, clock), registry, evaluator }
  const cache = new ViewCache(leader, wallMs)
  const present = createStateReads({ ...shared, state: leader, now, wallMs, version }, cache)
  const past = new PastStates(registry, journal, clock, options.kernel)
  const timelines = new RolloutTimelines({ leader, past, clock, wallAt: seq => wallAt(journal, seq) })
  const sources = { leader, journal, feed, clock, snapshot: () => snapshotOf(leader, now(), version) }
  return {
    ...present,
    ...createKeyReads(leader, clock),
    readerOf: principal => readerOf(leader.view, principal),
    whoAmI: caller => whoAmIView(leader.view, caller),
    mayUndo: (principal, job) => mayUndo(leader, principal, job),
    deniedJobActions: (principal, job) =>
      cache.get(`denied ${job} ${principal}`, view => deniedJobActions({ view, registry }, principal, job)),
    blocker: (principal, about) => blockerAt(leader, principal, about),
    stepBlockers: (principal, request) => stepBlockers(leader.view, principal, request),
    ...createActorReads(leader, journal, past, async ({ seq, timeMs }) =>
      seq === leader.position.seq ? now() : { timeMs, wallMs: await wallAt(journal, seq) },
    ),
    async at(seq, signal) {
      if (seq === leader.position.seq)
        return { ...present, readerOf: principal => readerOf(leader.view, principal) }
      const { state: view, position } = await past.at(seq, signal)
      const { timeMs } = position
      const then = { timeMs, wallMs: await wallAt(journal, seq) }
      const positioned = { registry, view, position }
      const reads = createStateReads({
        ...shared,
        state: positioned,
        now: () => then,
        wallMs: () => then.wallMs,
      })
      return { ...reads, readerOf: principal => readerOf(leader.view, principal, view) }
    },
    records: (around, limit) => readRecords(leader, journal, around, limit),
    recordAtTime: atMs => readMoment(leader, journal, atMs ?? clock.wallMs(), clock.wallMs()),
    record: (seq, signal, actor) => readRecord(journal, past, seq, signal, actor),
    async rolloutTimeline(group, revision, query, signal) {
      const timeline = await timelines.of(group, revision, query, signal)
      const isHarmed =
        query.atSeq === undefined && harmsAppliedNodes(evidenceOf(leader.view, group, revision))
      return isHarmed ? { ...timeline, isHarmed } : timeline
    },
    waitForJob: (id, timeoutMs) => waitForJob(leader, waiters, id, timeoutMs),
    jobSubmission: (id, reader, pause) =>
      readSubmission(
        { leader, cache, pause, seals: seals ?? NO_SEALS, group: name => present.group(name) },
        jobRecord(leader, id),
        reader,
      ),
    tokens: (page, keep = () => true) =>
      pageOf(
        {
          items: leader.view.list('token').filter(record => keep(contextOf(record).id)),
          keyOf: record => contextOf(record).id,
          view: record => tokenView(leader.view, record, clock.wallMs()),
        },
        page,
      ),
    doctor: (reader, groups, pause) =>
      runDoctor({ state: leader, blobs, clock, version, setup: options.setup }, reader, groups, pause),
    frozen: () => freezeOf(leader.view) !== null,
    audit: (page, filter) => readAudit({ leader, journal }, page, filter),
    index: () => indexText(leader.position),
    waitForIndex: (index, timeoutMs) => waitForIndex(leader, waiters, index, timeoutMs),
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
  const statusOf = nodeStatuses(view)
  return {
    groups: groups.map(record => groupView(view, record, now)),
    nodes: nodes.map(record => nodeView(view, record, statusOf, version)),
  }
}

/** Returns the wall clock time of a record. If only the state after it survived compaction, uses the next record. */
async function wallAt(journal: Pick<Journal, 'read'>, seq: number): Promise<number> {
  try {
    for await (const { wallMs } of journal.read(seq, seq)) return wallMs
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_JOURNAL_COMPACTED')) throw thrown
    for await (const { wallMs } of journal.read(seq + 1, seq + 1)) return wallMs
  }
  return 0
}

/** Uses the wall clock time of the newest record, or the current time if this central has folded none yet. */
function timeReference({ position }: Leader, feed: FoldedFeed, clock: Clock): TimeReference {
  return { timeMs: position.timeMs, wallMs: feed.last?.wallMs ?? clock.wallMs() }
}

/** Maximum nodes listed per token. `used` counts all of them. */
const TOKEN_NODES_MAX = 20

/** Returns a join token without its secret. Expiry is evaluated at `wallMs`. */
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
