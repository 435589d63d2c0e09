import { announceSelf, ownUpdate, startLeaving, storeSelf } from './own-record.ts'
import { Awareness, HelperPings, RoundTrip } from './probe.ts'
import { BroadcastQueue } from './broadcast-queue.ts'
import { Candidates } from './candidates.ts'
import { digestIntervalMs, type GossipConfig, type GossipRandom } from './config.ts'
import { EarlyAccusations, Suspicions } from './suspicion.ts'
import { EventLog } from './event-log.ts'
import { FlapDamper } from './flap-damper.ts'
import type { Input, StepResult } from './step.ts'
import { startJoining } from './join.ts'
import { isLive, type MemberRecord } from './member-record.ts'
import { pickMembers } from './send.ts'
import { SendBudget } from './send-budget.ts'
import { type MemberState, NoticeLimiter, type SelfDescription } from './member-state.ts'
import { MemberTable, type TableBase } from './member-table.ts'
import { nextWakeMs, settle, skipIdleRounds, tick, wakeFromSuspend } from './tick.ts'
import { ProbeOrder } from './probe-order.ts'
import { receive } from './receive.ts'
import type { RecordSigner } from './messages.ts'
import { escalateProbe, succeedProbe } from './run-probe.ts'

export interface MemberOptions {
  readonly config: GossipConfig
  readonly self: SelfDescription
  readonly random: GossipRandom
  /** The member's monotonic start time. */
  readonly nowMs: number
  /** Signs and verifies `alive` and `left`. Without it, any known sender is trusted. */
  readonly seal?: RecordSigner
  /** A view shared by many simulated members. It includes this member. */
  readonly base?: TableBase
}

/**
 * One cluster member: SWIM (Das, Gupta, Motivala, DSN 2002) with Lifeguard (arXiv 1707.00788). It is a deterministic
 * state machine that depends only on its options and inputs, with no clock, timer, network or randomness of its own.
 */
export class Member {
  readonly #state: MemberState

  constructor(state: MemberState) {
    this.#state = state
  }

  /** Processes one input. Returns the outputs to send, the events, and when the next tick is due. */
  step(input: Input): StepResult {
    const state = this.#state
    state.nowMs = Math.max(state.nowMs, input.nowMs)
    if (state.nextWakeMs < state.nowMs) state.owedTickMs = Math.min(state.owedTickMs, state.nextWakeMs)
    state.outputs = []
    state.events = []
    if (state.self.phase !== 'left') {
      skipIdleRounds(state)
      take(state, input)
      settle(state)
    }
    state.nextWakeMs = nextWakeMs(state)
    return { outputs: state.outputs, events: state.events, nextWakeMs: state.nextWakeMs }
  }

  get nextWakeMs(): number {
    return this.#state.nextWakeMs
  }

  get self(): Readonly<SelfDescription> & { readonly incarnation: number } {
    const { id, epoch, incarnation, address, metaHash } = this.#state.self
    return { id, epoch, incarnation, address, ...(metaHash === undefined ? {} : { metaHash }) }
  }

  get(id: string): MemberRecord | undefined {
    return this.#state.table.get(id)
  }

  /** Returns all records, including its own, tombstones and candidates. */
  records(): Iterable<MemberRecord> {
    return this.#state.table.records()
  }

  /** Returns the addresses of up to `count` other live members. Its cost does not grow with their number. */
  sampleAddresses(count: number, random: GossipRandom): string[] {
    const { table, self } = this.#state
    const isReachable = (record: MemberRecord): boolean => isLive(record) && record.address !== ''
    const wanted = Math.min(count, table.live - 1)
    const picked = pickMembers({ table, self, random }, wanted, isReachable, table.slots / table.live)
    return picked.map(({ address }) => address)
  }

  /** Number of alive and suspect members, including itself. */
  get liveCount(): number {
    return this.#state.table.live
  }

  get viewHash(): number {
    return this.#state.table.viewHash
  }

  /** Lifeguard's local health score, from 0 (healthy) to `healthMax - 1`. */
  get localHealth(): number {
    return this.#state.awareness.score
  }

  /** Number of updates awaiting dissemination. */
  get queueSize(): number {
    return this.#state.queue.size
  }
}

