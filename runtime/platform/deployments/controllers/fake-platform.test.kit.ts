import { jobAddress, deploymentStateAddress } from '../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'
import { countChanges, type EngineName, type ResourceChange } from '../../../../actors/domain/engine-plan.ts'
import type { TeardownContext } from '../../../../simulations/kit/teardown-context.test.kit.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { ROOT, TestCore } from '../../../core/leader/core.test.kit.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { contextAt, stateValueOf } from '../../../core/kernel/actor-record.ts'
import type { LongMessages } from '../../../network/links/long-messages.ts'
import {
  decodeToRunner,
  encodeRunnerMessage,
  type Progress,
  type RunnerFeature,
  type Task,
  type TaskResult,
} from '../../../network/links/runner-protocol.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { sealValue } from '../../../lib/sealing/value-key.ts'
import { conditionOf } from '../reads/deployment-reads.ts'
import { createPlatformReads } from '../reads/platform-reads.ts'
import { prepareDestroy, prepareRepair } from '../writes/deployment-writes.ts'
import { Dispatcher } from './dispatcher.ts'
import { recordDriftCheck } from './record-drift-check.ts'
import type { OrderOptions } from '../../../core/contract/writes.ts'
import { sealPart } from '../../../lib/sealing/engine-state.ts'
import { preparePush } from '../writes/state-writes.ts'

export function manifest(kind: string, metadata: object, spec: object): string {
  return `${JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec })}\n---\n`
}

/** A group with one empty ConfigSet. */
export function runnerGroup(name: string, path: string): string {
  return (
    manifest('ConfigSet', { path }, { entries: {} }) +
    manifest('Group', { name }, { sets: [path], policy: 'eventual' })
  )
}

export function deploymentAt(path: string, inputs: object = {}, more: object = {}): string {
  return manifest('Deployment', { path }, { uses: 'thing', with: inputs, ...more })
}

export function output(reference: string): { readonly $output: string } {
  return { $output: reference }
}

/**
 * Starts a real leader and dispatcher with a fake runner. The one offer returns its inputs as outputs, with `password`
 * sealed. Changing `size` replaces the resource, and `note` changes none. `fail: plan` or `fail: apply` fails that
 * step.
 */
