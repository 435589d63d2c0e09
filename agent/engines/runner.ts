import { existsSync } from 'node:fs'
import { rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type EngineName, TERRAFORM_BINARIES } from '../../actors/domain/engine-plan.ts'
import type { LongMessages } from '../../runtime/network/links/long-messages.ts'
import {
  decodeToRunner,
  encodeRunnerMessage,
  type Progress,
  type Task,
} from '../../runtime/network/links/runner-protocol.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import { nodeDisk } from '../../runtime/lib/ports/node/node-disk.ts'
import type { Engine } from './engine.ts'
import { stopPlanProcesses, SHARED_FOLDER, WorkDir } from './work-dir.ts'
import { type Report, TaskExecution } from './task-execution.ts'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { findOnPath } from './engine-process.ts'
import { Semaphore } from '../../runtime/lib/io/semaphore.ts'

/** Maximum number of concurrent tasks. Each may run Terraform with providers of several hundred megabytes. */
export const TASKS_AT_ONCE_MAX = 8
/** Retention of a destroyed deployment's record, in case central has not received the result. */
const DESTROYED_RETENTION_MS = 30 * 86_400_000
const PREVIEW = 'preview-'

export interface RunnerOptions {
  readonly folder: string
  readonly engines: ReadonlyMap<EngineName, Engine>
  readonly logger: Logger
}

interface ActiveTask {
  readonly task: Pick<Task, 'id' | 'path' | 'do'>
  readonly stop: AbortController
  ended: Promise<void>
  last?: Report
  /** The state that was last sent to central on this link. */
  sentState?: string | undefined
}

function isStoppedWatch({ task, stop }: ActiveTask): boolean {
  return task.do === 'watch' && stop.signal.aborted
}

/** The part of an agent that plans and applies deployments for central. It runs one task at a time per deployment. */
export class Runner {
  readonly #options: RunnerOptions
  /** The latest task per work directory. A finished plan is retained, because central may request it again. */
  readonly #tasksByDir = new Map<string, ActiveTask>()
  readonly #slots = new Semaphore(TASKS_AT_ONCE_MAX)
  /** Starts with the first link, because only then is the data directory certain to belong to this agent. */
  #swept: Promise<void> | undefined
  #link: LongMessages | undefined
  #isStopping = false

  constructor(options: RunnerOptions) {
    this.#options = options
  }

  /** Called when a new link to central replaces the previous one. */
  linked(link: LongMessages): void {
    this.#link = link
    this.#swept ??= this.#sweep().catch((err: unknown) =>
      this.#options.logger.warn({ err }, 'cannot remove old work directories'),
    )
    for (const active of this.#tasksByDir.values()) {
      active.sentState = undefined
      // Central has abandoned the previews of the previous link, and a different central would not know them.
      // It sends a watch again if that is still needed.
      if (active.task.do === 'preview' || active.task.do === 'watch') active.stop.abort()
    }
    // A central of 0.9.0 withholds tasks from a runner without `flags`, `deliver-templates` and `delivers`.
    const features = [
      'flags',
      'deliver-templates',
      ...TERRAFORM_BINARIES.filter(name => findOnPath(name) !== undefined),
    ] as const
    link.send('engines', () =>
      encodeRunnerMessage({
        t: 'engines',
        engines: [...this.#options.engines.keys()],
        delivers: true,
        features,
      }),
    )
  }

