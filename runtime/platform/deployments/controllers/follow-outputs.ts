import type { StackContext } from '../../../../actors/stack/context.ts'
import { hasKind } from '../../../../actors/vocabulary/address.ts'
import { stackAddress } from '../../../../actors/vocabulary/addresses.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { givenNow, holdOf, isDue, neededPaths, usersOf } from '../dependencies.ts'
import { lookEveryMs } from '../looks.ts'
import { contextAt, contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Random } from '../../../lib/ports/random.ts'
import { declaredAgain, prepareOrder } from '../writes/deployment-writes.ts'
import { newId } from '../../../server/central/writes/writes-context.ts'
import { checkDriftFirst, type DriftChecker } from './check-first.ts'

/** Open orders placed here for one runner: thousands would leave no room for those of people. */
export const FOLLOWING_MAX = 16
const LOOK_EVERY_MS = 1_000
const FOLLOW_ACTION = 'deployment.follow'

interface FollowerOptions extends DriftChecker {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/**
 * Orders a deployment again when an output that it refers to has changed; its plan passes the gate like any other. What
 * is due is read from the state, so a new leader goes on where the last one ended.
 *
 * That plan would also undo what was changed by hand. So each is looked at first, and one that has drifted waits for a
 * person.
 */
export class OutputFollower {
  readonly #options: FollowerOptions
  readonly #due = new Set<string>()
  /** By runner, so that one that is away holds up only its own. */
  readonly #following = new Map<string, Set<string>>()
  readonly #looks = new Map<string, 'asked' | 'through'>()
  readonly #unsubscribe: () => void
  #cancelLook: CancelTimer | undefined
  #isBusy = false
  #isStopped = false

  constructor(options: FollowerOptions) {
    const { leader } = options
    this.#options = options
    this.#unsubscribe = leader.onFolded(({ changed }) => {
      for (const address of changed) {
        const stack = hasKind(address, 'stack') ? contextAt(leader.view, address) : undefined
        // Outputs change only when an apply ends.
        if (stack !== undefined && stack.task?.isAssigned !== true)
          this.#note([stack, ...usersOf(leader.view, stack.path)])
      }
    })
    this.#note(leader.view.list('stack').map(record => contextOf(record)))
  }

  stop(): void {
    this.#isStopped = true
    this.#unsubscribe()
    this.#cancelLook?.()
  }

  #note(stacks: readonly StackContext[]): void {
    for (const stack of stacks) if (isDue(this.#options.leader.view, stack)) this.#due.add(stack.path)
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
        this.#cancelLook?.()
        if (!this.#isStopped && this.#due.size > 0)
          this.#cancelLook = this.#options.clock.startTimer(LOOK_EVERY_MS, () => this.#note([]))
      })
  }

  async #placeOrders(): Promise<void> {
    const { leader, clock, random } = this.#options
    for (const paths of this.#following.values())
      for (const path of paths)
        if (!this.#looks.has(path) && !contextAt(leader.view, stackAddress(path))?.task) paths.delete(path)
    for (const path of this.#due) {
      if (this.#isStopped) return
      const stack = contextAt(leader.view, stackAddress(path))
      const runner = stack?.runner?.node ?? ''
      const following = this.#following.get(runner) ?? new Set()
      const look = this.#looks.get(path)
      if (look === 'asked' || (look === undefined && following.size >= FOLLOWING_MAX)) continue
      this.#looks.delete(path)
      if (stack === undefined || !isDue(leader.view, stack)) this.#due.delete(path)
      else if (isItsTurn(leader.view, stack)) {
        this.#following.set(runner, following.add(path))
        if (look === undefined && lookEveryMs(leader.view, stack.declared.spec.uses) !== undefined) {
          this.#lookAt(stack)
          continue
        }
        const caller = { principal: 'system', scopes: ['admin'] } as const
        const request = { id: newId(clock, random), caller, action: FOLLOW_ACTION, options: {} }
        await leader.submit(({ view }) => {
          // It must not take the place of what a person has ordered meanwhile.
          if (contextAt(view, stackAddress(path))?.job !== stack.job)
            throw new KonorError('KONOR_ENGINE_VERSION_MOVED', `${path} was changed concurrently`)
          const follows = givenNow(view, stack.declared)
          return prepareOrder(request, path, { ...declaredAgain(stack), to: 'change', follows })
        })
      }
    }
  }

  #lookAt(stack: StackContext): void {
    const { logger } = this.#options
    const { path } = stack
    this.#looks.set(path, 'asked')
    const looking = async (): Promise<void> => {
      if (!(await checkDriftFirst(this.#options, stack)) || this.#isStopped) return
      this.#looks.set(path, 'through')
      this.#note([])
    }
    void looking()
      .catch(
        (err: unknown) =>
          this.#isStopped ||
          logger.warn({ err, path }, 'could not update a deployment after an output changed; will retry'),
      )
      .finally(() => this.#looks.get(path) === 'asked' && this.#looks.delete(path))
  }
}

/** After all that it needs, so that one change of outputs makes one plan. */
function isItsTurn(view: StateView, stack: StackContext): boolean {
  const isBehind = (path: string): boolean => {
    const needed = contextAt(view, stackAddress(path))
    return needed !== undefined && isDue(view, needed) && holdOf(view, path, needed.declared) === undefined
  }
  return holdOf(view, stack.path, stack.declared) === undefined && !neededPaths(stack).some(isBehind)
}
