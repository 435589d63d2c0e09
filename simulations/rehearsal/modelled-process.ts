import type { Digest } from '../../actors/vocabulary/canonical/digest.ts'
import type { Registration, ServedState } from '../../agent/groups/group-service.ts'
import type { GroupCell } from '../../agent/groups/group-cell.ts'
import { ClientCore } from '../../agent/sdk/client-core.ts'
import { SETTLE_MS } from '../../agent/sdk/connect.ts'
import { RECONNECTS } from '../../agent/sdk/group-feed.ts'
import type { Snapshot } from '../../agent/sdk/snapshot.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { LoopStrike } from '../../runtime/core/rehearsals/rehearsal-spec.ts'
import type { World } from '../world/world.ts'
import { type Backoff, backoffMs } from '../../runtime/lib/ports/backoff.ts'

/** An exponential distribution has its 99th percentile at so many means. */
const MEANS_AT_P99 = Math.log(100)
const REFUSAL = 'rejected in rehearsal'

/** How processes take a change. */
export interface ProcessModel {
  /** Chance that one process rejects content that was not committed when the rehearsal began. */
  readonly rejectShare: number
  readonly slowP99Ms: number
  readonly loop?: LoopStrike | undefined
}

export interface ProcessOptions {
  readonly world: World
  readonly random: SeededRandom
  readonly node: string
  readonly group: string
  /** Its group in the agent; undefined while the agent is down. */
  readonly cell: () => GroupCell | undefined
  readonly name: string
  readonly model: ProcessModel
  /** Content that it has run before, and takes again. */
  readonly known: Digest | undefined
  /** How many times slower than usual its node is now. */
  readonly slowness: () => number
}

/** One instance, from its start to its crash. */
interface Life {
  readonly registration: Registration
  readonly core: ClientCore
  cell: GroupCell | undefined
  /** Since when it has been without its agent. */
  aloneSinceMs: number
}

/**
 * A process of one group on the SDK's real core, with a listener that takes a while and may reject. It outlives its
 * agent, and looks for the next one as the SDK does.
 */
export class ModelledProcess {
  readonly #options: ProcessOptions
  #lives = 0
  #life: Life | undefined

  constructor(options: ProcessOptions) {
    this.#options = options
  }

  start(): void {
    if (this.#life !== undefined) return
    const { world, group, name } = this.#options
    const registration = {
      group,
      process: name,
      instance: `${name}-${++this.#lives}`,
      pid: 1,
      prepare: false,
    }
    const core = new ClientCore({
      group,
      clock: world.clock,
      settleMs: SETTLE_MS,
      acknowledge: acknowledgement =>
        life.cell?.take({ type: 'ACKNOWLEDGED', registration, acknowledgement }),
      warn: () => {},
    })
    core.onChange(({ next }) => {
      this.#loop(life, next)
      return this.#apply(next)
    })
    const life: Life = { registration, core, cell: undefined, aloneSinceMs: world.nowMs }
    this.#life = life
    this.#connect(life)
  }

  crash(): void {
    this.#end('DISCONNECTED')
  }

  #end(type: 'DISCONNECTED' | 'BYE'): void {
    if (this.#life === undefined) return
    const { core, cell, registration } = this.#life
    this.#life = undefined
    core.close()
    cell?.unlisten(registration)
    cell?.take({ type, registration })
  }

  /** The change ends this instance after a while, unless a rollback comes first. */
  #loop(life: Life, { digest }: Pick<Snapshot, 'digest'>): void {
    const { world, model, known, node, name } = this.#options
    const { loop } = model
    if (loop === undefined || digest === known) return
    world.after(loop.atMs, () => {
      if (this.#life !== life || life.core.snapshot.digest !== digest) return
      const isCrash = loop.kind === 'crash-loop'
      world.tell('fault', `${name} on ${node} ${isCrash ? 'crashes' : 'is stopped by its supervisor'}`)
      this.#end(isCrash ? 'DISCONNECTED' : 'BYE')
      world.after(loop.forMs, () => this.start())
    })
  }

  agentGone(): void {
    if (this.#life?.cell === undefined) return
    this.#life.cell = undefined
    this.#life.aloneSinceMs = this.#options.world.nowMs
  }

  agentBack(): void {
    const life = this.#life
    if (life === undefined) return
    const { world, random } = this.#options
    world.after(nextAttemptMs(RECONNECTS, world.nowMs - life.aloneSinceMs, random), () => this.#connect(life))
  }

  #connect(life: Life): void {
    const cell = this.#options.cell()
    if (cell === undefined || this.#life !== life || life.cell !== undefined) return
    life.cell = cell
    const { core, registration } = life
    cell.listen(registration, event => event.event === 'change' && core.change(this.#snapshotOf(event.state)))
    const isNew = core.snapshot.activation === 0
    cell.take({
      type: 'REGISTERED',
      registration,
      heldActivation: isNew ? undefined : core.snapshot.activation,
    })
    const { active } = cell.state.record
    if (active === null) return
    // The first instance has run since long before the rehearsal, and has said so long ago.
    if (isNew && this.#lives === 1) {
      const acknowledgement = { activation: active.activation, phase: 'applied', outcome: 'ok' } as const
      cell.take({ type: 'ACKNOWLEDGED', registration, acknowledgement })
    }
    core.meet(this.#snapshotOf(active), cell.owedBy(registration).owesAck, isNew)
    if (isNew) this.#loop(life, active)
    if (isNew && this.#rejects(active.digest)) core.refuse(REFUSAL)
  }

  async #apply({ digest }: Snapshot): Promise<{ readonly reject: string } | undefined> {
    const { world, random, model, slowness } = this.#options
    const rejects = this.#rejects(digest)
    const delayMs = world.around(random, (model.slowP99Ms * slowness()) / MEANS_AT_P99)
    await new Promise<void>(resolve => void world.after(delayMs, resolve))
    return rejects ? { reject: REFUSAL } : undefined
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
 * How long it is until a client tries again that has tried in vain for `triedMs`. The failed attempts are added up and
 * not played, so that a long outage costs no events.
 */
export function nextAttemptMs(backoff: Backoff, triedMs: number, random: SeededRandom): number {
  let atMs = 0
  for (let failures = 1; atMs < triedMs; failures++) atMs += backoffMs(backoff, failures, random.fraction())
  return atMs - triedMs
}