/**
 * Creates a member that knows only itself and the optional base. Its timers start at random phases, so that members do
 * not run in lockstep.
 */
export function createMember(options: MemberOptions): Member {
  const { config, nowMs, random, self } = options
  const table = new MemberTable(options.base)
  const { heartbeat, metaHash, ...identity } = self
  const firstMs = (withinMs: number) => nowMs + random.fraction() * withinMs
  const state: MemberState = {
    config,
    random,
    seal: options.seal,
    self: { ...identity, incarnation: 0, metaHash, heartbeat, phase: 'running' },
    table,
    order: new ProbeOrder(random),
    queue: new BroadcastQueue(),
    budget: new SendBudget(config),
    log: new EventLog(),
    awareness: new Awareness(config.healthMax),
    roundTrip: new RoundTrip(config),
    suspicions: new Suspicions(),
    candidates: new Candidates(),
    helping: new HelperPings(),
    early: new EarlyAccusations(),
    damper: new FlapDamper(config.flapDampingMs),
    notices: new NoticeLimiter(),
    schedule: {
      probeAtMs: firstMs(config.probeIntervalMs),
      gossipAtMs: firstMs(config.gossipIntervalMs),
      forwardAtMs: Infinity,
      nextForwardMs: nowMs,
      digestAtMs: firstMs(digestIntervalMs(config, Math.max(1, table.live))),
      healAtMs: firstMs(config.healIntervalMs),
      reapAtMs: nowMs + Math.min(60_000, config.tombstoneMs),
      joinAtMs: Infinity,
      departAtMs: Infinity,
    },
    seeds: [],
    probe: undefined,
    probeNext: undefined,
    nextSeq: 1,
    nowMs,
    nextWakeMs: nowMs,
    owedTickMs: Infinity,
    mutedUntilMs: -Infinity,
    loopLagMs: 0,
    digestedAtMs: -Infinity,
    viewMismatches: 0,
    newcomers: 0,
    isImportingView: false,
    outputs: [],
    events: [],
  }
  if (table.get(self.id) === undefined) storeSelf(state, ownUpdate(state, 'alive'), 'alive')
  state.nextWakeMs = nextWakeMs(state)
  return new Member(state)
}

function take(state: MemberState, input: Input): void {
  switch (input.kind) {
    case 'message':
      return receive(state, input.from, input.message)
    case 'tick':
      return tick(state, input.loopLagMs)
    case 'stream-probed':
      return takeStreamProbe(state, input.seq, input.answeredBy?.id)
    case 'send-failed':
      return takeSendFailure(state, input.to)
    case 'suspended':
      return wakeFromSuspend(state)
    case 'join':
      return startJoining(state, input.seeds)
    case 'leave':
      return startLeaving(state)
    case 'describe':
      return describe(state, input)
    case 'broadcast': {
      const { name, payload } = input
      state.log.admit({ kind: 'event', lamport: state.log.tick(), author: state.self.id, name, payload })
    }
  }
}

function takeStreamProbe(state: MemberState, seq: number, answeredId: string | undefined): void {
  const { probe } = state
  if (probe?.seq !== seq) return
  if (answeredId === probe.targetId) succeedProbe(state, probe, 'by-stream')
  else probe.streamFailed = true
}

/** A local send failure is no evidence about the target, so escalate immediately. */
function takeSendFailure(state: MemberState, to: string): void {
  const { probe } = state
  if (probe?.address !== to || probe.phase !== 'direct') return
  state.awareness.adjust(1)
  escalateProbe(state, probe)
}

function describe(state: MemberState, change: Extract<Input, { kind: 'describe' }>): void {
  const { self } = state
  if (change.heartbeat !== undefined) self.heartbeat = change.heartbeat
  const address = change.address ?? self.address
  const metaHash = change.metaHash ?? self.metaHash
  const epoch = Math.max(change.epoch ?? 0, self.epoch)
  const isSame = address === self.address && metaHash === self.metaHash && epoch === self.epoch
  if (self.phase !== 'running' || isSame) return
  self.epoch = epoch
  self.address = address
  self.metaHash = metaHash
  self.incarnation++
  announceSelf(state)
}