export async function startFakePlatform(
  t: TeardownContext,
  given?: TestCore,
  engines: readonly EngineName[] = ['script'],
) {
  const core = given ?? (await TestCore.start())
  const { leader, clock } = core
  const world = new Map<string, Task['values']>()
  const applied: string[] = []
  const tasks: Task[] = []
  const stops: string[] = []
  const stalled = new Map<string, Promise<void>>()
  const runner: {
    features?: readonly RunnerFeature[]
    amend?: (task: Task, result: TaskResult) => Partial<Progress> | undefined
  } = {}
  let dispatcher: Dispatcher
  const link = {
    send(_: string, make: () => Uint8Array) {
      const message = decodeToRunner(make())
      if (message.t !== 'task') return void stops.push(message.task)
      const { task } = message
      if (task.do === 'apply') applied.push(`${task.isDestroy ? 'destroy' : 'apply'} ${task.path}`)
      const result = runTask(world, task)
      const progress = {
        t: 'progress',
        task: task.id,
        path: task.path,
        log: [],
        ...(task.do !== 'watch' && { result }),
        ...deliveryOf(task),
        ...runner.amend?.(task, result),
      } as const
      tasks.push(task)
      void Promise.resolve(stalled.get(task.path)).then(() =>
        dispatcher.onMessage('r1', link, encodeRunnerMessage(progress)),
      )
    },
  } as unknown as LongMessages
  const lead = (): void => {
    dispatcher = new Dispatcher({
      leader,
      clock,
      random: new SeededRandom(`d${leader.position.seq}`),
      logger: silentLogger,
    })
    dispatcher.onMessage(
      'r1',
      link,
      encodeRunnerMessage({ t: 'engines', engines, features: runner.features ?? [] }),
    )
  }
  const settle = async (): Promise<void> => {
    for (let still = 0, seq = -1; still < 3; seq = leader.position.seq) {
      await core.quiet()
      still = seq === leader.position.seq ? still + 1 : 0
      if (still === 1) clock.advanceBy(1_000)
    }
  }
  const settled = async <Result>(doing: Promise<Result>): Promise<Result> => {
    await doing.catch(() => undefined)
    await settle()
    return doing
  }
  const job = (prepare: typeof prepareRepair, path: string, by: Caller) => {
    const request = core.request('deployment', {}, by)
    return settled(leader.submit(preparation => prepare(preparation, request, path)))
  }
  const form = { properties: { count: { type: 'integer' } }, additionalProperties: true }
  if (groupNamed(leader.view, 'runners') === undefined) {
    await core.apply(runnerGroup('runners', '/runners'), {}, ROOT)
    await core.joinAs(ROOT, 'runners', 'r1')
  }
  await core.apply(
    manifest('Offer', { name: 'thing' }, { form, engines: [{ script: '/thing', runners: 'runners' }] }),
    {},
    ROOT,
  )
  lead()
  t.teardown(async () => {
    dispatcher.stop()
    if (given === undefined) await core.stop()
  })
  return {
    core,
    world,
    applied,
    tasks,
    stops,
    /** `amend` replaces parts of each report. */
    runner,
    dispatcher: () => dispatcher,
    unlink: () => dispatcher.onDisconnect('r1', link),
    settle,
    /** A watch has no result until a test reports one. */
    endWatch(path: string, result: TaskResult): Promise<void> {
      const task = tasks.findLast(one => one.path === path)?.id ?? ''
      dispatcher.onMessage('r1', link, encodeRunnerMessage({ t: 'progress', task, path, log: [], result }))
      return settle()
    },
    /** Holds the runner's reports for a path until the returned function is called. */
    stall(path: string): () => Promise<void> {
      const ends: (() => void)[] = []
      stalled.set(path, new Promise(end => void ends.push(end)))
      return () => settled(Promise.resolve(ends[0]?.()))
    },
    reads: createPlatformReads(leader),
    stack: (path: string) => contextAt(leader.view, deploymentStateAddress(path)),
    condition(path: string) {
      const record = leader.view.get(deploymentStateAddress(path))
      return record && conditionOf(leader.view, record)
    },
    jobState: (id: string) => stateValueOf(leader.view.get(jobAddress(id)) as never),
    apply: (text: string, by = ROOT) => settled(core.apply(text, {}, by)),
    order: (text: string, order: OrderOptions, by = ROOT) => settled(core.apply(text, { order }, by)),
    push: (path: string, state: string, by = ROOT) =>
      job((...args) => preparePush(...args, Buffer.from(state)), path, by),
    remove: (path: string, by = ROOT) => job(prepareDestroy, path, by),
    forget: (path: string, by = ROOT) => job((...args) => prepareDestroy(...args, undefined, true), path, by),
    retry: (path: string, by = ROOT) => job(prepareRepair, path, by),
    control: (action: 'promote' | 'abort', path: string, by = ROOT) =>
      settled(core.submit(by, 'steer-stack', { path, action })),
    /** Simulates a failover. The new dispatcher has only the journal state. */
    failOver(): void {
      dispatcher.stop()
      lead()
    },
    async member(name: string, ...teams: readonly string[]): Promise<Caller> {
      const key = {
        name,
        serial: name,
        digest: name,
        teams,
        readOnly: false,
        expiresAtMs: null,
        idempotency: null,
      }
      await core.submit(ROOT, 'create-key', key)
      return { principal: `key/${name}`, scopes: ['admin'] }
    },
  }
}

/** Runs drift that appears and clears, and a failed drift check, for the golden journal. */
export async function runDriftCheckScenario(core: TestCore): Promise<void> {
  const ends: (() => unknown)[] = []
  const { apply, stack, retry } = await startFakePlatform({ teardown: end => void ends.push(end) }, core)
  await apply(deploymentAt('/few/looked'))
  const planOf = (changes: readonly ResourceChange[]) =>
    ({ is: 'planned', counts: countChanges(changes), changes, text: '' }) as const
  const drift = planOf([{ address: 'thing', action: 'change' }])
  for (const result of [planOf([]), 'no room', 'no keys', drift, drift, planOf([]), drift, 'no room']) {
    const before = stack('/few/looked')
    if (before !== undefined) await recordDriftCheck(core.leader, before, result)
  }
  await retry('/few/looked')
  for (const end of ends) await end()
}

