import { type DeploymentContext, needsRunner } from '../../../../actors/deployment/context.ts'
import { hasKind } from '../../../../actors/domain/address.ts'
import { deploymentStateAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import {
  currentOutputsDigest,
  dependencyWaitOf,
  shouldFollowOutputs,
  neededPaths,
  dependentsOf,
} from '../dependencies.ts'
import { driftCheckIntervalMs } from '../drift-schedule.ts'
import { contextAt, contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Random } from '../../../lib/ports/random.ts'
import { redeclaredOrder, prepareOrder } from '../writes/deployment-writes.ts'
import { newId } from '../../../server/central/writes/writes-context.ts'
import { checkDriftFirst, type DriftChecker } from './check-drift-first.ts'

/** Maximum number of open automatic operations per runner, so that they cannot starve users' operations. */
export const FOLLOWING_MAX = 16
const POLL_INTERVAL_MS = 1_000
const FOLLOW_ACTION = 'deployment.follow'

interface FollowerOptions extends DriftChecker {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/**
 * Updates a deployment when an output that it references changes. The plan passes the approval gate like any other.
 * Due work derives from the state, so a new leader resumes it.
 *
 * The plan would also revert manual changes. Each deployment therefore gets a drift check first, and waits for a user
 * if a resource has drifted.
 */
export class OutputFollower {
  readonly #options: FollowerOptions
  readonly #due = new Set<string>()
  /** Per runner, so that a disconnected runner blocks only its own deployments. */
  readonly #following = new Map<string, Set<string>>()
  readonly #driftChecks = new Map<string, 'asked' | 'through'>()
  readonly #unsubscribe: () => void
  #cancelPoll: CancelTimer | undefined
  #isBusy = false
  #isStopped = false

  constructor(options: FollowerOptions) {
    const { leader } = options
    this.#options = options
    this.#unsubscribe = leader.onFolded(({ changed }) => {
      for (const address of changed) {
        const stack = hasKind(address, 'stack') ? contextAt(leader.view, address) : undefined
        // Outputs change only when an apply finishes.
        if (stack !== undefined && stack.task?.isAssigned !== true)
          this.#markDue([stack, ...dependentsOf(leader.view, stack.path)])
      }
    })
    this.#markDue(leader.view.list('stack').map(record => contextOf(record)))
  }

  stop(): void {
    this.#isStopped = true
    this.#unsubscribe()
    this.#cancelPoll?.()
  }

  #markDue(stacks: readonly DeploymentContext[]): void {
    for (const stack of stacks)
      if (shouldFollowOutputs(this.#options.leader.view, stack)) this.#due.add(stack.path)
    if (this.#isBusy || this.#isStopped || this.#due.size === 0) return
    this.#isBusy = true
    void this.#placeOrders()
      .catch(
        (err: unknown) =>
          this.#isStopped ||
          this.#options.logger.warn({ err }, 'could not propagate changed outputs; will retry'),
      )
      .finally(() => {
        this.#isBusy = false
        this.#cancelPoll?.()
        if (!this.#isStopped && this.#due.size > 0)
          this.#cancelPoll = this.#options.clock.startTimer(POLL_INTERVAL_MS, () => this.#markDue([]))
      })
  }

  async #placeOrders(): Promise<void> {
    const { leader, clock, random } = this.#options
    for (const paths of this.#following.values())
      for (const path of paths)
        if (
          !this.#driftChecks.has(path) &&
          !needsRunner(contextAt(leader.view, deploymentStateAddress(path)))
        )
          paths.delete(path)
    for (const path of this.#due) {
      if (this.#isStopped) return
      const stack = contextAt(leader.view, deploymentStateAddress(path))
      const runner = stack?.runner?.node ?? ''
      const following = this.#following.get(runner) ?? new Set()
      const driftCheck = this.#driftChecks.get(path)
      if (driftCheck === 'asked' || (driftCheck === undefined && following.size >= FOLLOWING_MAX)) continue
      this.#driftChecks.delete(path)
      if (stack === undefined || !shouldFollowOutputs(leader.view, stack)) this.#due.delete(path)
      else if (dependenciesAreSettled(leader.view, stack)) {
        this.#following.set(runner, following.add(path))
        if (
          driftCheck === undefined &&
          driftCheckIntervalMs(leader.view, stack.declared.spec.uses) !== undefined
        ) {
          this.#startDriftCheck(stack)
          continue
        }
        const caller = { principal: 'system', scopes: ['admin'] } as const
        const request = { id: newId(clock, random), caller, action: FOLLOW_ACTION, options: {} }
        await leader.submit(({ view }) => {
          // Do not replace an operation that a user has requested in the meantime.
          if (contextAt(view, deploymentStateAddress(path))?.job !== stack.job)
            throw new KonorError('KONOR_ENGINE_VERSION_MOVED', `${path} was changed concurrently`)
          const follows = currentOutputsDigest(view, stack.declared)
          return prepareOrder(request, path, {
            ...redeclaredOrder(stack),
            to: 'change',
            follows,
            orderedBy: [],
          })
        })
      }
    }
  }

  #startDriftCheck(stack: DeploymentContext): void {
    const { logger } = this.#options
    const { path } = stack
    this.#driftChecks.set(path, 'asked')
    const runCheck = async (): Promise<void> => {
      if (!(await checkDriftFirst(this.#options, stack)) || this.#isStopped) return
      this.#driftChecks.set(path, 'through')
      this.#markDue([])
    }
    void runCheck()
      .catch(
        (err: unknown) =>
          this.#isStopped ||
          logger.warn({ err, path }, 'could not update a deployment after an output changed; will retry'),
      )
      .finally(() => this.#driftChecks.get(path) === 'asked' && this.#driftChecks.delete(path))
  }
}

/** A deployment waits for all of its dependencies, so that one output change causes one plan. */
function dependenciesAreSettled(view: StateView, stack: DeploymentContext): boolean {
  const isBehind = (path: string): boolean => {
    const needed = contextAt(view, deploymentStateAddress(path))
    return (
      needed !== undefined &&
      shouldFollowOutputs(view, needed) &&
      dependencyWaitOf(view, path, needed.declared) === undefined
    )
  }
  return (
    dependencyWaitOf(view, stack.path, stack.declared) === undefined && !neededPaths(stack).some(isBehind)
  )
}
