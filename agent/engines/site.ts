import { existsSync } from 'node:fs'
import { chmod, cp, mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { basename, dirname, isAbsolute, join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { digestOf } from '../../actors/vocabulary/canonical/digest.ts'
import type { Delivery } from '../../actors/vocabulary/delivery.ts'
import { SCRIPT_PROGRAMS } from '../../actors/vocabulary/engine-plan.ts'
import { OFFER_CLIMBS_MAX, type Task, type TaskResult } from '../../runtime/links/runner-protocol.ts'
import { nodeDisk } from '../../runtime/ports/node/node-disk.ts'
import { SEALED_KEY } from '../../runtime/sealing/sealed-value.ts'
import { openValue, sealValue } from '../../runtime/sealing/value-key.ts'
import { EngineRun, type Program, readIfThere } from './engine-process.ts'
import { type Engine, EngineFailure, type EnginePlan, type Workplace } from './engine.ts'

/** The name under which a state is sealed. */
const STATE = 'state'
const TEXT_PROGRAM = /^\uFEFF?#!/

/** What a runner remembers of a deployment. */
export interface SiteRecord {
  /** The lease under which the state file here is the truth. */
  readonly lease?: number
  /** The plan that is saved here. */
  readonly planned?: { readonly task: string; readonly plan: EnginePlan }
  /** The apply that was begun last, and what came of it, once that is known. */
  readonly applied?: {
    readonly task: string
    readonly log?: readonly string[]
    readonly delivery?: Delivery | undefined
    readonly result?: StoredResult
  }
}

/** A result as JSON holds it: outputs in base64. */
export type StoredResult =
  | Exclude<TaskResult, { is: 'done' }>
  | { readonly is: 'done'; readonly outputs: string }

/** The folder of one deployment on its runner. All in it may be secret, and only the agent's user may enter. */
export class Site {
  readonly folder: string
  readonly stateFile: string
  /** The apply, which may be under way since before this agent started. */
  readonly apply: EngineRun
  readonly #task: Task
  readonly #engine: Engine
  #runs = 0

  constructor(folder: string, task: Task, engine: Engine) {
    this.folder = folder
    this.stateFile = join(folder, engine.stateName?.(task.path) ?? 'state')
    this.apply = new EngineRun(join(folder, 'apply'))
    this.#task = task
    this.#engine = engine
  }

  static nameOf({ path, born }: Task): string {
    return `${pathMark(path)}${digestOf(born).slice(0, 8)}`
  }

  /**
   * A central that was restored knows nothing of what was ordered after its backup. Ordered again, that would be made
   * a second time, while its state lies here.
   */
  async refuseForgottenState(): Promise<void> {
    if (this.#task.do !== 'plan' || existsSync(this.stateFile)) return
    const sites = dirname(this.folder)
    const others = (await nodeDisk.list(sites)).filter(name => name.startsWith(pathMark(this.#task.path)))
    const found = others
      .map(name => join(sites, name, basename(this.stateFile)))
      .find(file => existsSync(file))
    if (found === undefined) return
    const summary = `this runner has a state of an earlier ${this.#task.path}, which central does not know`
    const detail = `If that still exists, move ${found} to ${this.stateFile}; otherwise remove it`
    throw new EngineFailure([{ summary, detail }])
  }

  async record(): Promise<SiteRecord> {
    return JSON.parse((await readIfThere(join(this.folder, 'site.json')))?.toString() ?? '{}') as SiteRecord
  }

  async note(record: SiteRecord): Promise<void> {
    await this.#write('site.json', Buffer.from(JSON.stringify(record)))
  }

  /** Makes the state file the truth: ours under the same lease, otherwise central's copy. Ours is put aside then. */
  async takeState(): Promise<void> {
    const { lease } = await this.record()
    if (lease === this.#task.lease && (await this.mendState()) !== undefined) return
    const copy = this.centralsState()
    if (existsSync(this.stateFile)) await rename(this.stateFile, `${this.stateFile}.lease-${lease ?? 0}`)
    await rm(`${this.stateFile}.whole`, { force: true })
    if (copy !== undefined) await this.#write(basename(this.stateFile), copy)
    await this.note({ lease: this.#task.lease })
  }

  /** The state as it is now, unless it is being written. That one is kept durably: engines write in place. */
  async wholeState(): Promise<Uint8Array | undefined> {
    const state = await readIfThere(this.stateFile)
    if (state === undefined || !this.#engine.isWhole(state)) return undefined
    const kept = await readIfThere(`${this.stateFile}.whole`)
    if (kept?.equals(state) !== true) await this.#write(`${basename(this.stateFile)}.whole`, state)
    return state
  }

  /** While no engine runs: puts the last whole state in place of one that a crash has torn. */
  async mendState(): Promise<Uint8Array | undefined> {
    const whole = await this.wholeState()
    if (whole !== undefined || !existsSync(this.stateFile)) return whole
    const kept = await readIfThere(`${this.stateFile}.whole`)
    if (kept !== undefined) await this.#write(basename(this.stateFile), kept)
    return kept
  }

  sealed(state: Uint8Array): string {
    const key = this.#task.stateKeys.at(-1)
    if (key === undefined) throw new TypeError('a task has a key for its state')
    return sealValue(key, STATE, gzipSync(state))[SEALED_KEY]
  }

  centralsState(): Uint8Array | undefined {
    const { state, stateKeys } = this.#task
    if (state === null) return undefined
    const opened = stateKeys.map(key => openValue(key, STATE, { [SEALED_KEY]: state })).find(Boolean)
    if (opened instanceof Uint8Array) return gunzipSync(opened)
    throw new EngineFailure([
      { summary: 'the state that central keeps was sealed with a key that it has no more' },
    ])
  }

  /** Writes module and values anew, for a plan. */
  async layOut(): Promise<void> {
    const { module, files, values, engine } = this.#task
    const place = this.workplace(AbortSignal.abort())
    for (const name of ['files', 'scratch', 'runs'])
      await rm(join(this.folder, name), { recursive: true, force: true })
    for (const folder of [place.module, place.scratch, place.cache])
      await mkdir(folder, { recursive: true, mode: 0o700 })
    await writeFile(place.valuesFile, JSON.stringify(values))
    if (isAbsolute(module)) {
      if (!existsSync(module)) throw new EngineFailure([{ summary: `this runner has no folder ${module}` }])
      const filter = (source: string): boolean => !/^\.(git|terraform)$/.test(basename(source))
      await cp(module, place.module, { recursive: true, dereference: true, filter })
    }
    for (const [name, bytes] of Object.entries(files)) await writeOwn(join(this.#root(), name), bytes)
    const programs = engine === 'script' ? SCRIPT_PROGRAMS.map(name => join(place.module, name)) : []
    for (const file of programs.filter(one => existsSync(one))) await chmod(file, 0o700)
  }

  workplace(stop: AbortSignal): Workplace {
    const { path, module, values, options = {}, flags = {} } = this.#task
    const scratch = join(this.folder, 'scratch')
    return {
      path,
      values,
      options,
      flags,
      target: this.#task.target,
      stop,
      module: isAbsolute(module) ? this.#root() : join(this.#root(), module),
      scratch,
      cache: join(this.folder, 'cache'),
      stateFile: this.stateFile,
      valuesFile: join(scratch, 'values.json'),
      run: program => this.#run(program, stop),
    }
  }

  /** After a destroy only the record stays, until central is sure to have heard. */
  async clear(): Promise<void> {
    for (const name of await nodeDisk.list(this.folder))
      if (name !== 'site.json') await rm(join(this.folder, name), { recursive: true, force: true })
  }

  /** Ends the programs that an agent before this one left planning: they hold the engine's lock. */
  async endLeftPlans(): Promise<void> {
    await endPlansIn(this.folder)
  }

  async #run(program: Program, stop: AbortSignal): ReturnType<Workplace['run']> {
    stop.throwIfAborted()
    const run = new EngineRun(join(this.folder, 'runs', String(++this.#runs)))
    await run.start(program)
    const end = await run.ended(stop)
    const [stdout = '', stderr = ''] = await Promise.all(
      [run.stdout, run.stderr].map(async file => (await readIfThere(file))?.toString()),
    )
    await run.forget()
    stop.throwIfAborted()
    return { code: end.is === 'exited' ? end.code : 137, stdout, stderr }
  }

  /** Where the manifest's own folder is: so deep that every `..` of a file stays within the site. */
  #root(): string {
    return join(this.folder, 'files', '_/'.repeat(OFFER_CLIMBS_MAX))
  }

  async #write(name: string, bytes: Uint8Array): Promise<void> {
    await nodeDisk.ensureDir(this.folder, 0o700)
    await nodeDisk.writeFileAtomic(join(this.folder, name), bytes, 0o600)
  }
}

export async function endPlansIn(site: string): Promise<void> {
  const runs = join(site, 'runs')
  const names = existsSync(runs) ? await nodeDisk.list(runs) : []
  await Promise.all(names.map(name => new EngineRun(join(runs, name)).ended(AbortSignal.abort())))
}

/** A script that was saved on Windows would not start, for its mark and the ends of its lines. */
async function writeOwn(file: string, bytes: Uint8Array): Promise<void> {
  await mkdir(dirname(file), { recursive: true })
  const text = Buffer.from(bytes).toString()
  if (TEXT_PROGRAM.test(text))
    return writeFile(file, text.replace(/^\uFEFF/, '').replaceAll('\r\n', '\n'), { mode: 0o700 })
  return writeFile(file, bytes, { mode: text.startsWith('\u007FELF') ? 0o700 : 0o600 })
}

/** How the folders of all deployments at a path begin. */
function pathMark(path: string): string {
  return `${basename(path).slice(0, 64)}-${digestOf(path).slice(0, 12)}-`
}
