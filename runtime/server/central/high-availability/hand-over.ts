import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { HandOverView } from '../../../core/contract/fleet-views.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { idempotencyOf, inputOf } from '../../../core/leader/input-of.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Replica } from '../compose-replica.ts'
import { isRepeated } from '../writes/writes-context.ts'
import type { CentralsBoard, CentralStatus } from './centrals-board.ts'

/** The longest that a central which ends waits for another one to lead. It takes a tenth of that in good order. */
const ENDING_MS_MAX = 3_000
/** The longest that an admin waits: if the named central fails, another one leads as after a crash, within 10 s. */
const ASKED_MS_MAX = 15_000
const POLL_MS = 20

export interface HandOverOptions {
  /** Of this central, as the board has it. */
  readonly name: string
  readonly replica: Replica
  readonly board: CentralsBoard
  readonly clock: Clock
  /** As `ComposeOptions.leaderForPeople`. */
  forPeople(leader: SealingLeader): SealingLeader
}

/** Gives the lead to another central: before this one ends, or because an admin asks for it. */
export class HandOver {
  readonly #options: HandOverOptions
  #isEnding = false
  #underWay: { readonly to: string | undefined } | undefined

  constructor(options: HandOverOptions) {
    this.#options = options
  }

  /** While it is, writes wait, here and at the other centrals; those that are here already are answered first. */
  get isUnderWay(): boolean {
    return this.#isEnding || this.#underWay !== undefined
  }

  /** The central that is to lead next, when an admin named one. */
  get successor(): string | undefined {
    return this.#underWay?.to
  }

  /** Another central leads before the doors of this one close, so that writes which arrive meanwhile are answered. */
  async beforeEnding(): Promise<void> {
    const { replica, board } = this.#options
    if (replica.role !== 'leads' || board.list().length === 1) return
    const epoch = replica.position?.epoch ?? 0
    this.#isEnding = true
    board.tell()
    await replica.handOver()
    await this.#leaderAfter(epoch, ENDING_MS_MAX)
  }

  /**
   * Resolves when another central leads: `to`, or any. The fold decides whether the caller may, and remembers the
   * idempotency key: a request that is sent again reaches the new leader, which must not hand over once more.
   */
  async asked(caller: Caller, to: string | undefined): Promise<HandOverView> {
    const { name, replica, board, forPeople } = this.#options
    const leader = replica.composed?.leader
    if (leader === undefined)
      throw new KonorError('KONOR_ENGINE_NO_LEADER', 'this central is no longer the leader')
    const { body } = await forPeople(leader).submit(preparation => {
      // A caller that may not write is refused, and audited, by the fold.
      if (caller.scopes.includes('admin') && !isRepeated(preparation, caller))
        checkSuccessor(board.list(), name, to)
      const idempotency = idempotencyOf(caller)
      return { input: inputOf(caller, 'hand-over', { from: name, to: to ?? null, idempotency }) }
    }, true)
    const { from, epoch } = body as { readonly from: string; readonly epoch: number }
    if (to === from) return { from, leader: from, epoch }
    if (epoch === leader.position.epoch) await this.stepDown(to)
    return outcomeOf(from, to, await this.#leaderAfter(epoch, ASKED_MS_MAX))
  }

  /** Lets go of the lead, if this central has it, and follows. */
  async stepDown(to?: string): Promise<void> {
    const { replica, board } = this.#options
    if (replica.role !== 'leads' || this.isUnderWay) return
    this.#underWay = { to }
    try {
      // Before the last beat, so that the others know whose turn it is when they hear that.
      board.tell()
      await replica.stepDown()
    } finally {
      this.#underWay = undefined
    }
  }

  async #leaderAfter(epoch: number, forMs: number): Promise<CentralStatus | undefined> {
    const { board, clock } = this.#options
    const untilMs = clock.monotonicMs() + forMs
    for (;;) {
      const leader = board.leader()
      if (leader !== undefined && leader.epoch > epoch) return leader
      if (clock.monotonicMs() >= untilMs) return undefined
      await new Promise<void>(resolve => void clock.startTimer(POLL_MS, resolve))
    }
  }
}

/** Throws `KONOR_ENGINE_NO_SUCCESSOR` unless the central `to`, or any other one, says that it can lead. */
function checkSuccessor(standings: readonly CentralStatus[], own: string, to: string | undefined): void {
  if (to === own) return
  const others = standings.filter(({ name }) => name !== own)
  const wanted = others.filter(({ name }) => to === undefined || name === to)
  if (wanted.some(({ unable }) => unable === undefined)) return
  const reasons = wanted.map(({ name, unable }) => `${name} cannot lead: ${unable}`).join('; ')
  const names = others.map(({ name }) => name).join(', ')
  const unheard =
    others.length === 0
      ? 'no other central is reachable'
      : `central ${to} is not reachable (reachable: ${names})`
  throw noSuccessor(`${reasons || unheard}. ${own} remains the leader`)
}

function outcomeOf(from: string, to: string | undefined, leader: CentralStatus | undefined): HandOverView {
  if (leader === undefined)
    throw new KonorError(
      'KONOR_ENGINE_TIMEOUT',
      `${from} stepped down, but no central became the leader within ${ASKED_MS_MAX / 1_000} s: see \`konor centrals\``,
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
