import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { HandOverView } from '../../../core/contract/fleet-views.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { idempotencyOf, inputOf } from '../../../core/leader/input-of.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Replica } from '../compose-replica.ts'
import { isRepeated } from '../writes/writes-context.ts'
import type { CentralsRegistry, CentralStatus } from './centrals-registry.ts'

/** How long a stopping central waits for a new leader. A normal handover takes a tenth of this. */
const SHUTDOWN_WAIT_MS_MAX = 3_000
/** How long an admin's request waits. If the named successor fails, normal failover completes within 10 s. */
const REQUEST_WAIT_MS_MAX = 15_000
const POLL_MS = 20

export interface HandOverOptions {
  /** This central's name in the registry. */
  readonly name: string
  readonly replica: Replica
  readonly registry: CentralsRegistry
  readonly clock: Clock
  /** See `ComposeOptions.leaderForUsers`. */
  forUsers(leader: SealingLeader): SealingLeader
}

/** Hands leadership to another central, before shutdown or at an admin's request. */
export class HandOver {
  readonly #options: HandOverOptions
  #isEnding = false
  #underWay: { readonly to: string | undefined } | undefined

  constructor(options: HandOverOptions) {
    this.#options = options
  }

  /** During a handover, new writes wait on all centrals. Writes already accepted here complete first. */
  get isUnderWay(): boolean {
    return this.#isEnding || this.#underWay !== undefined
  }

  /** The next leader, if an admin named one. */
  get successor(): string | undefined {
    return this.#underWay?.to
  }

  /** Hands over before this central closes its listeners, so that writes arriving in the meantime get a response. */
  async beforeShutdown(): Promise<void> {
    const { replica, registry } = this.#options
    if (replica.role !== 'leads' || registry.list().length === 1) return
    const epoch = replica.position?.epoch ?? 0
    this.#isEnding = true
    registry.broadcast()
    await replica.handOver()
    await this.#leaderAfter(epoch, SHUTDOWN_WAIT_MS_MAX)
  }

  /**
   * Resolves when `to`, or any other central, is the leader. The fold authorizes the caller and stores the idempotency
   * key, so that a retry that reaches the new leader causes no second handover.
   */
  async request(caller: Caller, to: string | undefined): Promise<HandOverView> {
    const { name, replica, registry, forUsers } = this.#options
    const leader = replica.composed?.leader
    if (leader === undefined)
      throw new KonorError('KONOR_ENGINE_NO_LEADER', 'this central is no longer the leader')
    const { body } = await forUsers(leader).submit(preparation => {
      // The fold rejects and audits a caller without write access.
      if (caller.scopes.includes('admin') && !isRepeated(preparation, caller))
        checkSuccessor(registry.list(), name, to)
      const idempotency = idempotencyOf(caller)
      return { input: inputOf(caller, 'hand-over', { from: name, to: to ?? null, idempotency }) }
    }, true)
    const { from, epoch } = body as { readonly from: string; readonly epoch: number }
    if (to === from) return { from, leader: from, epoch }
    if (epoch === leader.position.epoch) await this.stepDown(to)
    return outcomeOf(from, to, await this.#leaderAfter(epoch, REQUEST_WAIT_MS_MAX))
  }

  /** Makes this central a follower if it is the leader. */
  async stepDown(to?: string): Promise<void> {
    const { replica, registry } = this.#options
    if (replica.role !== 'leads' || this.isUnderWay) return
    this.#underWay = { to }
    try {
      // Broadcast before the last heartbeat, so that the others know the successor when they receive it.
      registry.broadcast()
      await replica.stepDown()
    } finally {
      this.#underWay = undefined
    }
  }

  async #leaderAfter(epoch: number, forMs: number): Promise<CentralStatus | undefined> {
    const { registry, clock } = this.#options
    const untilMs = clock.monotonicMs() + forMs
    for (;;) {
      const leader = registry.leader()
      if (leader !== undefined && leader.epoch > epoch) return leader
      if (clock.monotonicMs() >= untilMs) return undefined
      await new Promise<void>(resolve => void clock.startTimer(POLL_MS, resolve))
    }
  }
}

/** Throws `KONOR_ENGINE_NO_SUCCESSOR` unless `to`, or any other central, reports that it can lead. */
function checkSuccessor(statuses: readonly CentralStatus[], own: string, to: string | undefined): void {
  if (to === own) return
  const others = statuses.filter(({ name }) => name !== own)
  const wanted = others.filter(({ name }) => to === undefined || name === to)
  if (wanted.some(({ unable }) => unable === undefined)) return
  const reasons = wanted.map(({ name, unable }) => `${name} cannot lead: ${unable}`).join('; ')
  const names = others.map(({ name }) => name).join(', ')
  const unreachable =
    others.length === 0
      ? 'no other central is reachable'
      : `central ${to} is not reachable (reachable: ${names})`
  throw noSuccessor(`${reasons || unreachable}. ${own} remains the leader`)
}

function outcomeOf(from: string, to: string | undefined, leader: CentralStatus | undefined): HandOverView {
  if (leader === undefined)
    throw new KonorError(
      'KONOR_ENGINE_TIMEOUT',
      `${from} stepped down, but no central became the leader within ${REQUEST_WAIT_MS_MAX / 1_000} s: see \`konor centrals\``,
    )
  const { name, epoch } = leader
  if (to === undefined ? name !== from : name === to) return { from, leader: name, epoch }
  throw noSuccessor(
    `${from} stepped down, but ${to ?? 'the other centrals'} did not become the leader: ${name} is the leader now`,
  )
}

function noSuccessor(message: string): KonorError {
  return new KonorError('KONOR_ENGINE_NO_SUCCESSOR', message)
}
