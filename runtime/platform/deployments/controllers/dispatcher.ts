import type {
  DeploymentOperation,
  DeploymentContext,
  DeploymentEvent,
} from '../../../../actors/deployment/context.ts'
import { hasKind } from '../../../../actors/domain/address.ts'
import { CLUSTER, nodeAddress, deploymentStateAddress } from '../../../../actors/domain/addresses.ts'
import { diagnosticText, type EngineName, countChanges } from '../../../../actors/domain/engine-plan.ts'
import { type EnginePreview, forgettingText } from '../../../core/contract/deployment-views.ts'
import { currentOutputsDigest, dependencyWaitOf, dependencyWaitText, dependentsOf } from '../dependencies.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import { mayRun, offerDeclaration, runnerAccess } from '../runner-access.ts'
import { contextAt, contextOf, liveAt } from '../../../core/kernel/actor-record.ts'
import type { LongMessages } from '../../../network/links/long-messages.ts'
import {
  decodeFromRunner,
  encodeRunnerMessage,
  type Progress,
  type RunnerFeature,
  type TaskResult,
} from '../../../network/links/runner-protocol.ts'
import { backoffMs } from '../../../lib/io/backoff.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Random } from '../../../lib/ports/random.ts'
import { withBlobs } from '../../../server/central/writes/preview.ts'
import { newId } from '../../../server/central/writes/writes-context.ts'
import { recordDelivery } from './deliveries.ts'
import { OutputFollower } from './follow-outputs.ts'
import { noRunnerText, Previews, type PreviewPriority } from './previews.ts'
import type { DriftCheckResult } from './record-drift-check.ts'
import {
  deniedApply,
  factsInput,
  recordPreview,
  recordProgress,
  recordResolution,
  resolutionOf,
} from './record-progress.ts'
import { Upgrader } from './upgrader.ts'
import { buildRunnerTask } from './runner-task.ts'
import { withoutOrderOptions } from '../order-flags.ts'
import type { AdmitPreview, Undeclared } from '../writes/engine-previews.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'

/**
 * How long a runner may be disconnected before another takes over its deployments and its running apply becomes
 * `unknown`.
 */
export const RUNNER_LEASE_MS = 10 * 60_000
const PREVIEWS_MAX = 64
/**
 * Maximum number of concurrent scheduled drift checks per runner. Two, so that one hung check does not block all
 * others.
 */
export const CONCURRENT_DRIFT_CHECKS_MAX = 2
const POLL_INTERVAL_MS = 1_000
/** The pause before a task is repeated during an outage of its Git host. */
const OUTAGE_BACKOFF = { minMs: 5_000, maxMs: 2 * 60_000 }

export interface DispatcherOptions {
  readonly leader: SealingLeader
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/** The link of one runner. */
interface RunnerLink {
  readonly link: LongMessages
  readonly engines: readonly EngineName[]
  readonly features: readonly RunnerFeature[]
  /** Maps each path to what was last sent on this link: the task, and whether to stop it. */
  readonly sent: Map<string, string>
}

function supportsOrder({ engines, features }: RunnerLink, { engine, options }: DeploymentOperation): boolean {
  return engines.includes(engine) && (options?.binary === undefined || features.includes(options.binary))
}

/**
 * Assigns the open tasks of deployments to runners and records their reports. It holds only soft state. The journal
 * records each assignment before the runner receives it (write-ahead), and a new leader resends all tasks.
 */
export class Dispatcher {
  readonly #options: DispatcherOptions
  readonly #runners = new Map<string, RunnerLink>()
  /** Paths with a task. */
  readonly #open = new Set<string>()
  /** Paths with a record in flight. */
  readonly #busy = new Set<string>()
  /** The newest unrecorded report for each path. */
  readonly #pendingReports = new Map<string, { readonly node: string; readonly progress: Progress }>()
  readonly #leftAtMs = new Map<string, number>()
  readonly #previews: Previews
  readonly #startedAtMs: number
  readonly #follower: OutputFollower
  readonly #upgrader: Upgrader
  readonly #unsubscribe: () => void
  #cancelPoll: CancelTimer | undefined
  #isStopped = false

