import { existsSync } from 'node:fs'
import { rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type EngineName, TERRAFORM_BINARIES } from '../../actors/vocabulary/engine-plan.ts'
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
import { endPlansIn, SHARED_FOLDER, Site } from './site.ts'
import { type Report, TaskWork } from './task-work.ts'
import { digestOf } from '../../actors/vocabulary/canonical/digest.ts'
import { findOnPath } from './engine-process.ts'

/** Tasks at one time: each may be a Terraform with providers of some hundred megabytes. */
export const TASKS_AT_ONCE_MAX = 8
/** How long the record of a destroyed deployment stays, for a central that has not heard of it. */
const GONE_KEPT_MS = 30 * 86_400_000
const PREVIEW = 'preview-'

export interface RunnerOptions {
  readonly folder: string
  readonly engines: ReadonlyMap<EngineName, Engine>
  readonly logger: Logger
}

interface Working {
  readonly task: Pick<Task, 'id' | 'path' | 'do'>
  readonly stop: AbortController
  ended: Promise<void>
  last?: Report
  /** The state that central has heard on this link. */
  sentState?: string | undefined
}

/** The part of an agent that plans and applies deployments, as central tells it to; one task at a time for each. */
export class Runner {
  readonly #options: RunnerOptions
  /** The newest task of each site. A plan stays when it has ended, since central may ask for it again. */
  readonly #sites = new Map<string, Working>()
  readonly #queue: (() => void)[] = []
  /** Begun with the first link: only then is the data directory surely this agent's. */
  #swept: Promise<void> | undefined
  #running = 0
  #link: LongMessages | undefined
  #isStopping = false

  constructor(options: RunnerOptions) {
    this.#options = options
  }

  /** A link to central is up, and takes the place of the one before. */
  linked(link: LongMessages): void {
    this.#link = link
    this.#swept ??= this.#sweep().catch((err: unknown) =>
      this.#options.logger.warn({ err }, 'cannot remove old work directories'),
    )
    for (const working of this.#sites.values()) {
      working.sentState = undefined
      // Central has given up on the previews of the link before, and may be another one that knows nothing of them.
      if (working.task.do === 'preview') working.stop.abort()
    }
    const features = ['flags', ...TERRAFORM_BINARIES.filter(name => findOnPath(name) !== undefined)] as const
    link.send('engines', () =>
      encodeRunnerMessage({
        t: 'engines',
        engines: [...this.#options.engines.keys()],
        delivers: true,
        features,
      }),
    )
  }

  hear(bytes: Uint8Array): void {
    const message = decodeToRunner(bytes)
    if (message.t === 'task' && !this.#isStopping) this.#take(message.task)
    if (message.t === 'stop')
      for (const { task, stop } of this.#sites.values()) if (task.id === message.task) stop.abort()
  }

  /**
   * Ends the plans, and waits for the applies: one that is interrupted leaves resources half made. An agent that is
   * killed meanwhile loses nothing, since the apply goes on without it.
   */
  async stop(): Promise<void> {
    this.#isStopping = true
    const all = [...this.#sites.values()]
    for (const { task, stop, last } of all)
      if (task.do !== 'apply') stop.abort()
      else if (last?.result === undefined)
        this.#options.logger.warn({ path: task.path }, 'waiting for an apply to finish')
    await Promise.all(all.map(({ ended }) => ended))
  }

  #take(task: Task): void {
    const name = task.do === 'preview' ? `${PREVIEW}${digestOf(task.id).slice(0, 26)}` : Site.nameOf(task)
    const before = this.#sites.get(name)
    if (before?.task.id === task.id) return this.#send(before)
    if (before?.task.do === 'plan') before.stop.abort()
    const working: Working = {
      task: { id: task.id, path: task.path, do: task.do },
      stop: new AbortController(),
      ended: Promise.resolve(),
    }
    this.#sites.set(name, working)
    const work = () => this.#work(name, task, working)
    // Central bounds the looks, and stops them for other work. One that is slow to end must not hold a turn meanwhile.
    working.ended = Promise.resolve(before?.ended ?? this.#swept)
      .then(() => (task.isLook ? work() : this.#inTurn(work)))
      .catch((err: unknown) =>
        this.#options.logger.error({ err, path: task.path }, 'task failed unexpectedly'),
      )
  }

  async #work(name: string, task: Task, working: Working): Promise<void> {
    const { folder, engines, logger } = this.#options
    const engine = engines.get(task.engine)
    // Central keeps the task open, and says it again to the next start of this agent.
    if (engine === undefined || this.#isStopping) return
    const site = new Site(join(folder, name), task, engine)
    const about = { path: task.path, task: task.id, engine: task.engine }
    const report = (last: Report): void => {
      // A plan that was ended for the agent's sake has not failed.
      if (this.#isStopping && task.do !== 'apply') return
      working.last = last
      this.#send(working)
    }
    const what = task.isLook ? 'drift check' : task.do
    logger.info(about, `${what} started`)
    await new TaskWork({ task, engine, site, stop: working.stop.signal, report }).run()
    logger.info({ ...about, result: working.last?.result?.is }, `${what} finished`)
    // What an apply came to is on the disk, and its report holds a whole state.
    if (task.do !== 'plan' && this.#sites.get(name) === working) this.#sites.delete(name)
    if (task.do === 'preview') await rm(site.folder, { recursive: true, force: true })
  }

  #send(working: Working): void {
    const { id, path } = working.task
    if (working.last === undefined) return
    this.#link?.send(id, () => {
      const { state, ...rest } = working.last ?? { log: [] }
      const isNew = state !== undefined && (state !== working.sentState || rest.result !== undefined)
      working.sentState = state
      const progress: Progress = { t: 'progress', task: id, path, ...rest, ...(isNew && { state }) }
      return encodeRunnerMessage(progress)
    })
  }

  async #inTurn(work: () => Promise<void>): Promise<void> {
    if (this.#running < TASKS_AT_ONCE_MAX) this.#running++
    else await new Promise<void>(resolve => this.#queue.push(resolve))
    try {
      await work()
    } finally {
      const next = this.#queue.shift()
      if (next === undefined) this.#running--
      else next()
    }
  }

  /** Removes what previews left at a crash, and the records of deployments that were destroyed long ago. */
  async #sweep(): Promise<void> {
    const { folder, logger } = this.#options
    await nodeDisk.ensureDir(folder, 0o700)
    for (const name of await nodeDisk.list(folder)) {
      const site = join(folder, name)
      const isGone = !existsSync(join(site, 'state')) && !existsSync(join(site, 'files'))
      const isOld = Date.now() - (await stat(site)).mtimeMs > GONE_KEPT_MS
      const remove = () => rm(site, { recursive: true, force: true })
      // No task waits for the end of a plan that was left running.
      if (/^preview-[0-9a-z]{26}$/.test(name))
        endPlansIn(site)
          .then(remove)
          .catch((err: unknown) => logger.warn({ err, site }, 'cannot remove an old work directory'))
      else if (isGone && isOld && name !== SHARED_FOLDER) await remove()
    }
  }
}