/** Runs a state adoption, urgent outputs, a push, retained files and a removed output, for the golden journal. */
export async function runAdoptionScenario(core: TestCore): Promise<void> {
  const ends: (() => unknown)[] = []
  const { apply, order, push, control, runner } = await startFakePlatform(
    { teardown: end => void ends.push(end) },
    core,
  )
  const [path, more] = ['/few/adopted', { for: ['runners'] }]
  await order(deploymentAt(path, { host: 'a' }, more), { state: Buffer.from('old') })
  await control('promote', path)
  await order(deploymentAt(path, { host: 'b' }, more), { urgent: true }, { ...ROOT, message: 'failover' })
  await push(path, 'new')
  runner.amend = task =>
    task.do === 'apply'
      ? { kept: sealPart(task.stateKeys, 'kept', Buffer.from('x')), isStateTooLarge: true }
      : {}
  await apply(deploymentAt(path, {}, more))
  await control('promote', path)
  runner.amend = () => ({ result: { is: 'failed', diagnostics: [{ summary: 'not a state' }] } })
  await push(path, 'broken')
  for (const end of ends) await end()
}

/** Runs references, a quota, a propagated output and a sync, for the golden journal. */
export async function runReferenceScenario(core: TestCore): Promise<void> {
  const ends: (() => unknown)[] = []
  const { apply, control, remove } = await startFakePlatform({ teardown: end => void ends.push(end) }, core)
  await apply(manifest('Namespace', { path: '/few' }, { approvals: 0, quota: { thing: 2 } }))
  await apply(deploymentAt('/few/db', { size: output('/few/net#id') }) + deploymentAt('/few/net', { id: 1 }))
  await apply(deploymentAt('/few/third')).catch(() => undefined)
  for (const id of [2, 3]) await apply(deploymentAt('/few/net', { id }))
  await control('promote', '/few/db')
  await control('abort', '/few/db')
  for (const path of ['/few/db', '/few/net']) await remove(path)
  for (const path of ['/few/db', '/few/net']) await control('promote', path)
  const source = { principal: 'source/main', scopes: ['admin'] } as const
  await apply(
    manifest('Rule', { path: '/rules/all' }, { expression: 'true', message: 'Never said.' }),
    source,
  )
  const spec = { documents: { 'rule/rules/all': { file: 'rules.yaml' } }, problems: [] }
  const synced = {
    kind: 'sync',
    name: 'main',
    base: 0,
    declare: { digest: digestOf(spec), labels: {}, spec },
  }
  await core.submit({ ...source, scopes: ['system'] }, 'sync', synced)
  for (const end of ends) await end()
}

function runTask(world: Map<string, Task['values']>, task: Task): TaskResult {
  const { path, values, isDestroy } = task
  if (values['fail'] === task.do && !isDestroy) return { is: 'failed', diagnostics: [{ summary: 'no room' }] }
  if (values['fail'] === 'conflict' && task.do === 'apply')
    return { is: 'failed', diagnostics: [{ summary: 'changed in Git', isConflict: true }] }
  if (task.do !== 'apply') {
    const changes = changesOf(world.get(path), task)
    return { is: 'planned', counts: countChanges(changes), changes, text: '' }
  }
  if (isDestroy) world.delete(path)
  else world.set(path, values)
  const sealed = ([name, value]: [string, CborValue]) =>
    [name, name === 'password' ? sealValue(task.outputKey, name, value) : value] as const
  return {
    is: 'done',
    outputs: encodeCanonical(isDestroy ? {} : Object.fromEntries(Object.entries(values).map(sealed))),
  }
}

/** Each job of a delivery creates a commit. */
function deliveryOf({ do: what, target, options, values }: Task): Pick<Progress, 'delivery'> {
  if (what !== 'apply' || target === undefined || options?.deliver === undefined || 'fail' in values)
    return {}
  const { url, branch, job } = target
  const { git: source, path: folder, argocd } = options.deliver
  const commit = digestOf(job).slice(-40)
  const seen = { application: 'argocd/web', sync: 'Synced', health: 'Healthy', revision: commit, seenAtMs: 0 }
  return { delivery: { source, url, branch, folder, commit, ...(argocd === true && { argocd: seen }) } }
}

function changesOf(
  before: Task['values'] | undefined,
  { values, isDestroy }: Task,
): readonly ResourceChange[] {
  if (isDestroy || before === undefined) return [{ address: 'thing', action: isDestroy ? 'destroy' : 'add' }]
  if (JSON.stringify({ ...before, note: 0 }) === JSON.stringify({ ...values, note: 0 })) return []
  return [{ address: 'thing', action: before['size'] === values['size'] ? 'change' : 'replace' }]
}
