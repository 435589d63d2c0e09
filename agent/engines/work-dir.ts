import { existsSync } from 'node:fs'
import { mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import type { Delivery } from '../../actors/domain/delivery.ts'
import type { Task, TaskResult } from '../../runtime/network/links/runner-protocol.ts'
import { nodeDisk } from '../../runtime/lib/ports/node/node-disk.ts'
import { EngineRun, type Program, readIfExists } from './engine-process.ts'
import { type Engine, EngineFailure, type EnginePlan, type EngineContext } from './engine.ts'
import { openPart, sealPart } from '../../runtime/lib/sealing/engine-state.ts'
import { ModuleTree } from './module-tree.ts'

/** A sibling of the work directories that all deployments of a runner share. */
export const SHARED_FOLDER = 'shared'

/** A runner's persistent record of a deployment. */
export interface WorkDirRecord {
  /** The lease under which the local state file is authoritative. */
  readonly lease?: number
  /** The locally saved plan. */
  readonly planned?: { readonly task: string; readonly plan: EnginePlan }
  /** The most recently started apply, and its result once known. */
  readonly applied?: {
    readonly task: string
    readonly log?: readonly string[]
    readonly delivery?: Delivery | undefined
    readonly result?: StoredResult
  }
}

/** A result in JSON form, with outputs in base64. */
export type StoredResult =
  | Exclude<TaskResult, { is: 'done' }>
  | { readonly is: 'done'; readonly outputs: string }

/** A deployment's work directory on its runner. Everything in it may be secret, so only the agent's user has access. */
export class WorkDir {
  readonly folder: string
  readonly stateFile: string
  /** The apply, which may have been running since before this agent started. */
  readonly apply: EngineRun
  readonly tree: ModuleTree
  readonly #task: Task
  readonly #engine: Engine
  #runs = 0

  constructor(folder: string, task: Task, engine: Engine) {
    this.folder = folder
    this.stateFile = join(folder, engine.stateName?.(task.path) ?? 'state')
    this.apply = new EngineRun(join(folder, 'apply'))
    this.tree = new ModuleTree(folder, task, engine)
    this.#task = task
    this.#engine = engine
  }

  static nameOf({ path, born }: Task): string {
    return `${dirPrefixOf(path)}${digestOf(born).slice(0, 8)}`
  }

  /**
   * A restored central does not know deployments created after its backup. Deploying one again would duplicate its
   * resources, although its state is still on this runner.
   */
  async refuseForgottenState(): Promise<void> {
    if (this.#task.do !== 'plan' || existsSync(this.stateFile)) return
    const parentDir = dirname(this.folder)
    const others = (await nodeDisk.list(parentDir)).filter(name =>
      name.startsWith(dirPrefixOf(this.#task.path)),
    )
    const found = others
      .map(name => join(parentDir, name, basename(this.stateFile)))
      .find(file => existsSync(file))
    if (found === undefined) return
    const summary = `this runner has state from an earlier deployment at ${this.#task.path} that central does not know`
    const detail = `If those resources still exist, deploy again with --state ${found}. Otherwise remove that file`
    throw new EngineFailure([{ summary, detail }])
  }

  async record(): Promise<WorkDirRecord> {
    return JSON.parse(
      (await readIfExists(join(this.folder, 'site.json')))?.toString() ?? '{}',
    ) as WorkDirRecord
  }

  async saveRecord(record: WorkDirRecord): Promise<void> {
    await this.#write('site.json', Buffer.from(JSON.stringify(record)))
  }

  /**
   * Makes the state file authoritative. Uses the local file under the same lease. Otherwise, archives it and uses
   * central's copy.
   */
  async adoptState(): Promise<void> {
    const { lease } = await this.record()
    if (lease === this.#task.lease && (await this.repairState()) !== undefined) return
    const copy = this.stateFromCentral()
    if (existsSync(this.stateFile)) await rename(this.stateFile, `${this.stateFile}.lease-${lease ?? 0}`)
    await rm(`${this.stateFile}.whole`, { force: true })
    if (copy !== undefined) await this.#write(basename(this.stateFile), copy)
    await this.saveRecord({ lease: this.#task.lease })
  }

  /**
   * Returns the current state unless it is partially written. Stores a durable copy, because engines write in place.
   */
  async completeState(): Promise<Uint8Array | undefined> {
    const state = await readIfExists(this.stateFile)
    if (state === undefined || !this.#engine.isCompleteState(state)) return undefined
    const kept = await readIfExists(`${this.stateFile}.whole`)
    if (kept?.equals(state) !== true) await this.#write(`${basename(this.stateFile)}.whole`, state)
    return state
  }

  /** Replaces a torn state file with the last complete copy. Call it only while no engine runs. */
  async repairState(): Promise<Uint8Array | undefined> {
    const whole = await this.completeState()
    if (whole !== undefined || !existsSync(this.stateFile)) return whole
    const kept = await readIfExists(`${this.stateFile}.whole`)
    if (kept !== undefined) await this.#write(basename(this.stateFile), kept)
    return kept
  }

  sealed(state: Uint8Array): string {
    return sealPart(this.#task.stateKeys, 'state', state)
  }

  stateFromCentral(): Uint8Array | undefined {
    const { state, stateKeys } = this.#task
    if (state === null) return undefined
    const opened = openPart(stateKeys, 'state', state)
    if (opened !== undefined) return opened
    throw new EngineFailure([{ summary: 'central no longer has the key that encrypted the stored state' }])
  }

  /** Rewrites the module and values for a plan. */
  async layOut(): Promise<void> {
    const { scratch, cache, valuesFile, values } = this.engineContext(AbortSignal.abort())
    for (const folder of [scratch, join(this.folder, 'runs')])
      await rm(folder, { recursive: true, force: true })
    for (const folder of [scratch, cache]) await mkdir(folder, { recursive: true, mode: 0o700 })
    await writeFile(valuesFile, JSON.stringify(values))
    await this.tree.layOut()
  }

  engineContext(stop: AbortSignal): EngineContext {
    const { path, values, options = {}, flags = {} } = this.#task
    const scratch = join(this.folder, 'scratch')
    return {
      path,
      values,
      options,
      flags,
      isOfferUnused: this.#task.isOfferUnused === true,
      isDestroy: this.#task.isDestroy,
      target: this.#task.target,
      stop,
      module: this.tree.module,
      version: this.tree.version,
      offered: this.tree.offered,
      kept: this.tree.kept,
      shared: join(dirname(this.folder), SHARED_FOLDER),
      scratch,
      cache: join(this.folder, 'cache'),
      stateFile: this.stateFile,
      valuesFile: join(scratch, 'values.json'),
      run: program => this.#run(program, stop),
    }
  }

  /** After a destroy, retains only the record, until central is certain to have received the result. */
  async clear(): Promise<void> {
    for (const name of await nodeDisk.list(this.folder))
      if (name !== 'site.json') await rm(join(this.folder, name), { recursive: true, force: true })
  }

  /** Stops plans that a previous agent left running, because they hold the engine's lock. */
  async stopLeftoverPlans(): Promise<void> {
    await stopPlanProcesses(this.folder)
  }

  async #run(program: Program, stop: AbortSignal): ReturnType<EngineContext['run']> {
    stop.throwIfAborted()
    const run = new EngineRun(join(this.folder, 'runs', String(++this.#runs)))
    await run.start(program)
    const end = await run.ended(stop)
    const [stdout = '', stderr = ''] = await Promise.all(
      [run.stdout, run.stderr].map(async file => (await readIfExists(file))?.toString()),
    )
    await run.removeFiles()
    stop.throwIfAborted()
    return { code: end.is === 'exited' ? end.code : 137, stdout, stderr }
  }

  async #write(name: string, bytes: Uint8Array): Promise<void> {
    await nodeDisk.ensureDir(this.folder, 0o700)
    await nodeDisk.writeFileAtomic(join(this.folder, name), bytes, 0o600)
  }
}

export async function stopPlanProcesses(workDir: string): Promise<void> {
  const runs = join(workDir, 'runs')
  const names = existsSync(runs) ? await nodeDisk.list(runs) : []
  await Promise.all(names.map(name => new EngineRun(join(runs, name)).ended(AbortSignal.abort())))
}

/** Returns the common name prefix of the work directories for a deployment path. */
function dirPrefixOf(path: string): string {
  return `${basename(path).slice(0, 64)}-${digestOf(path).slice(0, 12)}-`
}
