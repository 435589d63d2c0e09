import { readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import type { ExecutionContext } from 'ava'
import { decodeCanonical } from '../../actors/domain/canonical/decode-cbor.ts'
import { diagnosticText, type EngineOptions } from '../../actors/domain/engine-plan.ts'
import type { Task } from '../../runtime/network/links/runner-protocol.ts'
import type { SealedValue } from '../../runtime/lib/sealing/sealed-value.ts'
import { openValue, valueKeyOf } from '../../runtime/lib/sealing/value-key.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import type { Engine } from './engine.ts'
import { moduleOf, type ModuleOrName, PASSWORD, worldOf } from './modules.test.kit.ts'
import { WorkDir } from './work-dir.ts'
import { type Report, TaskExecution } from './task-execution.ts'

type Declare = (title: string, body: (t: ExecutionContext) => Promise<void>) => void

/** The environment that a module acts on, and the engine options that point to it. */
type World = ReturnType<typeof worldOf> & { options?(): EngineOptions }

const KEY = valueKeyOf(new Uint8Array(32), '/db')

/**
 * Declares the tests that every engine must pass, using the database of `modules.test.kit.ts`. `onCluster` creates a
 * cluster environment instead.
 */
export function engineConformance(
  test: Declare,
  module: ModuleOrName,
  engine: Engine,
  onCluster?: (t: ExecutionContext, log: () => string) => Promise<World>,
): void {
  const name = moduleOf(module).engine
  const start = async (t: ExecutionContext) => {
    const log = (): string => runner.reports.flatMap(report => report.log).join('\n')
    const runner: ReturnType<typeof runnerOf> = runnerOf(t, module, engine, {}, await onCluster?.(t, log))
    return runner
  }

  test(`${name}: creates, finds no changes, updates, replaces and destroys as planned`, async t => {
    const { world, plan, apply, reports } = await start(t)
    t.like(await plan(), { result: { is: 'planned', counts: { add: 1, replace: 0 } } })
    t.deepEqual(world.effects(), [], 'a plan changes nothing')
    const { result, log } = await apply()
    const outputs = decodeCanonical(result?.is === 'done' ? result.outputs : new Uint8Array()) as Record<
      string,
      unknown
    >
    t.is(outputs['host'], 'small.db.example')
    t.is(openValue(KEY, 'password', outputs['password'] as SealedValue), PASSWORD)
    t.regex(log.join('\n'), /password is \(sensitive\)/)
    t.deepEqual((await apply()).result, result, 'a repeated task returns its result without running again')
    t.like(await plan(), { result: { is: 'planned', changes: [] } })
    t.deepEqual((await apply()).result, result, 'an empty plan gives the outputs')
    t.like(await plan({ note: 'x' }), { result: { counts: { change: 1, replace: 0 } } })
    const replacing = (await plan({ size: 'large' })).result
    t.regex(JSON.stringify(replacing), /"action":"replace","why":"[\w.]+ cannot be changed in place"/)
    t.like(await plan({}, { isDestroy: true }), { result: { counts: { destroy: 1 } } })
    t.like(await apply(), { result: { is: 'done' } })
    t.deepEqual(world.effects(), ['made', 'destroyed'])
    t.false(JSON.stringify(reports).includes(PASSWORD))
  })

  test(`${name}: another runner continues from the mirrored state`, async t => {
    const { world, plan, apply, move } = await start(t)
    await plan()
    const { state = null, result } = await apply()
    t.is(result?.is, 'done', JSON.stringify(result))
    move()
    t.like(await plan({}, { state, lease: 2 }), { result: { changes: [] } })
    t.deepEqual(world.effects(), ['made'])
  })

  test(`${name}: the data directory can be moved between plan and apply`, async t => {
    const { world, plan, apply, moveData } = await start(t)
    await plan()
    moveData()
    t.like(await apply(), { result: { is: 'done' } })
    t.like(await plan(), { result: { changes: [] } })
    t.deepEqual(world.effects(), ['made'])
  })

  test(`${name}: a failure includes the provider's error message`, async t => {
    const { world, plan, apply, reports } = await start(t)
    world.set('fail')
    await plan()
    t.regex(failureOf(await apply()), /no room in eu-1/)
    t.false(JSON.stringify(reports).includes(PASSWORD))
  })

  test(`${name}: a runner that has lost the plan does not apply a different one`, async t => {
    const { world, plan, apply, move } = await start(t)
    await plan()
    move()
    t.like(await apply(), { result: { is: 'cut-off', unknown: [{ address: '/db' }] } })
    t.deepEqual(world.effects(), [])
  })

  // A cluster can be queried for its state, so a kill leaves nothing unknown.
  if (onCluster !== undefined) return

  test(`${name}: a kill during an apply also stops child processes and lists unknown resources`, async t => {
    const { world, plan, apply } = await start(t)
    world.set('hold')
    await plan()
    const applying = apply()
    const pids = await world.inEffect()
    process.kill(pids.engine, 'SIGKILL')
    const { result } = await applying
    t.regex(
      JSON.stringify(result),
      /^\{"is":"cut-off","unknown":\[\{"address":"[^"]*\bdb","action":"add"\}\]\}$/,
    )
    await pollUntil('its child has ended', () => !runs(pids.child))
    t.deepEqual((await apply()).result, result)
    t.deepEqual(world.effects(), ['made'])
  })
}

/** Creates a runner without a central. `changed` overrides files of the module. */
export function runnerOf(
  t: ExecutionContext,
  module: ModuleOrName,
  engine: Engine,
  changed: Readonly<Record<string, string>> = {},
  world: World = worldOf(t),
) {
  const { engine: name, files: texts } = moduleOf(module)
  const files = Object.fromEntries(
    Object.entries({ ...texts, ...changed }).map(([path, text]) => [path, Buffer.from(text)]),
  )
  const fixed = { path: '/db', born: 'first', engine: name, module: 'db', files, prefix: '', outputKey: KEY }
  const first: Task = {
    ...fixed,
    id: '',
    do: 'plan',
    lease: 1,
    planTask: null,
    isDestroy: false,
    values: {},
    state: null,
    stateKeys: [KEY],
  }
  const reports: Report[] = []
  let folder = tempDir(t)
  let planned = first
  const run = async (task: Task): Promise<Report> => {
    const workDir = new WorkDir(join(folder, WorkDir.nameOf(task)), task, engine)
    await new TaskExecution({
      task,
      engine,
      workDir,
      stop: new AbortController().signal,
      report: one => reports.push(one),
    }).run()
    return reports.at(-1) ?? { log: [] }
  }
  const runSaved = (what: Task['do'], id: string, saved = planned) =>
    run({ ...saved, id, do: what, planTask: saved.id, files: {} })
  return {
    world,
    files,
    reports,
    /** The deployment's work directory on this runner. */
    site: (): string => join(folder, WorkDir.nameOf(first)),
    move: () => void (folder = tempDir(t)),
    moveData(): void {
      const moved = join(tempDir(t), 'moved')
      renameSync(folder, moved)
      folder = moved
    },
    plan(values: Task['values'] = {}, more: Partial<Task> = {}): Promise<Report> {
      planned = {
        ...first,
        id: `plan ${reports.length}`,
        values: { world: world.folder, ...values },
        ...(world.options && { options: world.options() }),
        ...more,
      }
      return run(planned)
    },
    apply: () => runSaved('apply', `apply ${planned.id}`),
    watch: () => runSaved('watch', `watch ${reports.length}`),
    /** Returns a function that starts the watch of the current plan, even after a plan for another path. */
    watchOf:
      (saved = planned) =>
      () =>
        runSaved('watch', `watch ${saved.id}`, saved),
    /** Applies the same plan in a new task, as after a merge. */
    applyAgain: () => runSaved('apply', `apply ${reports.length}`),
  }
}

/** Returns the diagnostics of a failed task, one per line. */
export function failureOf({ result }: Report): string {
  return result?.is === 'failed' ? result.diagnostics.map(diagnosticText).join('\n') : `it is ${result?.is}`
}

function runs(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return process.platform !== 'linux' || !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'))
  } catch {
    return false
  }
}
