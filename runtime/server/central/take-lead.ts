import { CLUSTER } from '../../../actors/vocabulary/addresses.ts'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { WhyLooking } from '../../../actors/vocabulary/history.ts'
import { pureSteps } from '../../core/leader/pure-steps.ts'
import { createLeader } from '../../core/leader/create-leader.ts'
import { holdLease } from '../../core/leader/lease.ts'
import type { RunningLeader, SealingLeader } from '../../core/leader/leader.ts'
import type { OpenedKernel } from '../../core/leader/open-kernel.ts'
import { startStepRunner, type StepExecutor } from '../../core/leader/step-runner.ts'
import { isStrict } from '../../core/governance/access.ts'
import { PRESETS } from '../../network/gossip/core/config.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { derivedRing } from '../../lib/sealing/key-ring.ts'
import { Seals } from '../../lib/sealing/seals.ts'
import { newTimeline } from '../../journal/new-timeline.ts'
import type { SharedJournal } from '../../journal/shared-journal.ts'
import { contextOf } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { WebhookStep } from '../../monitoring/notifications/posting-step.ts'
import { FIRST_KEY } from './keys/admin-key.ts'
import { startCheckpointer } from './operations/journal-upkeep.ts'
import type { Closers, ComposeOptions } from './compose-options.ts'
import { logChanges } from './operations/log-changes.ts'
import { traceChanges } from './traces/trace-changes.ts'
import { whyLooking } from '../../core/leader/own-history.ts'
import type { CentralMember } from './membership/central-member.ts'
import { generationsOf, groupKeys, keyStageOf } from './membership/gossip-keys.ts'
import { detectionBoundMs } from './membership/detection-bound.ts'
import type { OpenChecks } from './open-checks.ts'
import { newId } from './writes/writes-context.ts'
import { apiKeyDigest } from '../../core/contract/access-views.ts'
import { exportAudit } from './operations/export-audit.ts'

/** What a leader on a shared log has to hold. */
export interface SharedLease {
  readonly journal: SharedJournal
  readonly leaseMs: number
  /** Its name, which followers give out as that of the leader. */
  readonly name: string
}

export interface TakeLeadOptions {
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

/** A leadership that is claimed, and resumes what an earlier leader owed. */
export interface Leadership {
  readonly leader: RunningLeader
  readonly clusterId: string
  readonly member: CentralMember | undefined
  /** How long it accuses nobody. */
  readonly boundMs: number
  readonly hasTakenOver: boolean
}

type Role = WhyLooking | 'take-over'

/**
 * Claims the next epoch above what was folded, and resumes what an earlier leader owed. A central that only looks
 * claims as well, since it audits who reveals a value; but it joins no gossip, runs no step, and its deadlines stand
 * still.
 */
export async function takeLead(parts: TakeLeadOptions): Promise<Leadership> {
  const { options, opened, postingFor, checks, closers, shared } = parts
  const { kernel, replayed } = opened
  const { journal, clock, random, logger, faults, onAppended, onRefused } = options
  const { timeline, role, isLooking } = await beginningOf(options, kernel)
  // The epoch follows from what is folded, and only from that.
  const epoch = kernel.position.epoch + 1
  const bornId = kernel.state.get(CLUSTER)
  const clusterId = bornId === undefined ? newId(clock, random) : contextOf(bornId).id
  const boot = { view: kernel.state, clusterId, timeline, epoch }
  // Its port is bound before anything is claimed: a central that cannot open its doors deposes nobody. On a shared log
  // it must wait: two contenders would be two members of one name and one epoch.
  const early = shared === undefined && !isLooking ? await openMember(options, boot, closers) : undefined
  const preset = options.gossip?.preset
  const boundMs = detectionBoundMs(kernel.state, preset && { config: PRESETS[preset] })
  const stops: (() => void)[] = []
  let isDeposed = false
  const hasLost = (): boolean => isDeposed
  const seals = new Seals(options.ring ?? derivedRing(options.keys.tokenSecret))
  // The leader before may have added a key, and what it replaced must seal nothing new.
  seals.ring.refresh()
  const leader = createLeader({
    registry: options.registry,
    kernel,
    journal,
    clock: isLooking ? standingStill(clock) : clock,
    random,
    logger,
    faults,
    seals,
    evaluator: options.evaluator,
    timeline,
    epoch,
    holdDeadlinesMs: boundMs,
    ...(onAppended === undefined ? {} : { onAppended }),
    ...(onRefused === undefined ? {} : { onRefused }),
    onDeposed(cause) {
      isDeposed = true
      // At once, and not when its turn comes among `closers`: no effect begins any more.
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
  if (isLooking) return { ...leadership, member: undefined }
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

/** The timeline of the claim, and the role that it records, if any. */
async function beginningOf(
  options: ComposeOptions,
  { state, position }: OpenedKernel['kernel'],
): Promise<{ readonly timeline: number; readonly role: Role | undefined; readonly isLooking: boolean }> {
  const timeline = Math.max(position.timeline, (await options.journal.head()).timeline)
  const role = options.arrival?.role
  if (state.get(CLUSTER) === undefined) return { timeline, role: undefined, isLooking: false }
  // Agents are taken over from the timelines before this one, and from no later one.
  if (role === 'take-over') return { timeline: newTimeline(timeline, options), role, isLooking: false }
  // A restore has begun a timeline that no record is of yet.
  const why = timeline > position.timeline ? 'restored' : role
  return { timeline, role: why, isLooking: (why ?? whyLooking(state)) !== undefined }
}

/** For a journal in which no time passes: a bake time must not run out while nobody watches the nodes. */
function standingStill(clock: Clock): Clock {
  return { wallMs: () => clock.wallMs(), monotonicMs: () => 0, startTimer: () => () => {} }
}

/** Resumes what the state owes the world. Answers how to stop at once. */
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
  { journal, logger, checkpointRecords: everyRecords, keepHistoryMs }: ComposeOptions,
  leader: RunningLeader,
  { kernel, fromSeq: lastSeq }: OpenedKernel,
  isAlone: boolean,
): () => Promise<void> {
  const checkpointer = startCheckpointer({
    leader,
    state: kernel.state,
    journal,
    logger,
    lastSeq,
    ...(everyRecords === undefined ? {} : { everyRecords }),
    ...(keepHistoryMs === undefined ? {} : { keepHistoryMs }),
  })
  return async () => {
    checkpointer.stop()
    // Another central has folded everything already, and writes wait for it.
    if (!isAlone) return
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

/** The first records of a leadership. Nothing is told to anybody before the first of them is durable. */
async function claim(
  leader: RunningLeader,
  clusterId: string,
  { apiKey, arrival, access, logger }: ComposeOptions,
  body: { readonly central?: string; readonly role?: Role },
): Promise<void> {
  const system = { by: 'system', scopes: ['system'] }
  if (isStrict(leader.view) && access?.strict !== true)
    logger.warn({}, 'strict access is now disabled, because this central runs without --strict-access')
  const mode = access === undefined ? {} : { access: { ...access } }
  await leader.submit(() => ({ input: { route: 'claim', ...system, body: { ...body, ...mode } } }))
  await arrival?.recorded()
  const key = { id: FIRST_KEY, digest: apiKeyDigest(apiKey), scopes: ['admin'] }
  await leader.submit(() => ({
    input: { route: 'bootstrap', ...system, body: { id: clusterId, keys: [key], ...mode } },
  }))
  if (leader.view.get(CLUSTER) === undefined)
    throw new KonorError('KONOR_JOURNAL_CORRUPT', 'the journal contains no cluster after bootstrap')
}