  constructor(options: DispatcherOptions) {
    const { leader, clock } = options
    this.#options = options
    this.#startedAtMs = clock.monotonicMs()
    this.#previews = new Previews(clock)
    this.#follower = new OutputFollower({
      ...options,
      checkDrift: stack => this.checkDrift(stack, 'following'),
    })
    this.#upgrader = new Upgrader({ ...options, checkDrift: stack => this.checkDrift(stack, 'following') })
    this.#unsubscribe = leader.onFolded(({ changed }) => {
      for (const address of changed)
        if (hasKind(address, 'stack')) this.#advance(address.slice('stack'.length))
        else if (address === CLUSTER) this.#advanceAll()
    })
    for (const record of leader.view.list('stack')) this.#advance(contextOf(record).path)
  }

  stop(): void {
    this.#isStopped = true
    this.#follower.stop()
    this.#upgrader.stop()
    this.#unsubscribe()
    this.#cancelPoll?.()
    this.#previews.end('this central is no longer the leader')
  }

  /** Throws `KONOR_LINK_MALFORMED`. */
  onMessage(node: string, link: LongMessages, bytes: Uint8Array): void {
    const message = decodeFromRunner(bytes)
    if (message?.t === 'engines') {
      this.#previews.end(`runner ${node} reconnected during the plan`, one => one.node === node)
      this.#runners.set(node, {
        link,
        engines: message.engines,
        features: message.features ?? [],
        sent: new Map(),
      })
      this.#options.logger.info({ node, engines: message.engines }, 'runner connected')
      return this.#advanceAll()
    }
    if (message === undefined) return
    if (message.result !== undefined && this.#previews.onResult(node, message.task, message.result)) {
      const { leader, logger } = this.#options
      return void recordDelivery(leader, node, message).catch((err: unknown) =>
        logger.warn({ err, path: message.path }, 'could not record a delivery status'),
      )
    }
    const stack = contextAt(this.#options.leader.view, deploymentStateAddress(message.path))
    if (stack?.runner?.node !== node || stack.task?.id !== message.task) return
    // A runner sends each engine state once, and the report that carried it may still be pending here.
    const before = this.#pendingReports.get(message.path)?.progress
    const state = message.state ?? (before?.task === message.task ? before.state : undefined)
    this.#pendingReports.set(message.path, {
      node,
      progress: { ...message, ...(state !== undefined && { state }) },
    })
    this.#advance(message.path)
  }

  onDisconnect(node: string, link: LongMessages): void {
    if (this.#runners.get(node)?.link !== link) return
    this.#runners.delete(node)
    this.#leftAtMs.set(node, this.#options.clock.monotonicMs())
    this.#previews.end(`runner ${node} disconnected during the plan`, one => one.node === node)
  }

  /** Plans an operation on a copy of the engine state. Records any drift that it finds. */
  async preview(
    path: string,
    order: DeploymentOperation,
    given: Undeclared,
    admit: AdmitPreview,
  ): Promise<EnginePreview> {
    const { leader } = this.#options
    if (order.needs === undefined) return this.#preview(path, order, given, admit)
    const hold = dependencyWaitOf(leader.view, path, order)
    if (hold !== undefined)
      return { path, unplanned: `the deployment would wait for ${dependencyWaitText(hold)}` }
    const event = await withBlobs(leader, preparation => resolutionOf(preparation, path, order, given.offer))
    if (event.type === 'FAILED') return { path, unplanned: event.diagnostics.map(diagnosticText).join('; ') }
    return this.#preview(path, { ...order, values: event.values, inputs: event.inputs }, given, admit)
  }

  async #preview(
    path: string,
    order: DeploymentOperation,
    given: Undeclared,
    admit: AdmitPreview,
  ): Promise<EnginePreview> {
    const { leader, clock, random } = this.#options
    const stack = contextAt(leader.view, deploymentStateAddress(path))
    const node = this.#choose(path, order, stack)
    const link = this.#runners.get(node ?? '')?.link
    if (node === undefined || link === undefined)
      return { path, unplanned: noRunnerText(leader.view, path, order) }
    if (this.#previews.count(({ rank }) => rank === 'diff') >= PREVIEWS_MAX)
      return { path, unplanned: `${PREVIEWS_MAX} plans are already in progress` }
    const id = newId(clock, random)
    const result = await this.#previews.request({ id, node, link, rank: 'diff' }, async () => {
      const task = await buildRunnerTask(leader, { id, do: 'preview', path, order, stack, ...given })
      return (await admit(node, task)) ?? task
    })
    return typeof result === 'string'
      ? { path, unplanned: result }
      : recordPreview(leader, { path, order, id, stack }, result)
  }

  /**
   * A scheduled drift check starts only on a runner with no other plan in progress. Applies do not count, because they
   * may take hours.
   */
  driftCheckCapacity(stack: DeploymentContext): 'free' | 'busy' | 'no-runner' {
    const node =
      stack.applied === null ? undefined : this.#choose(stack.path, withoutOrderOptions(stack.applied), stack)
    const sent = this.#runners.get(node ?? '')?.sent
    if (sent === undefined) return 'no-runner'
    const isPlanned = (path: string) =>
      contextAt(this.#options.leader.view, deploymentStateAddress(path))?.task?.do === 'plan'
    const isBusy =
      this.#previews.count(one => one.node === node) >= CONCURRENT_DRIFT_CHECKS_MAX ||
      this.#previews.count(one => one.node === node && one.rank !== 'daily') > 0 ||
      [...sent.keys()].some(isPlanned)
    return isBusy ? 'busy' : 'free'
  }

  /** Replans the applied operation on a copy of the engine state. Records nothing. */
  async checkDrift(
    stack: DeploymentContext,
    rank: Exclude<PreviewPriority, 'diff'>,
  ): Promise<DriftCheckResult> {
    const { leader, clock, random } = this.#options
    const { path, applied } = stack
    if (applied === null) throw new TypeError('a drift check requires an applied deployment')
    const node = this.#choose(path, withoutOrderOptions(applied), stack)
    const link = this.#runners.get(node ?? '')?.link
    if (node === undefined || link === undefined) return noRunnerText(leader.view, path, applied)
    const id = newId(clock, random)
    return this.#previews.request({ id, node, link, rank }, async () => ({
      ...(await buildRunnerTask(leader, {
        id,
        do: 'preview',
        path,
        order: applied,
        stack,
        isDriftCheck: true,
      })),
      ...(rank === 'daily' && { isLook: true }),
    }))
  }

  #advanceAll(): void {
    for (const path of this.#open) this.#advance(path)
  }

  /** Runs the next step for a path, one at a time. A failed step is retried by the next periodic pass. */
  #advance(path: string): void {
    const { leader, clock, logger } = this.#options
    if (this.#isStopped || this.#busy.has(path)) return
    const stack = contextAt(leader.view, deploymentStateAddress(path))
    if (stack === undefined || stack.task === null) return this.#close(path)
    this.#open.add(path)
    this.#cancelPoll ??= clock.startTimer(POLL_INTERVAL_MS, () => {
      this.#cancelPoll = undefined
      this.#advanceAll()
    })
    const step = this.#stepFor(stack)
    if (step === undefined) return
    this.#busy.add(path)
    step.then(
      () => {
        this.#busy.delete(path)
        this.#advance(path)
      },
      (err: unknown) => {
        this.#busy.delete(path)
        if (!this.#isStopped) logger.warn({ err, path }, 'deployment step postponed')
      },
    )
  }

  /** Also stops a plan that is no longer needed. */
  #close(path: string): void {
    const wasOpen = this.#open.delete(path)
    this.#pendingReports.delete(path)
    if (wasOpen) for (const user of dependentsOf(this.#options.leader.view, path)) this.#advance(user.path)
    for (const { sent, link } of this.#runners.values()) {
      const [task] = sent.get(path)?.split(' ') ?? []
      if (task !== undefined) link.send(`stop ${task}`, () => encodeRunnerMessage({ t: 'stop', task }))
      sent.delete(path)
    }
  }

  #stepFor(stack: DeploymentContext): Promise<unknown> | undefined {
    const { leader } = this.#options
    const { path, task, order, runner } = stack
    if (task === null || order === null) return undefined
    const report = this.#pendingReports.get(path)
    if (report !== undefined)
      return recordDelivery(leader, report.node, report.progress)
        .then(() => recordProgress(this.#options, report.node, report.progress))
        .then(() => this.#pendingReports.get(path) === report && this.#pendingReports.delete(path))
    const record = (event: DeploymentEvent) =>
      leader.submit(preparation => ({
        input: factsInput({ path, task: task.id, events: [deniedApply(preparation, path) ?? event] }),
      }))
    const isFrozen = task.do === 'apply' && contextAt(leader.view, CLUSTER)?.frozen !== null
    if (order.to === 'push' && task.do === 'apply') return isFrozen ? undefined : record({ type: 'PUSHED' })
    if (!task.isAssigned && order.to !== 'push') {
      if (this.#mustWait(stack, order)) return undefined
      if (order.isForgetting) return completeForgetTask(this.#options, stack)
      const isUnresolved =
        order.to !== 'destroy' && order.needs && order.given !== currentOutputsDigest(leader.view, order)
      if (isUnresolved) return recordResolution(leader, path, task.id)
    }
    // An apply never moves, because no other runner knows how far it got.
    const isBound = task.do === 'apply' && task.isAssigned
    const node = isBound ? runner?.node : this.#choose(path, order, stack)
    if (node === undefined) return undefined
    if (!task.isAssigned || node !== runner?.node) {
      if (isFrozen) return undefined
      const offer = offerDeclaration(leader.view, path, order)
      return record({ type: 'ASSIGN', node, groups: this.#groupsOf(node), ...(offer && { offer }) })
    }
    const linked = this.#runners.get(node)
    // An apply is bound to its runner's name, and another machine may have taken that name.
    const isAllowed = mayRun(leader.view, runnerAccess(leader.view, path, order), node)
    if (linked !== undefined && supportsOrder(linked, order) && isAllowed)
      return this.#sendTask(linked, stack)
    return task.isLost || !this.#isRunnerGone(node) ? undefined : record({ type: 'LOST' })
  }

  /** Returns whether a task waits for another deployment, or for its next attempt during an outage. */
  #mustWait({ path, outage }: DeploymentContext, order: DeploymentOperation): boolean {
    const { leader, clock } = this.#options
    if (dependencyWaitOf(leader.view, path, order) !== undefined) return true
    if (!outage) return false
    // A wall clock that was set back must not extend the pause.
    return Math.abs(clock.wallMs() - outage.failedAtMs) < backoffMs(OUTAGE_BACKOFF, outage.failures, 1)
  }

  #sendTask({ link, sent }: RunnerLink, stack: DeploymentContext): Promise<void> | undefined {
    const { path, task, order } = stack
    if (task === null || order === null) return undefined
    const taskKey = `${task.id} ${task.abortedBy ?? ''}`
    if (sent.get(path) === taskKey) return undefined
    // The runner checks a pushed state on a copy, and retains its own state until the push is approved.
    const what = order.to === 'push' ? 'preview' : task.do
    return buildRunnerTask(this.#options.leader, { id: task.id, do: what, path, order, stack }).then(made => {
      sent.set(path, taskKey)
      this.#previews.preemptOn(stack.runner?.node ?? '')
      link.send(task.id, () => encodeRunnerMessage({ t: 'task', task: made }))
      if (task.abortedBy !== null)
        link.send(`stop ${task.id}`, () => encodeRunnerMessage({ t: 'stop', task: task.id }))
    })
  }

  /**
   * Prefers the deployment's own runner while that holds the state. Otherwise picks the eligible connected runner with
   * the fewest tasks.
   */
  #choose(
    path: string,
    order: DeploymentOperation,
    stack: DeploymentContext | undefined,
  ): string | undefined {
    const { view } = this.#options.leader
    const access = runnerAccess(view, path, order)
    const { runners } = order
    const own = stack?.runner ?? null
    const isHeld = own !== null && stack?.touched !== null
    const eligible = [...this.#runners].filter(([node, linked]) => {
      const groups = this.#groupsOf(node)
      if (!supportsOrder(linked, order) || (runners !== null && !groups.includes(runners))) return false
      if (!mayRun(view, access, node)) return false
      // Any node can claim to have an engine, but only a token adds it to a group.
      return (
        !isHeld || runners !== null || node === own.node || groups.some(group => own.groups.includes(group))
      )
    })
    if (eligible.some(([node]) => node === own?.node)) return own?.node
    if (isHeld && !this.#isRunnerGone(own.node) && !this.#runners.has(own.node)) return undefined
    return eligible.sort(([, one], [, other]) => one.sent.size - other.sent.size)[0]?.[0]
  }

  /** Returns true if the runner was removed, or if this leader has seen no runner link from it for a whole lease. */
  #isRunnerGone(node: string): boolean {
    const { leader, clock } = this.#options
    const record = liveAt(leader.view, nodeAddress(node))
    if (record === undefined) return true
    return clock.monotonicMs() - (this.#leftAtMs.get(node) ?? this.#startedAtMs) > RUNNER_LEASE_MS
  }

  #groupsOf(node: string): readonly string[] {
    return Object.keys(contextAt(this.#options.leader.view, nodeAddress(node))?.groups ?? {}).sort()
  }
}

/**
 * Completes the tasks of a forget operation on behalf of the runner, with an empty plan and then an apply without
 * outputs. The operation therefore passes the approval gate and the rules, and withdraws its outputs, like any
 * deletion.
 */
function completeForgetTask(
  options: Parameters<typeof recordProgress>[0],
  { path, task, runner }: DeploymentContext,
): Promise<unknown> | undefined {
  const { leader } = options
  if (task === null || runner === null) return undefined
  if (task.do === 'apply' && contextAt(leader.view, CLUSTER)?.frozen !== null) return undefined
  const text = forgettingText(path)
  const result: TaskResult =
    task.do === 'plan'
      ? { is: 'planned', counts: countChanges([]), changes: [], text }
      : { is: 'done', outputs: encodeCanonical({}) }
  return withBlobs(leader, preparation => deniedApply(preparation, path)).then(async denied => {
    if (denied !== undefined)
      return leader.submit(() => ({ input: factsInput({ path, task: task.id, events: [denied] }) }))
    return recordProgress(options, runner.node, { t: 'progress', task: task.id, path, log: [text], result })
  })
}
