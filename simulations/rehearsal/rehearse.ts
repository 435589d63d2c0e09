import { type Address, hasKind, pathAfterKind } from '../../actors/domain/address.ts'
import { waveText } from '../../runtime/core/contract/wave-text.ts'
import { awaitsPromotion } from '../../runtime/core/leader/awaits-user.ts'
import type { FoldedRecord } from '../../runtime/core/leader/leader.ts'
import { prepareApply } from '../../runtime/core/leader/prepare/prepare-apply.ts'
import { PRESETS } from '../../runtime/network/gossip/core/config.ts'
import { ForkedDisk } from '../../runtime/core/replay/forked-journal.ts'
import { type RehearsalOutcome, TRACE_LINES_MAX } from '../../runtime/core/rehearsals/rehearsal-outcome.ts'
import type { RehearsalSpec } from '../../runtime/core/rehearsals/rehearsal-spec.ts'
import { Machine } from '../world/machine.ts'
import { Program } from '../world/program.ts'
import { World } from '../world/world.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { type BaseCluster, placeholderDocuments } from './base-cluster.ts'
import { kernelOf, ModelledCentral, slowJournal } from './modelled-central.ts'
import {
  describeRehearsalFault,
  drawRehearsalFaults,
  type RehearsalFault,
  rehearsalFaultsOf,
} from './rehearsal-faults.ts'
import { ModelledNode } from './modelled-node.ts'
import { RolloutWatch } from './rollout-watch.ts'
import { durationMs } from '../../actors/domain/duration.ts'
import { describeResolvedWave } from '../../policies/kit/describe-wave.ts'
import type { ResolvedWave } from '../../actors/domain/cohort.ts'
import { rolloutAddress } from '../../actors/domain/addresses.ts'
import { contextAt } from '../../runtime/core/kernel/actor-record.ts'
import type { StateView } from '../../runtime/core/kernel/kernel-state.ts'
import { waveOutlook } from '../../runtime/core/leader/waves/wave-outlook.ts'

const JOB = 'rehearsed'
const ADMIN = { principal: 'key/admin', scopes: ['admin'] }
/** Interval for polling whether the cluster has settled, and the maximum wait after a commit. */
const POLL_MS = 1_000
const SETTLE_MS_MAX = 15 * 60_000
const START_MS_MAX = 60_000
/** Delay before the simulated user promotes a rollout. */
const PROMOTE_AFTER_MS = 1_000

/**
 * Simulates a change once with the seed's faults, until the rollout ends and all reachable nodes have settled. The
 * same base, spec and seed give the same outcome.
 */
export async function rehearse(
  base: BaseCluster,
  spec: RehearsalSpec,
  seed: number,
): Promise<RehearsalOutcome> {
  const disk = await ForkedDisk.at(base.journal, base.state.position.seq)
  return new Rehearsal(base, disk, spec, seed).run()
}

class Rehearsal {
  readonly #base: BaseCluster
  readonly #disk: ForkedDisk
  readonly #spec: RehearsalSpec
  readonly #seed: number
  readonly #world: World
  readonly #machine: Machine
  readonly #nodes: readonly ModelledNode[]
  /** Number of active partitions and power losses per node. */
  readonly #outageCounts = new Map<string, number>()
  /** When the last outage of each node ends. */
  readonly #returnsAtMs = new Map<string, number>()
  /** Nodes whose agent died while central still considers their link open. */
  readonly #halfOpenLinks = new Set<string>()
  readonly #absent: ReadonlySet<string>
  readonly #reportSeqs = new Map<string, number>()
  readonly #watch: RolloutWatch
  #runs = 0
  #central: ModelledCentral | undefined
  #appliedAtMs = 0

