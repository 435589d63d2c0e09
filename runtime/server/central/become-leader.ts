import { CLUSTER } from '../../../actors/domain/addresses.ts'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { RecoveryReason } from '../../../actors/domain/history.ts'
import { pureSteps } from '../../core/leader/pure-steps.ts'
import { createLeader } from '../../core/leader/create-leader.ts'
import { holdLease } from '../../core/leader/lease.ts'
import type { RunningLeader, SealingLeader } from '../../core/leader/leader.ts'
import type { OpenedKernel } from '../../core/leader/open-kernel.ts'
import { startStepRunner, type StepExecutor } from '../../core/leader/step-runner.ts'
import { claimedAccess } from './claimed-access.ts'
import { PRESETS } from '../../network/gossip/core/config.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { derivedRing } from '../../lib/sealing/key-ring.ts'
import { Seals } from '../../lib/sealing/seals.ts'
import { newTimeline } from '../../journal/new-timeline.ts'
import type { SharedJournal } from '../../journal/shared-journal.ts'
import { contextOf } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { WebhookStep } from '../../monitoring/notifications/posting-step.ts'
import { ROOT_KEY_NAME } from './keys/admin-key.ts'
import { startCheckpointer } from './operations/journal-maintenance.ts'
import type { Closers, ComposeOptions } from './compose-options.ts'
import { logChanges } from './operations/log-changes.ts'
import { traceChanges } from './traces/trace-changes.ts'
import { recoveryModeMessage } from '../../core/leader/own-history.ts'
import type { CentralMember } from './membership/central-member.ts'
import { generationsOf, groupKeys, keyStageOf } from './membership/gossip-keys.ts'
import { detectionBoundMs } from './membership/detection-bound.ts'
import type { OpenChecks } from './open-checks.ts'
import { newId } from './writes/writes-context.ts'
import { apiKeyDigest } from '../../core/contract/access-views.ts'
import { exportAudit } from './operations/export-audit.ts'
import { Pacer } from '../../lib/pacer.ts'

/** The reports about one change then share an append. The first one never waits. */
const FACT_INTERVAL_MS = 20

/** The lease that a leader must hold on a shared journal. */
export interface SharedLease {
  readonly journal: SharedJournal
  readonly leaseMs: number
  /** The name that followers report for the leader. */
  readonly name: string
}

export interface BecomeLeaderOptions {
  readonly options: ComposeOptions
  readonly opened: OpenedKernel
  postingFor(
    leader: Pick<SealingLeader, 'view' | 'seals'>,
    clusterId: string,
  ): Readonly<Record<string, WebhookStep>>
  readonly checks: OpenChecks
  readonly closers: Closers
  readonly shared: SharedLease | undefined
}

/** A claimed leadership term, which resumes an earlier leader's pending effects. */
export interface Leadership {
  readonly leader: RunningLeader
  readonly clusterId: string
  readonly member: CentralMember | undefined
  /** How long the leader marks no node as suspect, and fires no deadline. */
  readonly boundMs: number
  readonly hasTakenOver: boolean
}

type Role = RecoveryReason | 'take-over'

/**
 * Claims the next epoch and resumes an earlier leader's pending effects. A central in recovery mode also claims,
 * because it audits reveals of sealed values. It does not join gossip, run steps or advance deadlines.
 */
