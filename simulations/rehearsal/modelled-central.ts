import { derivedRing } from '../../runtime/lib/sealing/key-ring.ts'
import { Seals } from '../../runtime/lib/sealing/seals.ts'
import { kindOf, pathAfterKind } from '../../actors/domain/address.ts'
import type { GroupReport } from '../../actors/domain/report.ts'
import { DesiredStateFeed } from '../../runtime/server/central/link-host/desired-state-feed.ts'
import { reportInput } from '../../runtime/server/central/link-host/inputs.ts'
import { SWEEP_INTERVAL_MS } from '../../runtime/server/central/link-host/link-host-options.ts'
import {
  detectionBoundMs,
  gossipDetectionBoundMs,
  HEARTBEAT_MS,
  OFFLINE_AFTER_MS,
  SUSPECT_AFTER_MS,
} from '../../runtime/server/central/membership/detection-bound.ts'
import { LivenessMonitor } from '../../runtime/server/central/link-host/liveness-monitor.ts'
import { type ObservedTime, observedTimeFor } from '../../runtime/server/central/link-host/observed-time.ts'
import { pureSteps } from '../../runtime/core/leader/pure-steps.ts'
import { createLeader } from '../../runtime/core/leader/create-leader.ts'
import type { FoldedRecord, RunningLeader } from '../../runtime/core/leader/leader.ts'
import { startStepRunner, type StepExecutor } from '../../runtime/core/leader/step-runner.ts'
import type { GossipConfig } from '../../runtime/network/gossip/core/config.ts'
import { Kernel } from '../../runtime/core/kernel/kernel.ts'
import type { Journal } from '../../runtime/journal/journal.ts'
import { createKeyPair } from '../../runtime/network/links/secret-stream.ts'
import type { Program } from '../world/program.ts'
import { type ForkedDisk, ForkedJournal } from '../../runtime/core/replay/forked-journal.ts'
import { type BaseCluster, CLUSTER_ID, FIRST_REPORT_SEQ, helloOf } from './base-cluster.ts'
import { ModelledGossip } from './modelled-gossip.ts'
import { ModelledLink } from './modelled-link.ts'
import type { ModelledNode } from './modelled-node.ts'
import { REGISTRY } from '../../runtime/modules.ts'
import { createCommittedProofs } from '../../runtime/server/central/link-host/committed-proofs.ts'
import { withAppend } from '../world/simulated-journal.ts'

/** One-way latency between central and a node. */
const LATENCY_MS = 0.5
const JITTER_MEAN_MS = 0.5
/** Retry delay for a report or `hello` that was not recorded. */
const REPORT_RETRY_MS = 500

const TIMES = {
  heartbeatMs: HEARTBEAT_MS,
  suspectAfterMs: SUSPECT_AFTER_MS,
  offlineAfterMs: OFFLINE_AFTER_MS,
}

/** A fixed key suffices, because a rehearsal never verifies these signatures. */
const PROOFS = createCommittedProofs(CLUSTER_ID, createKeyPair(new Uint8Array(32)).secretKey)

export interface ModelledCentralOptions {
  readonly program: Program
  readonly kernel: Kernel
  readonly journal: Journal
  readonly gossip: { readonly config: GossipConfig; readonly members: number }
  /** The first run acts as a long-established leader. A later run must first rediscover all nodes. */
  readonly isFirst: boolean
  /** Shared across restarts, because report numbers increase for the lifetime of a node's key. */
  readonly reportSeqs: Map<string, number>
  readonly onFolded: (folded: FoldedRecord) => void
}

/** A rehearsal models only machines and networks and has no metrics, so every health check passes. */
const PASSED_CHECK: StepExecutor = {
  class: 'pure',
  perform: () => Promise.resolve(() => ({ event: { type: 'CHECKED', verdict: 'passed', findings: [] } })),
  failed: () => ({ type: 'CHECKED', verdict: 'unknown', findings: [] }),
}

