import type { Digest } from '../../actors/domain/canonical/digest.ts'
import type { Registration, ServedState } from '../../agent/groups/group-service.ts'
import type { GroupRuntime } from '../../agent/groups/group-runtime.ts'
import { ClientCore } from '../../agent/sdk/client-core.ts'
import { SETTLE_MS } from '../../agent/sdk/connect.ts'
import { RECONNECTS } from '../../agent/sdk/group-feed.ts'
import type { Snapshot } from '../../agent/sdk/snapshot.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { harmsHost, type InjectedFault, isLoop } from '../../runtime/core/rehearsals/rehearsal-spec.ts'
import type { World } from '../world/world.ts'
import { type Backoff, backoffMs } from '../../runtime/lib/io/backoff.ts'

/** The 99th percentile of an exponential distribution, in multiples of its mean. */
const MEANS_AT_P99 = Math.log(100)
const REJECTION_REASON = 'rejected in rehearsal'
const UNHEALTHY_REASON = 'injected in rehearsal'

/** How processes react to a change. */
export interface ProcessModel {
  /** Probability that a process rejects content that was not committed at the start of the rehearsal. */
  readonly rejectShare: number
  readonly slowP99Ms: number
  /** The injected faults that apply to the process's node. */
  readonly injected: readonly InjectedFault[]
  /** Called when the change takes the process's node down. */
  readonly onHostHarmed: (fault: InjectedFault) => void
}

export interface ProcessOptions {
  readonly world: World
  readonly random: SeededRandom
  readonly node: string
  readonly group: string
  /** Returns the process's group in the agent, or undefined while the agent is down. */
  readonly cell: () => GroupRuntime | undefined
  readonly name: string
  /** The ID of its first instance. */
  readonly instance: string
  /** The process is unhealthy on every revision. */
  readonly isUnhealthy: boolean
  readonly model: ProcessModel
  /** Content that the process has run before and always accepts. */
  readonly known: Digest | undefined
  /** Returns the node's current slowdown factor. */
  readonly slowness: () => number
}

/** One instance, from its start to its crash. */
interface Lifetime {
  readonly registration: Registration
  readonly core: ClientCore
  cell: GroupRuntime | undefined
  /** When the instance lost its agent. */
  disconnectedSinceMs: number
  /** The `unhealthy` faults in effect. Each loaded revision gets a new set. */
  healthFaults: Set<InjectedFault>
}

/**
 * A process of one group, built on the SDK's real core. Its listener takes time and may reject a change. It survives
 * its agent and reconnects as the SDK does.
 */
export class ModelledProcess {
  readonly #options: ProcessOptions
  #instances = 0
  #lifetime: Lifetime | undefined

  constructor(options: ProcessOptions) {
    this.#options = options
  }

  start(): void {
    if (this.#lifetime !== undefined) return
    const { world, group, name, instance } = this.#options
    const registration = {
      group,
      process: name,
      instance: ++this.#instances === 1 ? instance : `${instance}.${this.#instances}`,
      pid: 1,
      prepare: false,
    }
    const core = new ClientCore({
      group,
      clock: world.clock,
      settleMs: SETTLE_MS,
      acknowledge: acknowledgement =>
        lifetime.cell?.dispatch({ type: 'ACKNOWLEDGED', registration, acknowledgement }),
      warn: () => {},
    })
    core.onChange(({ next }) => {
      this.#loop(lifetime, next)
      this.#harmHost(lifetime, next)
      this.#scheduleHealth(lifetime, next)
      return this.#apply(next)
    })
    const lifetime: Lifetime = {
      registration,
      core,
      cell: undefined,
      disconnectedSinceMs: world.nowMs,
      healthFaults: new Set(),
    }
    this.#lifetime = lifetime
    this.#connect(lifetime)
  }

  crash(): void {
    this.#end('DISCONNECTED')
  }

  #end(type: 'DISCONNECTED' | 'BYE'): void {
    if (this.#lifetime === undefined) return
    const { core, cell, registration } = this.#lifetime
    this.#lifetime = undefined
    core.close()
    cell?.unlisten(registration)
    cell?.dispatch({ type, registration })
  }

  /** Stops this instance some time after the change, unless a rollback comes first. */
  #loop(lifetime: Lifetime, { digest }: Pick<Snapshot, 'digest'>): void {
    const { world, model, known, node, name } = this.#options
    const loop = model.injected.find(isLoop)
    if (loop === undefined || digest === known) return
    world.after(loop.atMs, () => {
      if (this.#lifetime !== lifetime || lifetime.core.snapshot.digest !== digest) return
      const isCrash = loop.kind === 'crash-loop'
      world.record('fault', `${name} on ${node} ${isCrash ? 'crashes' : 'is stopped by its supervisor'}`)
      this.#end(isCrash ? 'DISCONNECTED' : 'BYE')
      world.after(loop.forMs, () => this.start())
    })
  }

  /** Takes the node down some time after the change, unless a rollback comes first. */
  #harmHost(lifetime: Lifetime, { digest }: Pick<Snapshot, 'digest'>): void {
    const { world, model, known } = this.#options
    if (digest === known) return
    for (const fault of model.injected.filter(harmsHost))
      world.after(fault.atMs, () => {
        if (this.#lifetime === lifetime && lifetime.core.snapshot.digest === digest) model.onHostHarmed(fault)
      })
  }

  /** Ends the `unhealthy` faults of the previous revision, and schedules them if this revision is the change. */
  #scheduleHealth(lifetime: Lifetime, { digest }: Pick<Snapshot, 'digest'>): void {
    const { world, model, known, node, name } = this.#options
    const wasUnhealthy = lifetime.healthFaults.size > 0
    const active = new Set<InjectedFault>()
    lifetime.healthFaults = active
    if (wasUnhealthy) this.#sendHealth(lifetime)
    if (digest === known) return
    const after = (delayMs: number, update: () => void): void =>
      void world.after(delayMs, () => {
        if (this.#lifetime !== lifetime || lifetime.healthFaults !== active) return
        update()
        this.#sendHealth(lifetime)
      })
    for (const fault of model.injected.filter(({ kind }) => kind === 'unhealthy'))
      after(fault.atMs, () => {
        world.record('fault', `${name} on ${node} is unhealthy for ${(fault.forMs / 1_000).toFixed(1)} s`)
        active.add(fault)
        after(fault.forMs, () => active.delete(fault))
      })
  }

  #sendHealth({ cell, registration, healthFaults }: Lifetime): void {
    const earlier = this.#options.isUnhealthy ? 'unhealthy before the change' : undefined
    const unhealthy = healthFaults.size > 0 ? UNHEALTHY_REASON : earlier
    cell?.dispatch({ type: 'STATUS', registration, status: { state: 'running', said: undefined, unhealthy } })
  }