export async function becomeLeader(parts: BecomeLeaderOptions): Promise<Leadership> {
  const { options, opened, postingFor, checks, closers, shared } = parts
  const { kernel, replayed } = opened
  const { journal, clock, random, logger, faults, onAppending, onAppended, onRefused } = options
  const { timeline, role, isRecoveryMode } = await startModeOf(options, kernel)
  // The epoch derives only from the folded state.
  const epoch = kernel.position.epoch + 1
  const clusterRecord = kernel.state.get(CLUSTER)
  const clusterId = clusterRecord === undefined ? newId(clock, random) : contextOf(clusterRecord).id
  const boot = { view: kernel.state, clusterId, timeline, epoch }
  // Bind the gossip port before claiming, so that a central that cannot listen deposes no leader. On a shared journal
  // this must wait, or two contenders would be two members with the same name and epoch.
  const early = shared === undefined && !isRecoveryMode ? await openMember(options, boot, closers) : undefined
  const preset = options.gossip?.preset
  // A new cluster has no agents that must reconnect first.
  const boundMs = clusterRecord ? detectionBoundMs(kernel.state, preset && { config: PRESETS[preset] }) : 0
  const stops: (() => void)[] = []
  let isDeposed = false
  const hasLost = (): boolean => isDeposed
  const seals = new Seals(options.ring ?? derivedRing(options.keys.tokenSecret))
  // The previous leader may have added a key, and the replaced key must not seal new values.
  seals.ring.refresh()
  const leader = createLeader({
    registry: options.registry,
    kernel,
    journal,
    clock: isRecoveryMode ? frozenClock(clock) : clock,
    random,
    logger,
    faults,
    seals,
    evaluator: options.evaluator,
    factIntervalMs: FACT_INTERVAL_MS,
    yieldControl: () => new Promise(resolve => void clock.startTimer(0, resolve)),
    sliceSizeMax: options.sliceSizeMax,
    pacer: options.pacer ?? new Pacer(clock),
    timeline,
    epoch,
    holdDeadlinesMs: boundMs,
    ...(onAppending === undefined ? {} : { onAppending }),
    ...(onAppended === undefined ? {} : { onAppended }),
    ...(onRefused === undefined ? {} : { onRefused }),
    onDeposed(cause) {
      isDeposed = true
      // Stop immediately instead of through `closers`, so that no further effect starts.
      for (const stop of stops) stop()
      if (!isKonorError(cause, 'KONOR_ENGINE_LOOKING')) logger.error({ err: cause }, 'lost leadership')
      options.onDeposed?.(cause)
    },
  })
  if (options.tracer !== undefined) closers.push(traceChanges(leader, options.tracer))
  if (options.auditLog !== undefined) closers.push(exportAudit(leader, options.auditLog))
  closers.push(logChanges(leader, logger), () => leader.stop())
  await claim(leader, clusterId, options, { ...(shared && { central: shared.name }), ...(role && { role }) })
  if (shared !== undefined) {
    const release = holdLease({ leader, clock, random, logger, ...shared })
    stops.push(release)
    closers.push(release)
  }
  const leadership = { leader, clusterId, boundMs, hasTakenOver: role === 'take-over' }
  if (isRecoveryMode) return { ...leadership, member: undefined }
  logger.info(
    { cluster: clusterId, ...leader.position, replayed },
    role ? 'took over as leader' : 'became the leader',
  )
  const member = shared === undefined ? early : await openMember(options, boot, closers)
  if (hasLost())
    throw new KonorError('KONOR_ENGINE_NO_LEADER', 'another central has already claimed leadership')
  const posting = postingFor(leader, clusterId)
  const stopRunner = runSteps(options, leader, posting, checks.stepFor(leader.view))
  stops.push(stopRunner)
  closers.push(stopRunner)
  closers.push(takeCheckpoints(options, leader, opened, shared === undefined))
  return { ...leadership, member }
}

/** Returns the journal timeline for the claim, and the role that the claim records, if any. */
async function startModeOf(
  options: ComposeOptions,
  { state, position }: OpenedKernel['kernel'],
): Promise<{ readonly timeline: number; readonly role: Role | undefined; readonly isRecoveryMode: boolean }> {
  const timeline = Math.max(position.timeline, (await options.journal.head()).timeline)
  const role = options.arrival?.role
  if (state.get(CLUSTER) === undefined) return { timeline, role: undefined, isRecoveryMode: false }
  // A takeover accepts agents from earlier timelines, but not from later ones.
  if (role === 'take-over') return { timeline: newTimeline(timeline, options), role, isRecoveryMode: false }
  // A restore has started a timeline that has no record yet.
  const why = timeline > position.timeline ? 'restored' : role
  return { timeline, role: why, isRecoveryMode: (why ?? recoveryModeMessage(state)) !== undefined }
}

