import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { HandOverView } from '../../../core/contract/fleet-views.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { authorizeCommand } from '../../../core/leader/commands/authorize.ts'
import { idempotencyOf, inputOf, uncheckedInput } from '../../../core/leader/input-of.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import type { Registry } from '../../../core/leader/module.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Replica } from '../compose-replica.ts'
import { isRepeated } from '../writes/writes-context.ts'
import type { CentralsRegistry, CentralStatus, HandOverRequest } from './centrals-registry.ts'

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
  readonly commands: Registry
  /** See `ComposeOptions.leaderForUsers`. */
  forUsers(leader: SealingLeader): SealingLeader
}

/** Hands leadership to another central, before shutdown or at an admin's request. */
export class HandOver {
  readonly #options: HandOverOptions
  #isEnding = false
  #underWay: { readonly to: string | undefined } | undefined
  #unforwarded: HandOverRequest | undefined
  /** The last request of another central that it served. */
  #served: string | undefined

  constructor(options: HandOverOptions) {
    this.#options = options
  }

  /** During a handover, new writes wait on all centrals. Writes already accepted here complete first. */
  get isUnderWay(): boolean {
    return this.#isEnding || this.#underWay !== undefined
  }

  get isEnding(): boolean {
    return this.#isEnding
  }

  /** The next leader, if it is named. */
  get successor(): string | undefined {
    return this.#underWay?.to
  }

  /** The request that this follower broadcasts, because it cannot reach the leader. */
  get unforwarded(): HandOverRequest | undefined {
    return this.#unforwarded
  }

  /** On the leader, serves a request that a follower has broadcast. */
  async serveRequests(): Promise<void> {
    const { replica, registry } = this.#options
    const epoch = replica.role === 'leads' ? replica.position?.epoch : undefined
    const request = registry.list().find(({ handOver }) => handOver?.epoch === epoch)?.handOver
    if (request === undefined || this.#served === JSON.stringify(request)) return
    this.#served = JSON.stringify(request)
    await this.request(request.caller, request.to)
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
    if (leader === undefined) return this.#requestThroughLog(caller, to ?? name)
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

  /** The leader authorizes and audits the request. This central checks it first, because no response comes back. */
  async #requestThroughLog(caller: Caller, to: string): Promise<HandOverView> {
    const { replica, registry, commands } = this.#options
    const [leader, view] = [registry.leader(), replica.view]
    if (leader === undefined || view === undefined)
      throw new KonorError('KONOR_ENGINE_NO_LEADER', 'the cluster has no leader: try again')
    const refusal = authorizeCommand({ view, registry: commands }, uncheckedInput(caller, 'hand-over', {}))
    if (refusal !== undefined)
      throw new KonorError(refusal.code, refusal.message, { details: refusal.details ?? {} })
    if (!caller.scopes.includes('admin'))
      throw new KonorError('KONOR_ENGINE_DENIED', 'a handover needs a key with write access')
    const { name: from, epoch } = leader
    if (to === from) return { from, leader: from, epoch }
    checkSuccessor(registry.list(), from, to)
    const { principal, scopes, idempotencyKey, requestDigest, ip } = caller
    const keys = idempotencyKey !== undefined &&
      requestDigest !== undefined && { idempotencyKey, requestDigest }
    this.#unforwarded = { epoch, caller: { principal, scopes, ...keys, ...(ip !== undefined && { ip }) }, to }
    registry.broadcast()
    const next = await this.#leaderAfter(epoch, REQUEST_WAIT_MS_MAX)
    this.#unforwarded = undefined
    return outcomeOf(from, to, next)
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
      `no central took over from ${from} within ${REQUEST_WAIT_MS_MAX / 1_000} s: see \`konor centrals\``,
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