  receive(bytes: Uint8Array): void {
    const message = decodeToRunner(bytes)
    if (message.t === 'task' && !this.#isStopping) this.#accept(message.task)
    if (message.t === 'stop')
      for (const { task, stop } of this.#tasksByDir.values()) if (task.id === message.task) stop.abort()
  }

  /**
   * Aborts plans and waits for applies, because an interrupted apply leaves half-created resources. Killing the agent
   * meanwhile is safe, since the apply continues without it.
   */
  async stop(): Promise<void> {
    this.#isStopping = true
    const all = [...this.#tasksByDir.values()]
    for (const { task, stop, last } of all)
      if (task.do !== 'apply') stop.abort()
      else if (last?.result === undefined)
        this.#options.logger.warn({ path: task.path }, 'waiting for an apply to finish')
    await Promise.all(all.map(({ ended }) => ended))
  }

  #accept(task: Task): void {
    const name = task.do === 'preview' ? `${PREVIEW}${digestOf(task.id).slice(0, 26)}` : WorkDir.nameOf(task)
    const before = this.#tasksByDir.get(name)
    if (before?.task.id === task.id && !isStoppedWatch(before)) return this.#send(before)
    if (before?.task.do === 'plan' || before?.task.do === 'watch') before.stop.abort()
    const active: ActiveTask = {
      task: { id: task.id, path: task.path, do: task.do },
      stop: new AbortController(),
      ended: Promise.resolve(),
    }
    this.#tasksByDir.set(name, active)
    const work = () => this.#work(name, task, active)
    // Drift checks bypass the limiter. Central limits and preempts them, and one that is slow to stop must not hold a
    // slot. A watch may last for days.
    active.ended = Promise.resolve(before?.ended ?? this.#swept)
      .then(() => (task.isLook || task.do === 'watch' ? work() : this.#slots.run(work)))
      .catch((err: unknown) =>
        this.#options.logger.error({ err, path: task.path }, 'task failed unexpectedly'),
      )
  }

  async #work(name: string, task: Task, active: ActiveTask): Promise<void> {
    const { folder, engines, logger } = this.#options
    const engine = engines.get(task.engine)
    // Central keeps the task open and resends it after the agent restarts.
    if (engine === undefined || this.#isStopping) return
    const workDir = new WorkDir(join(folder, name), task, engine)
    const about = { path: task.path, task: task.id, engine: task.engine }
    const report = (last: Report): void => {
      // A plan that was aborted by agent shutdown has not failed.
      if ((this.#isStopping && task.do !== 'apply') || isStoppedWatch(active)) return
      active.last = last
      this.#send(active)
    }
    const what = task.isLook ? 'drift check' : task.do
    logger.info(about, `${what} started`)
    await new TaskExecution({ task, engine, workDir, stop: active.stop.signal, report }).run()
    logger.info({ ...about, result: active.last?.result?.is }, `${what} finished`)
    // An apply's result is on disk, and its report holds a full state, so release it from memory.
    if (task.do !== 'plan' && this.#tasksByDir.get(name) === active) this.#tasksByDir.delete(name)
    if (task.do === 'preview') await rm(workDir.folder, { recursive: true, force: true })
  }

  #send(active: ActiveTask): void {
    const { id, path } = active.task
    if (active.last === undefined) return
    this.#link?.send(id, () => {
      const { state, ...rest } = active.last ?? { log: [] }
      const isNew = state !== undefined && (state !== active.sentState || rest.result !== undefined)
      active.sentState = state
      const progress: Progress = { t: 'progress', task: id, path, ...rest, ...(isNew && { state }) }
      return encodeRunnerMessage(progress)
    })
  }

  /** Removes previews left by a crash, and the records of deployments that were destroyed long ago. */
  async #sweep(): Promise<void> {
    const { folder, logger } = this.#options
    await nodeDisk.ensureDir(folder, 0o700)
    for (const name of await nodeDisk.list(folder)) {
      const workDir = join(folder, name)
      const isGone = !existsSync(join(workDir, 'state')) && !existsSync(join(workDir, 'files'))
      const isOld = Date.now() - (await stat(workDir)).mtimeMs > DESTROYED_RETENTION_MS
      const remove = () => rm(workDir, { recursive: true, force: true })
      // Do not block tasks while a leftover plan stops.
      if (/^preview-[0-9a-z]{26}$/.test(name))
        stopPlanProcesses(workDir)
          .then(remove)
          .catch((err: unknown) => logger.warn({ err, site: workDir }, 'cannot remove an old work directory'))
      else if (isGone && isOld && name !== SHARED_FOLDER) await remove()
    }
  }
}