/** A rehearsal has no date, so every calendar is open. */
const OPEN_CALENDAR: StepExecutor = {
  class: 'pure',
  perform: () =>
    Promise.resolve(() => ({ event: { type: 'CALENDAR', open: true, waitMs: 0, reason: null } })),
  failed: () => ({ type: 'CALENDAR', open: true, waitMs: 0, reason: null }),
}

/**
 * One run of central, with the real leader, step runner, desired-state feed and liveness monitor. Links and gossip are
 * modelled, so there are no connections, encryption or framing.
 */
export class ModelledCentral {
  readonly leader: RunningLeader
  readonly program: Program
  readonly gossip: ModelledGossip
  readonly #options: ModelledCentralOptions
  readonly #links = new Map<string, ModelledLink>()
  /** Each node's report in transit, with its status at the time of sending. */
  readonly #unreported = new Map<string, readonly GroupReport[]>()
  readonly #feed: DesiredStateFeed
  readonly #liveness: LivenessMonitor
  readonly #time: ObservedTime

  constructor(options: ModelledCentralOptions) {
    this.#options = options
    const { program, kernel, journal, gossip, isFirst } = options
    this.program = program
    const { clock, random, logger, faults } = program
    const { timeline, epoch } = kernel.position
    // The state has only the nodes that the change affects, but gossip spans the whole cluster.
    const gossipMs = gossipDetectionBoundMs(gossip.config, gossip.members)
    const boundMs = isFirst ? 0 : Math.max(detectionBoundMs(kernel.state, gossip), gossipMs)
    const leader = createLeader({
      registry: REGISTRY,
      seals: new Seals(derivedRing(new Uint8Array(32))),
      kernel,
      journal,
      clock,
      random,
      logger,
      faults,
      timeline,
      epoch: isFirst ? epoch : epoch + 1,
      holdDeadlinesMs: boundMs,
      onDeposed: cause => logger.error({ err: cause }, 'lost leadership'),
    })
    this.leader = leader
    const executors = { ...pureSteps, calendar: OPEN_CALENDAR, check: PASSED_CHECK }
    startStepRunner({ leader, executors, clock, random, logger, faults })
    this.#time = observedTimeFor(clock, HEARTBEAT_MS)
    this.#feed = new DesiredStateFeed({ leader, proofs: PROOFS, faults, logger, sendGroups: () => true })
    this.#liveness = new LivenessMonitor({
      ...TIMES,
      leader,
      clock,
      logger,
      time: this.#time,
      links: () => this.#links.values(),
      linkOf: node => this.#links.get(node),
      isReturning: () => false,
      livenessGraceMs: boundMs,
    })
    this.gossip = new ModelledGossip({
      ...gossip,
      program,
      onObserved: (node, seen) => this.#liveness.gossipUpdated(node, seen),
    })
    leader.onFolded(folded => this.#folded(folded))
  }

  /** Claims an epoch, unless this is the first run, and starts the link sweep. */
  async start(): Promise<void> {
    const body = { route: 'claim', by: 'system', scopes: ['system'], body: {} }
    if (!this.#options.isFirst) await this.leader.submit(() => ({ input: body }))
    this.#sweepLater()
  }

  /** Adds a node as if it had always been linked and in sync. */
  adopt(node: ModelledNode): void {
    this.#options.reportSeqs.set(node.name, FIRST_REPORT_SEQ)
    const link = this.#open(node)
    node.linkUp()
    this.#feed.add(link)
    this.#feed.reported(link, node.cells.keys())
    this.#liveness.up(node.name)
  }

  /** Retries the node's connection until it succeeds, this run ends, or `wants` returns false. */
  connect(node: ModelledNode, wants: () => boolean): void {
    const { program } = this
    program.later(node.nextDialMs(), () => {
      if (!wants()) return
      this.leader
        .submitFact(helloOf(node))
        .then(() => this.#welcome(node, wants))
        .catch(() => program.later(REPORT_RETRY_MS, () => this.connect(node, wants)))
    })
  }

  linkOf(node: string): ModelledLink | undefined {
    return this.#links.get(node)
  }

  /** Handles the loss of the node's end of the link. */
  disconnect(node: ModelledNode): void {
    const link = this.#links.get(node.name)
    if (link === undefined) return
    link.end()
    this.#links.delete(node.name)
    this.#feed.remove(link)
    this.#liveness.down(node.name, link.lastSeenAtMs)
    node.linkDown(this.#time.nowMs() - link.lastSeenAtMs)
  }

  /** Sends the status of all the node's groups in one message, after any of them changes. */
  report(node: ModelledNode): void {
    const link = this.#links.get(node.name)
    if (link === undefined) return
    const isInTransit = this.#unreported.has(node.name)
    this.#unreported.set(node.name, node.reports())
    if (isInTransit) return
    link.deliver(() => {
      const groups = this.#unreported.get(node.name) ?? []
      this.#unreported.delete(node.name)
      this.#send(node, link, groups)
    })
  }

  #send(node: ModelledNode, link: ModelledLink, groups: readonly GroupReport[]): void {
    const { reportSeqs } = this.#options
    const seq = (reportSeqs.get(node.name) ?? 0) + 1
    reportSeqs.set(node.name, seq)
    this.leader
      .submitFact(reportInput({ t: 'report', seq, groups }, node.name))
      .then(() => {
        const names = groups.map(({ group }) => group)
        if (!link.isOver) this.#feed.reported(link, names)
      })
      .catch(() => this.program.later(REPORT_RETRY_MS, () => this.report(node)))
  }

  #welcome(node: ModelledNode, wants: () => boolean): void {
    if (!wants() || !this.program.isAlive) return
    const older = this.#links.get(node.name)
    older?.end()
    if (older !== undefined) this.#feed.remove(older)
    const link = this.#open(node)
    this.#liveness.up(node.name)
    node.linkUp()
    this.#feed.add(link)
    this.report(node)
  }

  #open(node: ModelledNode): ModelledLink {
    const { program } = this
    const link = new ModelledLink({
      node,
      nowMs: () => this.#time.nowMs(),
      delayMs: () => (LATENCY_MS + program.random.exponential(JITTER_MEAN_MS)) * node.slowness,
      after: (delayMs, work) => void program.later(delayMs, work),
      onGivenUp: () => this.disconnect(node),
    })
    this.#links.set(node.name, link)
    this.#unreported.delete(node.name)
    return link
  }

  #folded(folded: FoldedRecord): void {
    this.#feed.markChanged(folded.changed)
    for (const address of folded.changed)
      if (kindOf(address) === 'node') this.#liveness.nodeChanged(pathAfterKind(address))
    this.#options.onFolded(folded)
  }

  #sweepLater(): void {
    const { clock } = this.program
    const dueMs = clock.monotonicMs() + SWEEP_INTERVAL_MS
    clock.startTimer(SWEEP_INTERVAL_MS, () => {
      this.#time.fired(dueMs)
      this.#feed.retry()
      this.#liveness.sweep()
      this.#sweepLater()
    })
  }
}

/** Minimum latency of a durable append, and the mean additional latency. */
const APPEND_LEAST_MS = 0.3
const APPEND_MEAN_MS = 1

/** Returns a kernel with the base state, plus the replayed records of the fork. */
export async function kernelOf({ state }: BaseCluster, disk: ForkedDisk): Promise<Kernel> {
  const kernel = REGISTRY.createKernel()
  for (const record of state.actors()) kernel.state.set(record)
  for (const effect of state.effects().values()) kernel.state.setEffect(effect)
  for (const [kind, addresses] of Object.entries(state.allEnded())) kernel.state.setEnded(kind, addresses)
  kernel.state.position = state.position
  for await (const record of new ForkedJournal(disk).read(disk.fork.seq + 1)) kernel.replay(record)
  return kernel
}

/** Returns the journal for one run of central. Appends take time, and those in flight at a crash are lost. */
export function slowJournal(disk: ForkedDisk, program: Program): Journal {
  const inner = new ForkedJournal(disk)
  return withAppend(inner, async request => {
    await program.wait(APPEND_LEAST_MS + program.random.exponential(APPEND_MEAN_MS))
    return inner.append(request)
  })
}
