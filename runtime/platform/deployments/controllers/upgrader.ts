import { awaitsMerge } from '../../../../actors/deployment/context.ts'
import { isPaused } from '../../../../actors/upgrade/statechart.ts'
import { type Address, hasKind, pathAfterKind } from '../../../../actors/domain/address.ts'
import {
  deploymentStateAddress,
  upgradeStepAddress,
  upgradeAddress,
} from '../../../../actors/domain/addresses.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { dependencyWaitOf } from '../dependencies.ts'
import { inputOf, declarationOf } from '../../../core/leader/input-of.ts'
import type { UpgradeStep } from '../upgrades/commands.ts'
import {
  isLeftFailed,
  isOpen,
  type DeploymentUpgradeStatus,
  upgradeStatusOf,
  upgradeStatusesOf,
  rollbackBlocker,
} from '../upgrades/upgrade-status.ts'
import { duePolicyOf, planUpgrade, progressOf, rollbackTargetOf } from '../upgrades/upgrade-waves.ts'
import { type ActorRecord, contextAt, contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Random } from '../../../lib/ports/random.ts'
import { newId } from '../../../server/central/writes/writes-context.ts'
import { FOLLOWING_MAX } from './follow-outputs.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import type { DeploymentContext, DeploymentOperation } from '../../../../actors/deployment/context.ts'
import { driftCheckIntervalMs, orderForDriftCheck } from '../drift-schedule.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { checkDriftFirst, type DriftChecker } from './check-drift-first.ts'
import type { UpgradeContext } from '../../../../actors/upgrade/context.ts'
import type { UpgradeStepContext } from '../../../../actors/upgrade-step/statechart.ts'
import type { OfferPin } from '../../../../actors/domain/offer-pin.ts'
import { blockingProblemOf } from '../output-drift.ts'
import { orderAtVersion } from '../orders.ts'
import { refuseDenied } from '../../rules/rules.ts'
import { prepareOrder } from '../writes/deployment-writes.ts'
import type { DeclareBody } from '../../../core/leader/commands/declare-body.ts'
import { declaredDocument } from '../../../core/leader/state-queries.ts'

/**
 * Maximum number of open operations per upgrade. Each is a job, and plans that wait for approval must not exhaust the
 * job limit.
 */
const UPGRADE_ORDERS_OPEN_MAX = 1_000
/** A round scans all deployments of an offer, so changes are batched. */
const ROUND_EVERY_MS = 1_000

interface UpgraderOptions extends UpgradeDriftGuardOptions {
  readonly random: Random
}

/** How long a clean drift check stays valid for an operation. */
const FRESH_MS = 60_000

interface UpgradeDriftGuardOptions extends DriftChecker {
  readonly clock: Clock
  readonly logger: Logger
}

const UPGRADER = { principal: 'system', scopes: ['admin', 'system'] } as const

/**
 * Runs a drift check before an upgrade changes a deployment, because the new plan would also revert manual changes. If
 * it finds drift, that is recorded instead of the operation. A new leader checks again.
 */
class UpgradeDriftGuard {
  readonly #options: UpgradeDriftGuardOptions
  readonly #onEnded: (offer: string) => void
  readonly #checking = new Set<string>()
  /** Maps each path to the time of its clean drift check, oldest first. */
  readonly #clearAtMs = new Map<string, number>()

  constructor(options: UpgradeDriftGuardOptions, onEnded: (offer: string) => void) {
    this.#options = options
    this.#onEnded = onEnded
  }

