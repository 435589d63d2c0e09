import { isPaused } from '../../../../actors/upgrade/chart.ts'
import { type Address, hasKind, restOf } from '../../../../actors/vocabulary/address.ts'
import { stackAddress, turnAddress, upgradeAddress } from '../../../../actors/vocabulary/addresses.ts'
import { digestOf } from '../../../../actors/vocabulary/canonical/digest.ts'
import { isKonorError, KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { holdOf } from '../dependencies.ts'
import { declaredDocument } from '../../../core/leader/documents-to-changes.ts'
import { inputOf } from '../../../core/leader/input-of.ts'
import type { Preparation } from '../../../core/leader/leader.ts'
import type { UpgradeStep } from '../upgrades/commands.ts'
import { isLeftFailed, isOpen, type Standing, standingOf, standingsOf } from '../upgrades/upgrade-standing.ts'
import { duePolicyOf, planUpgrade, progressOf } from '../upgrades/upgrade-waves.ts'
import { type ActorRecord, contextAt, contextOf, isIn } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { CancelTimer } from '../../../lib/ports/clock.ts'
import type { Random } from '../../../lib/ports/random.ts'
import { newId } from '../../../server/central/writes/writes-context.ts'
import { FOLLOWING_MAX } from './follow-outputs.ts'
import { LooksFirst, type LooksFirstOptions } from './looks-first.ts'
import { stepBack, stepUp, UPGRADER } from './upgrade-orders.ts'
import type { PlatformCommand } from '../../commands.ts'

/** Open orders of one upgrade. Each is a job, and plans that wait at their gates must leave room for other jobs. */
export const UPGRADE_ORDERS_OPEN_MAX = 1_000
/** A round walks all deployments of an offer, so it is not made for each change. */
const ROUND_EVERY_MS = 1_000

interface UpgraderOptions extends LooksFirstOptions {
  readonly random: Random
}

/**
 * Begins the upgrades that offers ask for, counts how far they are, and places their orders, one record each. All that
 * is due is read from the state, so a new leader goes on where the last one ended.
 */
export class Upgrader {
  readonly #options: UpgraderOptions
  /** Offers of which something has changed since the last round. */
  readonly #changed = new Set<string>()
  readonly #looks: LooksFirst
  readonly #unsubscribe: () => void
  #cancelRound: CancelTimer | undefined
  #isBusy = false
  #isStopped = false

  constructor(options: UpgraderOptions) {
    const { leader } = options
    this.#options = options
    this.#looks = new LooksFirst(options, offer => this.#note([offer]))
    this.#unsubscribe = leader.onFolded(({ changed }) =>
      this.#note([...changed].flatMap(address => offersMovedBy(leader.view, address))),
    )
    this.#note(offersIn(leader.view))
  }

  stop(): void {
    this.#isStopped = true
    this.#unsubscribe()
    this.#cancelRound?.()
  }

  #note(offers: readonly string[]): void {
    for (const offer of offers) this.#changed.add(offer)
    if (this.#isBusy || this.#isStopped || this.#changed.size === 0) return
    this.#isBusy = true
    const due = [...this.#changed]
    this.#changed.clear()
    void Promise.all(due.map(offer => this.#tryRound(offer))).then(() => {
      if (this.#isStopped) return
      this.#cancelRound = this.#options.clock.startTimer(ROUND_EVERY_MS, () => {
        this.#isBusy = false
        this.#note([])
      })
    })
  }

  async #tryRound(offer: string): Promise<void> {
    try {
      await this.#round(offer)
    } catch (err) {
      this.#changed.add(offer)
      if (!this.#isStopped && !isKonorError(err, 'KONOR_ENGINE_VERSION_MOVED'))
        this.#options.logger.warn({ err, offer }, 'offer upgrade step failed; will retry')
    }
  }

  async #round(offer: string): Promise<void> {
    const { leader } = this.#options
    const record = leader.view.get(upgradeAddress(offer))
    if (record === undefined) return this.#begin(offer)
    const all = standingsOf(leader.view, offer, contextOf(record).to.version, record)
    const back = all.filter(one => dueOf(leader.view, one) === 'back')
    // What is to go back is ordered before a newer version takes the upgrade's place.
    await (back.length > 0 ? this.#order(record, all, back) : this.#begin(offer))
    if (!isOpen(record) || leader.view.get(record.address) !== record) return
    const { tally, due } = progressOf(leader.view, record, all)
    if (digestOf({ ...tally }) !== digestOf(contextOf(record).tally as never))
      await leader.submit(() => ({ input: stepInput({ offer, tally, asOf: record.changedSeq }) }))
    // The policy has heard of every failure now, and may have decided against further orders.
    await this.#order(record, all, due)
  }

  async #begin(offer: string): Promise<void> {
    const { leader } = this.#options
    if (duePlanOf(leader.view, offer) === undefined) return
    await leader.submit(({ view }) => {
      const plan = duePlanOf(view, offer) ?? moved(offer)
      return { input: inputOf<PlatformCommand>(UPGRADER, 'steer-upgrade', { offer, action: 'start', plan }) }
    })
  }

  async #order(
    record: ActorRecord<'upgrade'>,
    all: readonly Standing[],
    due: readonly Standing[],
  ): Promise<void> {
    const { leader, clock, random } = this.#options
    const free = withinBounds(leader.view, all, due).filter(({ stack }) => this.#looks.allows(stack))
    const placed = free.map(one => {
      const job = newId(clock, random)
      return leader.submit(preparation => ({ input: stepInput(stepFor(preparation, job, one, record)) }))
    })
    const refused = (await Promise.allSettled(placed)).find(one => one.status === 'rejected')
    if (refused !== undefined) throw refused.reason
  }
}