/** A clock that stops journal time, so that a bake cannot expire while the nodes are unmonitored. */
function frozenClock(clock: Clock): Clock {
  return { wallMs: () => clock.wallMs(), monotonicMs: () => 0, startTimer: () => () => {} }
}

/** Resumes the state's pending effects. Returns a function that stops them immediately. */
function runSteps(
  { clock, random, logger, faults, executors: around = own => own }: ComposeOptions,
  leader: RunningLeader,
  posting: Readonly<Record<string, WebhookStep>>,
  check: StepExecutor,
): () => void {
  const executors = around({ ...pureSteps, ...posting, check })
  const runner = startStepRunner({ leader, executors, clock, random, logger, faults })
  return () => {
    runner.stop()
    for (const step of Object.values(posting)) step.close()
  }
}

function takeCheckpoints(
  { journal, logger, clock, checkpointRecords: everyRecords, keepHistoryMs }: ComposeOptions,
  leader: RunningLeader,
  { kernel, fromSeq: lastSeq }: OpenedKernel,
  isStandalone: boolean,
): () => Promise<void> {
  const checkpointer = startCheckpointer({
    leader,
    state: kernel.state,
    journal,
    logger,
    clock,
    lastSeq,
    ...(everyRecords === undefined ? {} : { everyRecords }),
    ...(keepHistoryMs === undefined ? {} : { keepHistoryMs }),
  })
  return async () => {
    checkpointer.stop()
    // Skip the final checkpoint. Another central has already folded everything, and writes are waiting for it.
    if (!isStandalone) return
    await checkpointer
      .take()
      .catch((cause: unknown) => logger.warn({ err: cause }, 'could not create a checkpoint at shutdown'))
  }
}

async function openMember(
  { gossip, keys, clock, random, logger }: ComposeOptions,
  leadership: { view: StateView; clusterId: string; timeline: number; epoch: number },
  closers: Closers,
): Promise<CentralMember | undefined> {
  const { view, clusterId, timeline, epoch } = leadership
  const generations = generationsOf(keyStageOf(view))
  const { secretKey } = keys.keyPair
  const member = await gossip?.open({
    clusterId,
    secretKey,
    keys: groupKeys(keys.tokenSecret, generations),
    timeline,
    epoch,
    clock,
    random,
    logger,
  })
  if (member !== undefined) closers.push(() => member.stop())
  return member
}

/** Appends the first records of a term. The leader sends nothing until the first one is durable. */
async function claim(
  leader: RunningLeader,
  clusterId: string,
  options: ComposeOptions,
  body: { readonly central?: string; readonly role?: Role },
): Promise<void> {
  const system = { by: 'system', scopes: ['system'] }
  const { apiKey, arrival } = options
  const access = claimedAccess(leader, options)
  const mode = access === undefined ? {} : { access: { ...access } }
  const thaws = body.role === 'take-over' ? arrival?.thaws : undefined
  const freeze = thaws && { frozen: true, ...(thaws === 'automatically' && { isAutomatic: true }) }
  await leader.submit(() => ({ input: { route: 'claim', ...system, body: { ...body, ...mode, ...freeze } } }))
  await arrival?.recorded()
  const key = { id: ROOT_KEY_NAME, digest: apiKeyDigest(apiKey), scopes: ['admin'] }
  await leader.submit(() => ({
    input: { route: 'bootstrap', ...system, body: { id: clusterId, keys: [key], ...mode } },
  }))
  if (leader.view.get(CLUSTER) === undefined)
    throw new KonorError('KONOR_JOURNAL_CORRUPT', 'the journal contains no cluster after bootstrap')
}