  constructor(base: BaseCluster, disk: ForkedDisk, spec: RehearsalSpec, seed: number) {
    this.#base = base
    this.#disk = disk
    this.#spec = spec
    this.#seed = seed
    this.#world = new World(`rehearsal ${seed}`)
    this.#machine = new Machine(this.#world, 'central')
    const { nodes } = base.topology
    this.#watch = new RolloutWatch(
      JOB,
      group => this.#membersOf(group),
      (group, revision) => base.committed.get(group)?.revision === revision,
    )
    this.#absent = new Set(nodes.flatMap(({ name, liveness }) => (liveness === 'alive' ? [] : [name])))
    this.#nodes = nodes.map(
      shape =>
        new ModelledNode({
          world: this.#world,
          shape,
          committed: base.committed,
          model: {
            ...spec,
            injected: (spec.strikes ?? []).filter(({ node = shape.name }) => node === shape.name),
            onHostHarmed: fault => {
              for (const one of rehearsalFaultsOf({ ...fault, node: shape.name })) this.#inject(one)
            },
          },
          onReport: node => this.#central?.report(node),
          onActivated: (node, group, revision) => this.#activated(node.name, group, revision),
        }),
    )
  }

  async run(): Promise<RehearsalOutcome> {
    await this.#during(this.#startCentral())
    for (const node of this.#nodes) {
      if (this.#absent.has(node.name)) continue
      node.startAgent()
      node.startProcesses()
      this.#central?.adopt(node)
      this.#updateGossip(node)
    }
    const present = this.#nodes.map(({ name }) => name).filter(name => !this.#absent.has(name))
    const { faults, strikes = [] } = this.#spec
    const planned = [
      ...strikes.flatMap(rehearsalFaultsOf),
      ...drawRehearsalFaults(this.#world.random('mishaps'), faults, present),
    ]
    const refusal = await this.#apply()
    if (refusal !== undefined) return this.#outcome('failed', refusal, null, 0)
    for (const fault of planned) this.#world.after(fault.atMs, () => this.#inject(fault))
    const limitMs = this.#spec.horizonMs + soaksMs(this.#spec)
    // A paused rollout continues without a person when its lost nodes return.
    const returns = (node: string): boolean =>
      (this.#returnsAtMs.get(node) ?? Infinity) < this.#appliedAtMs + limitMs
    await this.#world.run(
      limitMs,
      () => this.#watch.verdict !== undefined && !this.#watch.awaited.some(returns),
    )
    const endMs = this.#world.nowMs - this.#appliedAtMs
    await this.#awaitSettled()
    const { verdict } = this.#watch
    if (verdict !== undefined)
      return this.#outcome(verdict.end, verdict.reason, verdict.because, verdict.atMs)
    return this.#outcome('failed', 'it did not finish in time', this.#waitsFor(), endMs)
  }

  /** Applies the change. Returns the reason if central rejects it. */
  async #apply(): Promise<string | undefined> {
    const documents = placeholderDocuments(this.#spec.change, 1)
    const request = { id: JOB, caller: ADMIN, action: 'apply', options: {} }
    this.#appliedAtMs = this.#world.nowMs
    this.#world.record('admin', 'applies the change')
    const applied = this.#central?.leader.submit(preparation => prepareApply(preparation, request, documents))
    const answer = applied?.then(
      () => undefined,
      (error: unknown) => (error instanceof Error ? error.message : String(error)),
    )
    return this.#during(answer ?? Promise.resolve('central is not the leader'))
  }

  async #startCentral(): Promise<void> {
    const program = new Program(this.#machine, 'central', ++this.#runs)
    const { gossip = 'lan', nodes, clusterNodes = nodes.length } = this.#base.topology
    const central = new ModelledCentral({
      program,
      gossip: { config: PRESETS[gossip], members: clusterNodes + 1 },
      kernel: await kernelOf(this.#base, this.#disk),
      journal: slowJournal(this.#disk, program),
      isFirst: this.#runs === 1,
      reportSeqs: this.#reportSeqs,
      onFolded: folded => this.#folded(folded, central),
    })
    this.#central = central
    await central.start()
  }

  /** Advances virtual time until the promise settles. */
  async #during<T>(pending: Promise<T>): Promise<T> {
    let isThere = false
    void pending.then(
      () => (isThere = true),
      () => (isThere = true),
    )
    await this.#world.run(START_MS_MAX, () => isThere)
    return pending
  }

  #folded(folded: FoldedRecord, central: ModelledCentral): void {
    for (const { type, data } of folded.outputs) {
      const line = traceLine(type, type === 'rollout.wave' ? withAllWaves(central.leader.view, data) : data)
      if (line !== undefined) this.#world.record('central', line)
    }
    this.#watch.folded(folded, central.leader.view, this.#world.nowMs - this.#appliedAtMs)
    for (const address of folded.changed)
      if (this.#awaitsPromotion(address)) this.#world.after(PROMOTE_AFTER_MS, () => this.#promote(address))
  }

  #awaitsPromotion(address: Address): boolean {
    const run = hasKind(address, 'policy-run') ? this.#central?.leader.view.get(address) : undefined
    return run !== undefined && awaitsPromotion(run)
  }

  #promote(address: Address): void {
    const again = (): void => void this.#world.after(PROMOTE_AFTER_MS, () => this.#promote(address))
    if (this.#central === undefined) return again()
    if (!this.#awaitsPromotion(address)) return
    const [group = ''] = pathAfterKind(address).split('/')
    this.#world.record('admin', `promotes ${group}`)
    const body = { group, action: 'promote', idempotency: null }
    const input = { route: 'control', by: ADMIN.principal, scopes: ADMIN.scopes, body }
    this.#central.leader.submit(() => ({ input })).catch(again)
  }

  #activated(node: string, group: string, revision: number): void {
    const before = this.#watch.ran(group, revision)
    this.#watch.activated(node, group, revision)
    const ran = this.#watch.ran(group, revision)
    if (this.#base.committed.get(group)?.revision === revision) return
    const members = this.#membersOf(group)
    // Trace only the first node, the halfway point and the last node, to keep the trace readable.
    if (ran > before && (ran === 1 || ran === Math.ceil(members / 2) || ran === members))
      this.#world.record(node, `runs revision ${revision} of ${group} (${ran} of ${members} nodes)`)
  }

  #membersOf(group: string): number {
    return this.#base.topology.nodes.filter(({ groups }) => groups[group] !== undefined).length
  }

  #inject(fault: RehearsalFault): void {
    const { kind, forMs } = fault
    this.#world.record('fault', describeRehearsalFault(fault))
    if (kind === 'central-crash') return this.#crashCentral(forMs)
    const names = new Set(kind === 'partition' ? fault.nodes : [fault.node])
    for (const node of this.#nodes) {
      if (!names.has(node.name)) continue
      this.#returnsAtMs.set(
        node.name,
        Math.max(this.#returnsAtMs.get(node.name) ?? 0, this.#world.nowMs + forMs),
      )
      if (kind === 'partition' || kind === 'node-lost') this.#cutOff(node, forMs, kind === 'node-lost')
      else if (kind === 'agent-restart') this.#restart(node, forMs)
      else if (kind === 'process-crash') {
        node.crashProcesses()
        this.#world.after(forMs, () => node.startProcesses())
      } else {
        const { times } = fault
        node.slowness *= times
        this.#world.after(forMs, () => (node.slowness /= times))
      }
    }
  }

  #cutOff(node: ModelledNode, forMs: number, losesPower: boolean): void {
    this.#outageCounts.set(node.name, (this.#outageCounts.get(node.name) ?? 0) + 1)
    this.#central?.linkOf(node.name)?.cut()
    if (losesPower) {
      node.crashAgent()
      node.crashProcesses()
      this.#halfOpenLinks.add(node.name)
    }
    this.#updateGossip(node)
    this.#world.after(forMs, () => {
      this.#outageCounts.set(node.name, (this.#outageCounts.get(node.name) ?? 1) - 1)
      if (losesPower) {
        node.startAgent()
        node.startProcesses()
      }
      if (!this.#isReachable(node)) return
      this.#updateGossip(node)
      const link = this.#central?.linkOf(node.name)
      if (link !== undefined && !this.#halfOpenLinks.delete(node.name)) link.heal()
      else this.#connect(node)
    })
  }

  #restart(node: ModelledNode, forMs: number): void {
    if (!node.isUp) return
    node.crashAgent()
    this.#central?.disconnect(node)
    this.#updateGossip(node)
    this.#world.after(forMs, () => {
      node.startAgent()
      this.#updateGossip(node)
      this.#connect(node)
    })
  }

  #crashCentral(forMs: number): void {
    const crashed = this.#central
    if (crashed === undefined) return
    this.#central = undefined
    crashed.program.kill('crash')
    for (const node of this.#nodes) node.linkDown()
    this.#probePeers()
    this.#world.after(forMs, () => {
      void this.#startCentral().then(() => {
        for (const node of this.#nodes.filter(({ name }) => !this.#absent.has(name))) {
          this.#updateGossip(node)
          this.#connect(node)
        }
      })
    })
  }

  /** While central is down, nodes that reach each other keep their candidates. */
  #probePeers(): void {
    if (this.#central !== undefined) return
    const { nodes, clusterNodes = nodes.length } = this.#base.topology
    const peers = this.#nodes.filter(node => node.isUp && this.#isReachable(node))
    if (peers.length > 1 || clusterNodes > nodes.length) for (const node of peers) node.peerReached()
    this.#world.after(POLL_MS, () => this.#probePeers())
  }

  #connect(node: ModelledNode): void {
    const central = this.#central
    central?.connect(node, () => this.#isReachable(node) && node.isUp && this.#central === central)
  }

  #updateGossip(node: ModelledNode): void {
    if (node.isUp && this.#isReachable(node)) this.#central?.gossip.reachable(node.name)
    else this.#central?.gossip.silenced(node.name, this.#isReachable(node))
  }

  #isReachable({ name }: ModelledNode): boolean {
    return !this.#absent.has(name) && (this.#outageCounts.get(name) ?? 0) === 0
  }

  /** Waits until every live node has applied the commit, because a rejection can still roll it back. */
  async #awaitSettled(): Promise<void> {
    for (let passedMs = 0; passedMs < SETTLE_MS_MAX; passedMs += POLL_MS) {
      const { end } = this.#watch.verdict ?? {}
      if (end === undefined || end === 'paused' || end === 'failed' || this.#isSettled()) return
      await this.#world.run(POLL_MS)
    }
  }

  #isSettled(): boolean {
    if (this.#central === undefined) return false
    const rolling = this.#central.leader.view.list('group').some(({ snapshot }) => isRolling(snapshot.value))
    if (rolling) return false
    return this.#nodes.every(
      node =>
        !this.#isReachable(node) || node.reports().every(({ progress }) => !isInProgress(progress?.phase)),
    )
  }

  #waitsFor(): string | null {
    const { view } = this.#central?.leader ?? {}
    if (view === undefined) return 'central is unreachable'
    const waiting = this.#base.topology.groups.flatMap(
      ({ name }) => this.#watch.describeWait(view, name) ?? [],
    )
    return waiting[0] ?? null
  }

  #outcome(
    end: RehearsalOutcome['end'],
    reason: string | null,
    because: string | null,
    endMs: number,
  ): RehearsalOutcome {
    const { lines } = this.#world.traceLog
    const shown =
      lines.length <= TRACE_LINES_MAX
        ? lines
        : [...lines.slice(0, TRACE_LINES_MAX / 2), ...lines.slice(-TRACE_LINES_MAX / 2)]
    return {
      seed: this.#seed,
      end,
      reason,
      because,
      commitMs: this.#watch.committedAtMs,
      endMs,
      blastRadius: this.#watch.blastRadius,
      rejected: this.#watch.rejected,
      faults: lines.filter(({ who }) => who === 'fault').length,
      story: shown.map(
        ({ atMs, who, what }) => `${(atMs / 1_000).toFixed(3).padStart(9)} s  ${who}  ${what}`,
      ),
    }
  }
}