/** The offers whose upgrade may have something to do since an actor changed. */
function offersMovedBy(view: StateView, address: Address): readonly string[] {
  if (hasKind(address, 'offer') || hasKind(address, 'upgrade')) return [restOf(address)]
  if (hasKind(address, 'policy')) return offersIn(view)
  if (hasKind(address, 'turn')) return [contextAt(view, address)?.offer ?? []].flat()
  if (!hasKind(address, 'stack')) return []
  const declared = contextAt(view, address)?.declared
  // Of a deployment that is gone the state does not say any more what it used.
  if (declared === undefined)
    return view
      .list('upgrade')
      .filter(isOpen)
      .map(one => contextOf(one).offer)
  const { uses } = declared.spec
  const upgrade = view.get(upgradeAddress(uses))
  return (upgrade !== undefined && isOpen(upgrade)) || duePolicyOf(view, uses) !== undefined ? [uses] : []
}

function offersIn(view: StateView): readonly string[] {
  return view.list('offer').map(record => contextOf(record).name)
}

/** A policy that cannot steer it is no trouble of the leader's: the view of the upgrade says so. */
function duePlanOf(view: StateView, offer: string) {
  const policy = duePolicyOf(view, offer)
  const by = declaredDocument(view, 'offer', offer)?.head.by ?? UPGRADER.principal
  try {
    return policy === undefined ? undefined : planUpgrade(view, offer, policy, by)
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_ENGINE_INVALID')) return undefined
    throw thrown
  }
}

function dueOf(view: StateView, { stack, due }: Standing): Standing['due'] {
  return isLeftFailed(stack, view.get(turnAddress(stack.path))) ? 'back' : due
}

/** So many for each runner that the orders of people still find room. An order in place of an open one adds none. */
function withinBounds(
  view: StateView,
  all: readonly Standing[],
  due: readonly Standing[],
): readonly Standing[] {
  const open = all.filter(({ stack, turn }) => turn !== undefined && stack.order !== null)
  const working = new Map<string | undefined, number>()
  const add = ({ stack: { runner } }: Standing) =>
    working.set(runner?.node, (working.get(runner?.node) ?? 0) + 1)
  for (const one of open) {
    const { path, task, order } = one.stack
    // A task that waits for another deployment takes no room at its runner.
    if (task !== null && order !== null && (task.isAssigned || holdOf(view, path, order) === undefined))
      add(one)
  }
  let room = UPGRADE_ORDERS_OPEN_MAX - open.length
  return due.filter(one => {
    const { order, task, runner } = one.stack
    // An apply that has not begun must not wait for its turn to be called off.
    if (one.due === 'back' && order !== null) return true
    if ((working.get(runner?.node) ?? 0) >= FOLLOWING_MAX || (order === null && room-- <= 0)) return false
    if (task === null) add(one)
    return true
  })
}

/** Made from the state that it is folded on: it must not take the place of what a person has done meanwhile. */
function stepFor(
  preparation: Preparation,
  job: string,
  seen: Standing,
  looked: ActorRecord<'upgrade'>,
): UpgradeStep {
  const { view } = preparation
  const { path } = seen.stack
  const [stack, record] = [view.get(stackAddress(path)), view.get(looked.address)]
  if (stack === undefined || record === undefined || contextOf(stack).isDeleting) return moved(path)
  const upgrade = contextOf(record)
  if (upgrade.number !== contextOf(looked).number) return moved(path)
  const now = standingOf(view, stack, upgrade.to.version, record)
  const [due, turn] = [dueOf(view, now), contextAt(view, turnAddress(path))]
  if (due === 'back' && turn !== undefined) return stepBack(preparation, job, now.stack, turn, upgrade)
  const goesOn = (isIn(record, 'rolling') || isIn(record, 'finishing')) && !isPaused(upgrade)
  return due === 'up' && seen.due === 'up' && goesOn
    ? stepUp(preparation, job, now.stack, upgrade)
    : moved(path)
}

function stepInput(step: UpgradeStep) {
  return inputOf<PlatformCommand>(UPGRADER, 'upgrade-step', step)
}

function moved(what: string): never {
  throw new KonorError('KONOR_ENGINE_VERSION_MOVED', `${what} has changed since the upgrade read it`)
}
