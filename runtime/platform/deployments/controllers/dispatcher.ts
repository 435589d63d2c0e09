import type { Order, StackContext, StackEvent } from '../../../../actors/stack/context.ts'
import { hasKind } from '../../../../actors/vocabulary/address.ts'
import { CLUSTER, nodeAddress, stackAddress } from '../../../../actors/vocabulary/addresses.ts'
import { diagnosticText, type EngineName } from '../../../../actors/vocabulary/engine-plan.ts'
import type { EnginePreview } from '../../../core/contract/deployment-views.ts'
import { givenNow, holdOf, holdText, usersOf } from '../dependencies.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import { mayRun, offerDeclaration, runnerAccess } from '../runner-access.ts'
import { contextAt, contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { LongMessages } from '../../../network/links/long-messages.ts'
import {
  decodeFromRunner,
  encodeRunnerMessage,
  type Progress,
  type RunnerFeature,
} from '../../../network/links/runner-protocol.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Random } from '../../../lib/ports/random.ts'
import { withBlobs } from '../../../server/central/writes/preview.ts'
import { newId } from '../../../server/central/writes/writes-context.ts'
import { recordDelivery } from './deliveries.ts'
import { OutputFollower } from './follow-outputs.ts'
import { noRunnerText, Previews, type Rank } from './previews.ts'
import { recordForgetting } from './record-forgetting.ts'
import type { LookResult } from './record-look.ts'
import {
  deniedApply,
  factsInput,
  recordPreview,
  recordProgress,
  recordResolution,
  resolutionOf,
} from './record-progress.ts'
import { Upgrader } from './upgrader.ts'
import { taskOf } from './runner-task.ts'
import { featuresFor, withoutOrderOptions } from '../order-flags.ts'
import type { AdmitPreview, Undeclared } from '../writes/engine-previews.ts'

/** How long a runner may be away before another one takes its deployments, and an apply on it is `unknown`. */
export const RUNNER_LEASE_MS = 10 * 60_000
export const PREVIEWS_MAX = 64
/** Daily looks on one runner: a second one, so that a look which hangs does not stop all others. */
export const LOOKS_AT_ONCE_MAX = 2
const LOOK_EVERY_MS = 1_000

export interface DispatcherOptions {
  readonly leader: SealingLeader
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/** One link of an agent that has engines. */
interface RunnerLink {
  readonly link: LongMessages
  readonly engines: readonly EngineName[]
  readonly delivers: boolean
  readonly features: readonly RunnerFeature[]
  /** Path → what this link was told last of it: the task, and whether to stop it. */
  readonly told: Map<string, string>
}

function canDo({ engines, delivers, features }: RunnerLink, order: Order, stack?: StackContext): boolean {
  return (
    engines.includes(order.engine) &&
    (delivers || order.options?.deliver === undefined) &&
    featuresFor(order, stack).every(feature => features.includes(feature))
  )
}

/**
 * Gives the open tasks of deployments to runners, and records what they report. It keeps nothing that matters: the
 * journal says which runner has which task before that runner hears of it, and a new leader says all again.
 */
export class Dispatcher {
  readonly #options: DispatcherOptions
  readonly #runners = new Map<string, RunnerLink>()
  /** Paths with a task. */
  readonly #open = new Set<string>()
  /** Paths for which a record is on its way. */
  readonly #busy = new Set<string>()
  /** The newest report of each path that is not recorded yet. */
  readonly #heard = new Map<string, { readonly node: string; readonly progress: Progress }>()
  readonly #leftAtMs = new Map<string, number>()
  readonly #previews: Previews
  readonly #startedAtMs: number
  readonly #follower: OutputFollower
  readonly #upgrader: Upgrader
  readonly #unsubscribe: () => void
  #cancelLook: CancelTimer | undefined
  #isStopped = false

  constructor(options: DispatcherOptions) {
    const { leader, clock } = options
    this.#options = options
    this.#startedAtMs = clock.monotonicMs()
    this.#previews = new Previews(clock)
    this.#follower = new OutputFollower({ ...options, look: stack => this.look(stack, 'following') })
    this.#upgrader = new Upgrader({ ...options, look: stack => this.look(stack, 'following') })
    this.#unsubscribe = leader.onFolded(({ changed }) => {
      for (const address of changed)
        if (hasKind(address, 'stack')) this.#look(address.slice('stack'.length))
        else if (address === CLUSTER) this.#lookAtAll()
    })
    for (const record of leader.view.list('stack')) this.#look(contextOf(record).path)
  }

  stop(): void {
    this.#isStopped = true
    this.#follower.stop()
    this.#upgrader.stop()
    this.#unsubscribe()
    this.#cancelLook?.()
    this.#previews.end('this central is no longer the leader')
  }

  /** Throws `KONOR_LINK_MALFORMED`. */
  heard(node: string, link: LongMessages, bytes: Uint8Array): void {
    const message = decodeFromRunner(bytes)
    if (message?.t === 'engines') {
      this.#previews.end(`runner ${node} reconnected during the plan`, one => one.node === node)
      this.#runners.set(node, {
        link,
        engines: message.engines,
        delivers: message.delivers === true,
        features: message.features ?? [],
        told: new Map(),
      })
      return this.#lookAtAll()
    }
    if (message === undefined) return
    if (message.result !== undefined && this.#previews.heard(node, message.task, message.result)) {
      const { leader, logger } = this.#options
      return void recordDelivery(leader, node, message).catch((err: unknown) =>
        logger.warn({ err, path: message.path }, 'could not record a delivery status'),
      )
    }
    const stack = contextAt(this.#options.leader.view, stackAddress(message.path))
    if (stack?.runner?.node !== node || stack.task?.id !== message.task) return
    // A runner says each state once, and the report that had it may still wait here.
    const before = this.#heard.get(message.path)?.progress
    const state = message.state ?? (before?.task === message.task ? before.state : undefined)
    this.#heard.set(message.path, { node, progress: { ...message, ...(state !== undefined && { state }) } })
    this.#look(message.path)
  }

  unlinked(node: string, link: LongMessages): void {
    if (this.#runners.get(node)?.link !== link) return
    this.#runners.delete(node)
    this.#leftAtMs.set(node, this.#options.clock.monotonicMs())
    this.#previews.end(`runner ${node} disconnected during the plan`, one => one.node === node)
  }

  /** The plan that an order would have, made on a copy of the state. Drift that it finds is recorded. */
  async preview(path: string, order: Order, given: Undeclared, admit: AdmitPreview): Promise<EnginePreview> {
    const { leader } = this.#options
    if (order.needs === undefined) return this.#preview(path, order, given, admit)
    const hold = holdOf(leader.view, path, order)
    if (hold !== undefined) return { path, unplanned: `the deployment would wait for ${holdText(hold)}` }
    const event = await withBlobs(leader, preparation => resolutionOf(preparation, path, order, given.offer))
    if (event.type === 'FAILED') return { path, unplanned: event.diagnostics.map(diagnosticText).join('; ') }
    return this.#preview(path, { ...order, values: event.values, inputs: event.inputs }, given, admit)
  }

  async #preview(path: string, order: Order, given: Undeclared, admit: AdmitPreview): Promise<EnginePreview> {
    const { leader, clock, random } = this.#options
    const stack = contextAt(leader.view, stackAddress(path))
    const node = this.#choose(path, order, stack)
    const link = this.#runners.get(node ?? '')?.link
    if (node === undefined || link === undefined)
      return { path, unplanned: noRunnerText(leader.view, path, order) }
    if (this.#previews.count(({ rank }) => rank === 'diff') >= PREVIEWS_MAX)
      return { path, unplanned: `${PREVIEWS_MAX} plans are already in progress` }
    const id = newId(clock, random)
    const result = await this.#previews.ask({ id, node, link, rank: 'diff' }, async () => {
      const task = await taskOf(leader, { id, do: 'preview', path, order, stack, ...given })
      return (await admit(node, task)) ?? task
    })
    return typeof result === 'string'
      ? { path, unplanned: result }
      : recordPreview(leader, { path, order, id, stack }, result)
  }

  /** A daily look begins only where nothing else is planned. An apply may take hours, and does not count. */
  roomToLook(stack: StackContext): 'free' | 'busy' | 'no-runner' {
    const node =
      stack.applied === null ? undefined : this.#choose(stack.path, withoutOrderOptions(stack.applied), stack)
    const told = this.#runners.get(node ?? '')?.told
    if (told === undefined) return 'no-runner'
    const isPlanned = (path: string) =>
      contextAt(this.#options.leader.view, stackAddress(path))?.task?.do === 'plan'
    const isBusy =
      this.#previews.count(one => one.node === node) >= LOOKS_AT_ONCE_MAX ||
      this.#previews.count(one => one.node === node && one.rank !== 'daily') > 0 ||
      [...told.keys()].some(isPlanned)
    return isBusy ? 'busy' : 'free'
  }

  /** Plans again what was applied, on a copy of the state. Nothing is recorded here. */
  async look(stack: StackContext, rank: Exclude<Rank, 'diff'>): Promise<LookResult> {
    const { leader, clock, random } = this.#options
    const { path, applied } = stack
    if (applied === null) throw new TypeError('a drift check requires an applied deployment')
    const node = this.#choose(path, withoutOrderOptions(applied), stack)
    const link = this.#runners.get(node ?? '')?.link
    if (node === undefined || link === undefined) return noRunnerText(leader.view, path, applied)
    const id = newId(clock, random)
    return this.#previews.ask({ id, node, link, rank }, async () => ({
      ...(await taskOf(leader, { id, do: 'preview', path, order: applied, stack, isDriftCheck: true })),
      ...(rank === 'daily' && { isLook: true }),
    }))
  }

  #lookAtAll(): void {
    for (const path of this.#open) this.#look(path)
  }

  /** Takes the next step for a path, one at a time. What fails is tried again with the next look at all. */
  #look(path: string): void {
    const { leader, clock, logger } = this.#options
    if (this.#isStopped || this.#busy.has(path)) return
    const stack = contextAt(leader.view, stackAddress(path))
    if (stack === undefined || stack.task === null) return this.#close(path)
    this.#open.add(path)
    this.#cancelLook ??= clock.startTimer(LOOK_EVERY_MS, () => {
      this.#cancelLook = undefined
      this.#lookAtAll()
    })
    const step = this.#stepFor(stack)
    if (step === undefined) return
    this.#busy.add(path)
    step.then(
      () => {
        this.#busy.delete(path)
        this.#look(path)
      },
      (err: unknown) => {
        this.#busy.delete(path)
        if (!this.#isStopped) logger.warn({ err, path }, 'deployment step postponed')
      },
    )
  }

  /** A plan that nobody waits for any more is ended. */
  #close(path: string): void {
    const wasOpen = this.#open.delete(path)
    this.#heard.delete(path)
    if (wasOpen) for (const user of usersOf(this.#options.leader.view, path)) this.#look(user.path)
    for (const { told, link } of this.#runners.values()) {
      const [task] = told.get(path)?.split(' ') ?? []
      if (task !== undefined) link.send(`stop ${task}`, () => encodeRunnerMessage({ t: 'stop', task }))
      told.delete(path)
    }
  }

  #stepFor(stack: StackContext): Promise<unknown> | undefined {
    const { leader } = this.#options
    const { path, task, order, runner } = stack
    if (task === null || order === null) return undefined
    const heard = this.#heard.get(path)
    if (heard !== undefined)
      return recordDelivery(leader, heard.node, heard.progress)
        .then(() => recordProgress(this.#options, heard.node, heard.progress))
        .then(() => this.#heard.get(path) === heard && this.#heard.delete(path))
    const record = (event: StackEvent) =>
      leader.submit(preparation => ({
        input: factsInput({ path, task: task.id, events: [deniedApply(preparation, path) ?? event] }),
      }))
    const isFrozen = task.do === 'apply' && contextAt(leader.view, CLUSTER)?.frozen !== null
    if (order.to === 'push' && task.do === 'apply') return isFrozen ? undefined : record({ type: 'PUSHED' })
    if (!task.isAssigned && order.to !== 'push') {
      if (holdOf(leader.view, path, order) !== undefined) return undefined
      if (order.isForgetting) return recordForgetting(this.#options, stack)
      const isUnresolved =
        order.to !== 'destroy' && order.needs && order.given !== givenNow(leader.view, order)
      if (isUnresolved) return recordResolution(leader, path, task.id)
    }
    // An apply never moves: what its runner has done with it, no other one knows.
    const isBound = task.do === 'apply' && task.isAssigned
    const node = isBound ? runner?.node : this.#choose(path, order, stack)
    if (node === undefined) return undefined
    if (!task.isAssigned || node !== runner?.node) {
      if (isFrozen) return undefined
      const offer = offerDeclaration(leader.view, path, order)
      return record({ type: 'ASSIGN', node, groups: this.#groupsOf(node), ...(offer && { offer }) })
    }
    const linked = this.#runners.get(node)
    // An apply stays with the name of its runner, and another machine may have taken that name.
    const isAllowed = mayRun(leader.view, runnerAccess(leader.view, path, order), node)
    if (linked !== undefined && canDo(linked, order, stack) && isAllowed) return this.#tell(linked, stack)
    return task.isLost || !this.#isGone(node) ? undefined : record({ type: 'LOST' })
  }

  #tell({ link, told }: RunnerLink, stack: StackContext): Promise<void> | undefined {
    const { path, task, order } = stack
    if (task === null || order === null) return undefined
    const word = `${task.id} ${task.abortedBy ?? ''}`
    if (told.get(path) === word) return undefined
    // The runner checks a pushed state on a copy, and keeps its own state until the push is approved.
    const what = order.to === 'push' ? 'preview' : task.do
    return taskOf(this.#options.leader, { id: task.id, do: what, path, order, stack }).then(made => {
      told.set(path, word)
      this.#previews.makeWayOn(stack.runner?.node ?? '')
      link.send(task.id, () => encodeRunnerMessage({ t: 'task', task: made }))
      if (task.abortedBy !== null)
        link.send(`stop ${task.id}`, () => encodeRunnerMessage({ t: 'stop', task: task.id }))
    })
  }

  /** Its own runner, as long as that has the state; else the linked one with the fewest tasks that may have it. */
  #choose(path: string, order: Order, stack: StackContext | undefined): string | undefined {
    const { view } = this.#options.leader
    const access = runnerAccess(view, path, order)
    const { runners } = order
    const own = stack?.runner ?? null
    const isHeld = own !== null && stack?.touched !== null
    const able = [...this.#runners].filter(([node, linked]) => {
      const groups = this.#groupsOf(node)
      if (!canDo(linked, order, stack) || (runners !== null && !groups.includes(runners))) return false
      if (!mayRun(view, access, node)) return false
      // Any node can say that it has an engine, but only a token brings it into a group.
      return (
        !isHeld || runners !== null || node === own.node || groups.some(group => own.groups.includes(group))
      )
    })
    if (able.some(([node]) => node === own?.node)) return own?.node
    if (isHeld && !this.#isGone(own.node) && !this.#runners.has(own.node)) return undefined
    return able.sort(([, one], [, other]) => one.told.size - other.told.size)[0]?.[0]
  }

  /** Removed, or without a link with its engines for the whole lease, as this leader has seen it. */
  #isGone(node: string): boolean {
    const { leader, clock } = this.#options
    const record = leader.view.get(nodeAddress(node))
    if (record === undefined || isDone(record)) return true
    return clock.monotonicMs() - (this.#leftAtMs.get(node) ?? this.#startedAtMs) > RUNNER_LEASE_MS
  }

  #groupsOf(node: string): readonly string[] {
    return Object.keys(contextAt(this.#options.leader.view, nodeAddress(node))?.groups ?? {}).sort()
  }
}