  agentGone(): void {
    if (this.#lifetime?.cell === undefined) return
    this.#lifetime.cell = undefined
    this.#lifetime.disconnectedSinceMs = this.#options.world.nowMs
  }

  agentRestarted(): void {
    const lifetime = this.#lifetime
    if (lifetime === undefined) return
    const { world, random } = this.#options
    world.after(nextAttemptMs(RECONNECTS, world.nowMs - lifetime.disconnectedSinceMs, random), () =>
      this.#connect(lifetime),
    )
  }

  #connect(lifetime: Lifetime): void {
    const cell = this.#options.cell()
    if (cell === undefined || this.#lifetime !== lifetime || lifetime.cell !== undefined) return
    lifetime.cell = cell
    const { core, registration } = lifetime
    cell.listen(registration, event => event.event === 'change' && core.change(this.#snapshotOf(event.state)))
    const isNew = core.snapshot.activation === 0
    cell.dispatch({
      type: 'REGISTERED',
      registration,
      heldActivation: isNew ? undefined : core.snapshot.activation,
    })
    if (lifetime.healthFaults.size > 0 || this.#options.isUnhealthy) this.#sendHealth(lifetime)
    const { active } = cell.state.record
    if (active === null) return
    // The first instance acknowledged its revision long before the rehearsal.
    if (isNew && this.#instances === 1) {
      const acknowledgement = { activation: active.activation, phase: 'applied', outcome: 'ok' } as const
      cell.dispatch({ type: 'ACKNOWLEDGED', registration, acknowledgement })
    }
    core.handleHello(this.#snapshotOf(active), cell.pendingAckOf(registration).owesAck, isNew)
    if (!isNew) return
    this.#loop(lifetime, active)
    // The agent records a new instance on disk before it serves the candidate.
    void Promise.resolve(cell.gate.admit(registration, undefined)).then(() =>
      this.#harmHost(lifetime, active),
    )
    this.#scheduleHealth(lifetime, active)
    if (this.#rejects(active.digest)) core.refuse(REJECTION_REASON)
  }

  async #apply({ digest }: Snapshot): Promise<{ readonly reject: string } | undefined> {
    const { world, random, model, slowness } = this.#options
    const rejects = this.#rejects(digest)
    const delayMs = world.exponentialDelayMs(random, (model.slowP99Ms * slowness()) / MEANS_AT_P99)
    await new Promise<void>(resolve => void world.after(delayMs, resolve))
    return rejects ? { reject: REJECTION_REASON } : undefined
  }

  #rejects(digest: string): boolean {
    const { random, model, known } = this.#options
    return digest !== known && model.rejectShare > 0 && random.fraction() < model.rejectShare
  }

  #snapshotOf({
    revision,
    digest,
    activation,
  }: Pick<ServedState, 'revision' | 'digest' | 'activation'>): Snapshot {
    return { group: this.#options.group, revision, digest, activation, stale: false, values: {} }
  }
}

/**
 * Returns the delay until the next attempt of a client that has been retrying for `triedMs`. It sums the failed
 * attempts instead of simulating them, so a long outage costs no events.
 */
export function nextAttemptMs(backoff: Backoff, triedMs: number, random: SeededRandom): number {
  let atMs = 0
  for (let failures = 1; atMs < triedMs; failures++) atMs += backoffMs(backoff, failures, random.fraction())
  return atMs - triedMs
}