/** A soak is idle time, so it does not count against the time limit of a run. */
function soaksMs({ topology, change }: RehearsalSpec): number {
  return [...topology.groups, ...change.groups].reduce(
    (sum, { after }) => sum + durationMs(after?.soak ?? '0s'),
    0,
  )
}

function isRolling(value: unknown): boolean {
  return value === 'rolling' || (typeof value === 'object' && value !== null && 'rolling' in value)
}

function isInProgress(phase: string | undefined): boolean {
  return phase === 'staging' || phase === 'staged' || phase === 'activated'
}

type Data = Readonly<Record<string, CborValue>>

const LINES: Readonly<Record<string, (data: Data) => string>> = {
  'rollout.started': ({ group, revision, policy }) =>
    `starts to roll out revision ${text(revision)} of ${text(group)} with policy ${text(policy)}`,
  'rollout.wave': ({ group, wave, of, to, kind }) =>
    `starts ${waveText({ index: Number(wave), of: Number(of) })} in ${text(group)}` +
    (to === undefined ? '' : `: ${describeResolvedWave({ to, kind } as ResolvedWave)}`),
  'rollout.soaking': ({ group }) => `starts the soak before ${text(group)}`,
  'rollout.stalled': ({ group }) =>
    `pauses before ${text(group)}, because too few upstream processes run the change`,
  'rollout.stopped': ({ group, reason }) => `stops the change before ${text(group)}: ${text(reason)}`,
  'rollout.paused': ({ group, reason }) => `pauses ${text(group)}: ${text(reason)}`,
  'rollout.resumed': ({ group }) => `resumes ${text(group)}`,
  'rollout.undone': ({ group, revision, reason }) =>
    `rolls back revision ${text(revision)} of ${text(group)}: ${text(reason)}`,
  'group.committed': ({ group, revision }) => `commits revision ${text(revision)} of ${text(group)}`,
  'subscription.rejected': ({ group, node, revision, reason }) =>
    `records that ${text(node)} rejected revision ${text(revision)} of ${text(group)}: ${text(reason)}`,
  'node.liveness': ({ node, liveness }) => `marks ${text(node)} as ${text(liveness)}`,
  'job.ended': ({ state }) => `ends the job as ${text(state)}`,
}

/** The event counts only the waves of the current offer. */
function withAllWaves(view: StateView, data: Data): Data {
  const rollout = contextAt(view, rolloutAddress(text(data['group']), Number(data['revision'])))
  if (rollout?.cohort === undefined) return data
  return { ...data, of: Math.max(Number(data['wave']), waveOutlook(view, rollout, rollout.cohort).of) }
}

/** Returns the trace line for a journal event, or undefined if the trace omits it. */
export function traceLine(type: string, data: Data): string | undefined {
  return LINES[type]?.(data)
}

function text(value: CborValue | undefined): string {
  return typeof value === 'string' ? value : JSON.stringify(value ?? null)
}