  /**
   * Returns true if the operation may start now. Otherwise a drift check is running, and `onEnded` is called when it
   * finishes.
   */
  allows(stack: DeploymentContext): boolean {
    const { leader, clock } = this.#options
    const { path, declared } = stack
    for (const [one, atMs] of this.#clearAtMs)
      if (clock.monotonicMs() - atMs > FRESH_MS) this.#clearAtMs.delete(one)
    const isExempt = driftCheckIntervalMs(leader.view, declared.spec.uses) === undefined
    if (isExempt || blockingProblemOf(stack) !== null || orderForDriftCheck(stack) === null) return true
    if (this.#clearAtMs.delete(path)) return true
    if (!this.#checking.has(path)) void this.#check(stack)
    return false
  }

  async #check(stack: DeploymentContext): Promise<void> {
    const { clock, logger } = this.#options
    const { path } = stack
    this.#checking.add(path)
    try {
      if (await checkDriftFirst(this.#options, stack)) this.#clearAtMs.set(path, clock.monotonicMs())
    } catch (err) {
      logger.warn({ err, path }, 'drift check before an upgrade failed; will retry')
    } finally {
      this.#checking.delete(path)
      this.#onEnded(stack.declared.spec.uses)
    }
  }
}

/**
 * Starts automatic offer upgrades, tracks their progress and starts their operations, one record each. Due work
 * derives from the state, so a new leader resumes it.
 */
export class Upgrader {
  readonly #options: UpgraderOptions
  /** Offers with changes since the last round. */
  readonly #changed = new Set<string>()
  readonly #driftGuard: UpgradeDriftGuard
  readonly #unsubscribe: () => void
  #cancelRound: CancelTimer | undefined
  #isBusy = false
  #isStopped = false

  constructor(options: UpgraderOptions) {
    const { leader } = options
    this.#options = options
    this.#driftGuard = new UpgradeDriftGuard(options, offer => this.#markChanged([offer]))
    this.#unsubscribe = leader.onFolded(({ changed }) =>
      this.#markChanged([...changed].flatMap(address => offersAffectedBy(leader.view, address))),
    )
    this.#markChanged(offersIn(leader.view))
  }

  stop(): void {
    this.#isStopped = true
    this.#unsubscribe()
    this.#cancelRound?.()
  }

  #markChanged(offers: readonly string[]): void {
    for (const offer of offers) this.#changed.add(offer)
    if (this.#isBusy || this.#isStopped || this.#changed.size === 0) return
    this.#isBusy = true
    const due = [...this.#changed]
    this.#changed.clear()
    void Promise.all(due.map(offer => this.#tryRound(offer))).then(() => {
      if (this.#isStopped) return
      this.#cancelRound = this.#options.clock.startTimer(ROUND_EVERY_MS, () => {
        this.#isBusy = false
        this.#markChanged([])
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
    const all = upgradeStatusesOf(leader.view, offer, contextOf(record).to.version, record)
    const back = all.filter(one => dueOf(leader.view, one) === 'back')
    // Start due rollbacks before a newer version supersedes the upgrade.
    await (back.length > 0 ? this.#order(record, all, back) : this.#begin(offer))
    if (!isOpen(record) || leader.view.get(record.address) !== record) return
    const { tally, due } = progressOf(leader.view, record, all)
    if (digestOf({ ...tally }) !== digestOf(contextOf(record).tally as never))
      await leader.submit(() => ({ input: stepInput({ offer, tally, asOf: record.changedSeq }) }))
    // The policy has now received every failure, and may have stopped further operations.
    await this.#order(record, all, due)
  }

  async #begin(offer: string): Promise<void> {
    const { leader } = this.#options
    if (duePlanOf(leader.view, offer) === undefined) return
    await leader.submit(({ view }) => {
      const plan = duePlanOf(view, offer) ?? throwVersionMoved(offer)
      return { input: inputOf(UPGRADER, 'steer-upgrade', { offer, action: 'start', plan }) }
    })
  }

  async #order(
    record: ActorRecord<'upgrade'>,
    all: readonly DeploymentUpgradeStatus[],
    due: readonly DeploymentUpgradeStatus[],
  ): Promise<void> {
    const { leader, clock, random } = this.#options
    const free = withinBounds(leader.view, all, due).filter(({ stack }) => this.#driftGuard.allows(stack))
    const placed = free.map(one => {
      const job = newId(clock, random)
      return leader.submit(preparation => ({ input: stepInput(stepFor(preparation, job, one, record)) }))
    })
    const refused = (await Promise.allSettled(placed)).find(one => one.status === 'rejected')
    if (refused !== undefined) throw refused.reason
  }
}

/** Returns the offers whose upgrades may have work after a change to this actor. */
function offersAffectedBy(view: StateView, address: Address): readonly string[] {
  if (hasKind(address, 'offer') || hasKind(address, 'upgrade')) return [pathAfterKind(address)]
  if (hasKind(address, 'policy')) return offersIn(view)
  if (hasKind(address, 'turn')) return [contextAt(view, address)?.offer ?? []].flat()
  if (!hasKind(address, 'stack')) return []
  const declared = contextAt(view, address)?.declared
  // The state no longer records which offer a deleted deployment used.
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

/** An unsuitable policy is not an error here. The upgrade's view reports it. */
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

function dueOf(view: StateView, { stack, due }: DeploymentUpgradeStatus): DeploymentUpgradeStatus['due'] {
  return isLeftFailed(stack, view.get(upgradeStepAddress(stack.path))) ? 'back' : due
}

/**
 * Limits operations per runner, so that users' operations are not starved. Replacing an open operation does not count.
 */
function withinBounds(
  view: StateView,
  all: readonly DeploymentUpgradeStatus[],
  due: readonly DeploymentUpgradeStatus[],
): readonly DeploymentUpgradeStatus[] {
  const open = all.filter(({ stack, turn }) => turn !== undefined && stack.order !== null)
  const working = new Map<string | undefined, number>()
  const add = ({ stack: { runner } }: DeploymentUpgradeStatus) =>
    working.set(runner?.node, (working.get(runner?.node) ?? 0) + 1)
  for (const one of open) {
    const { path, task, order } = one.stack
    // A task that waits for another deployment uses no runner capacity.
    if (
      task !== null &&
      order !== null &&
      !awaitsMerge(one.stack) &&
      (task.isAssigned || dependencyWaitOf(view, path, order) === undefined)
    )
      add(one)
  }
  let freeSlots = UPGRADE_ORDERS_OPEN_MAX - open.length
  return due.filter(one => {
    const { order, task, runner } = one.stack
    // Canceling an apply that has not started must not wait for capacity.
    if (one.due === 'back' && order !== null) return true
    if ((working.get(runner?.node) ?? 0) >= FOLLOWING_MAX || (order === null && freeSlots-- <= 0))
      return false
    if (task === null || awaitsMerge(one.stack)) add(one)
    return true
  })
}

/** Builds the step from the state that it will be folded on, so that it cannot overwrite a user's concurrent change. */
function stepFor(
  preparation: Preparation,
  job: string,
  seen: DeploymentUpgradeStatus,
  seenUpgrade: ActorRecord<'upgrade'>,
): UpgradeStep {
  const { view } = preparation
  const { path } = seen.stack
  const [stack, record] = [view.get(deploymentStateAddress(path)), view.get(seenUpgrade.address)]
  if (stack === undefined || record === undefined || contextOf(stack).isDeleting)
    return throwVersionMoved(path)
  const upgrade = contextOf(record)
  if (upgrade.number !== contextOf(seenUpgrade).number) return throwVersionMoved(path)
  const now = upgradeStatusOf(view, stack, upgrade.to.version, record)
  const [due, turn] = [dueOf(view, now), contextAt(view, upgradeStepAddress(path))]
  if (due === 'back' && turn !== undefined) return rollbackStep(preparation, job, now.stack, turn, upgrade)
  const isAdvancing = (isInState(record, 'rolling') || isInState(record, 'finishing')) && !isPaused(upgrade)
  return due === 'up' && seen.due === 'up' && isAdvancing
    ? upgradeStep(preparation, job, now.stack, upgrade)
    : throwVersionMoved(path)
}

function stepInput(step: UpgradeStep) {
  return inputOf(UPGRADER, 'upgrade-step', step)
}

function throwVersionMoved(what: string): never {
  throw new KonorError('KONOR_ENGINE_VERSION_MOVED', `${what} has changed since the upgrade read it`)
}

/** Returns the step that upgrades a deployment, or that records why the operation was rejected. */
function upgradeStep(
  preparation: Preparation,
  job: string,
  stack: DeploymentContext,
  { offer, number, to, wave: present, by }: UpgradeContext,
): UpgradeStep {
  const wave = present?.wave ?? 0
  const turn = { path: stack.path, offer, upgrade: number, wave, from: rollbackTargetOf(stack), to }
  const order = orderOrRefusal(preparation, stack, to)
  if (typeof order === 'string') return { turn: { ...turn, job: null, reason: order } }
  // A second job would only join the operation that an earlier upgrade left open, so the `turn` adopts that one.
  if (stack.order?.digest === order.digest) return { turn: { ...turn, job: stack.job, reason: null } }
  const message = `upgrade of ${offer} to version ${to.version}, wave ${wave}`
  const declare = declared(job, 'deployment.upgrade', message, stack.path, { ...order, askedBy: by })
  return { turn: { ...turn, job, reason: null }, declare }
}

/** Returns the step that rolls a deployment back to its previous version, or that records why it cannot. */
function rollbackStep(
  preparation: Preparation,
  job: string,
  stack: DeploymentContext,
  turn: UpgradeStepContext,
  { back, by }: UpgradeContext,
): UpgradeStep {
  const { path, offer, from, to } = turn
  const order = rollbackBlocker(stack, turn) ?? orderOrRefusal(preparation, stack, from)
  if (typeof order === 'string') return { path, stranded: order }
  const message = `rollback of ${offer} from version ${to.version} to version ${from.version}`
  const attributed = { ...order, askedBy: back?.by ?? by, orderedBy: [by, back?.by ?? by] }
  return { path, job, declare: declared(job, 'deployment.downgrade', message, path, attributed) }
}

function orderOrRefusal(
  preparation: Preparation,
  stack: DeploymentContext,
  pin: OfferPin,
): DeploymentOperation | string {
  try {
    const placed = orderAtVersion(preparation, stack, pin)
    refuseDenied(preparation, [placed])
    return placed.order
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_ENGINE_INVALID') || isKonorError(thrown, 'KONOR_ENGINE_RULE_DENIED'))
      return thrown.message
    throw thrown
  }
}

function declared(
  id: string,
  action: string,
  message: string,
  path: string,
  order: DeploymentOperation,
): DeclareBody {
  const { input } = prepareOrder({ id, caller: { ...UPGRADER, message }, action, options: {} }, path, order)
  return declarationOf(input)
}
