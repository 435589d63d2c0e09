import { writesOf } from '../../server/central/writes/writes.test.kit.ts'
import { manifests } from '../../../simulations/kit/central.test.kit.ts'
import { ROOT, SYSTEM, type TestCore } from './core.test.kit.ts'

function environments(pool: number): string {
  const overrides = 'merge: deep, overrides: [{ where: { region: eu }, set: /env/eu }]'
  return manifests(
    `ConfigSet /env/base { entries: { db: { pool: ${pool} } } }`,
    'ConfigSet /env/eu { entries: { db: { host: eu } } }',
    'Group env-staging { sets: [/env/base], policy: eventual }',
    `Group env-prod { sets: [/env/base], policy: eventual, ${overrides}, after: { groups: [env-staging], soak: 1m } }`,
  )
}

/** Records ordered rollouts that soak, are skipped and are stopped, in a group with overrides, and a promotion. */
export async function recordEnvironments(core: TestCore): Promise<void> {
  const writes = writesOf(core)
  const newest = (): number => core.group('env-staging').lastRevision
  const passStaging = async (pool: number): Promise<void> => {
    await core.apply(environments(pool), { onFailure: 'rollback-all' }, ROOT)
    await core.applied('env-staging', newest(), 'e1')
  }
  await core.apply(environments(1), {}, ROOT)
  await core.joinAs(ROOT, 'env-staging', 'e1')
  await passStaging(2)
  for (let slice = 0; slice < 21; slice++) {
    core.clock.advanceBy(3_000)
    await core.quiet()
  }
  await passStaging(3)
  await writes.skipWait('env-prod', ROOT, false)
  await writes.promote({ from: '/env/base', to: '/env/eu', keys: ['db'] }, ROOT)
  await passStaging(4)
  await writes.rollback('env-staging', undefined, ROOT)
  await core.applied('env-staging', newest(), 'e1')
  await core.quiet()
}

/** Records a correction, an urgent change that interrupts a paused rollout, and an undo during a freeze. */
export async function recordStops(core: TestCore): Promise<void> {
  const writes = writesOf(core)
  const caller = { ...ROOT, message: 'why' }
  const set = async (set: Readonly<Record<string, number>>, urgent = false): Promise<string> => {
    const { id } = await writes.changeEntries({ path: '/stop', set, remove: [], urgent }, caller)
    await core.quiet()
    return id
  }
  const apply = async (): Promise<void> => {
    await core.applied('stop-staging', core.group('stop-staging').lastRevision, 's1')
    await core.quiet()
  }
  const groups = [
    'Group stop-staging { sets: [/stop], policy: eventual }',
    'Group stop-prod { sets: [/stop], policy: eventual, after: { groups: [stop-staging], soak: 1h } }',
  ]
  await core.apply(manifests('ConfigSet /stop { entries: { a: 1 } }', ...groups), {}, ROOT)
  await core.joinAs(ROOT, 'stop-staging', 's1')
  await set({ a: 2, b: 1 })
  await apply()
  await set({ a: 3 })
  await writes.rollout('stop-staging', 'pause', ROOT)
  const urgent = await set({ c: 1 }, true)
  await apply()
  await writes.rollout('stop-staging', 'resume', ROOT)
  await apply()
  await writes.freeze(ROOT)
  await writes.undoJob(urgent, ROOT)
  await apply()
  await writes.thaw(ROOT)
  await writes.skipWait('stop-prod', ROOT, false)
  await core.quiet()
}

export async function recordLinkFaults(core: TestCore): Promise<void> {
  for (const fault of ['lost', null])
    await core.submit(SYSTEM, 'link-faults', { changes: [{ node: 'n1', fault }] })
}

/** Records a kept edit, and batches in both groups. One job leaves its batch. It needs the groups of `recordStops`. */
export async function recordBatches(core: TestCore): Promise<void> {
  const writes = writesOf(core)
  const apply = async (group: string, node: string): Promise<void> => {
    await core.quiet()
    await core.applied(group, core.group(group).lastRevision, node)
    await core.quiet()
  }
  const merge = (entries: string, keepEdits: boolean) =>
    writes.apply(
      [{ file: 'stop.yaml', text: manifests(`ConfigSet /stop { entries: { a: 3, b: 1, ${entries} } }`) }],
      { keepEdits },
      ROOT,
    )
  // Job IDs have the time and a seeded part, which would otherwise repeat.
  core.clock.advanceBy(1)
  await core.joinAs(ROOT, 'stop-prod', 'p1')
  await merge('d: 1', false)
  await writes.changeEntries({ path: '/stop', set: { e: 1 }, remove: [] }, ROOT)
  const { id } = await merge('d: 1, f: 1', true)
  for (let rollout = 0; rollout < 2; rollout++) await apply('stop-staging', 's1')
  await writes.freeze(ROOT)
  for (let job = 0; job < 3; job++) await writes.skipWait('stop-prod', ROOT, false)
  await writes.thaw(ROOT)
  await core.quiet()
  await writes.cancelJob(id, 'stop-after-current', ROOT)
  await apply('stop-prod', 'p1')
  if (core.group('stop-prod').committed?.carries?.length !== 1) throw new Error('the batch did not commit')
}

/** Records an urgent apply that adds a new layer, a merge that keeps it, and a node that reports its traffic. */
export async function recordKeptLayers(core: TestCore): Promise<void> {
  const group = (sets: string): string => `Group kept { sets: [${sets}], policy: eventual }`
  const files = manifests('ConfigSet /kept { entries: { a: 1 } }', group('/kept'))
  const urgent = manifests('ConfigSet /kept/off { entries: { a: 0 } }', group('/kept, /kept/off'))
  const writes = writesOf(core)
  for (const [text, options] of [
    [files, {}],
    [urgent, { urgent: true }],
    [files, { keepEdits: true }],
  ] as const) {
    core.clock.advanceBy(1)
    await writes.apply([{ file: 'kept.yaml', text }], options, { ...ROOT, message: 'incident' })
    await core.quiet()
  }
  await core.joinAs(ROOT, 'kept', 'k1')
  const traffic = { perHour: 600, routes: 1, peak: 10, peakAtMs: core.clock.wallMs(), busiestHour: 600 }
  core.programs.set('k1', [
    { process: 'web', instance: '1', revision: 2, state: 'running', sinceMs: 0, traffic },
  ])
  await core.applied('kept', 2, 'k1')
  const { layerEdits, busyTimes } = core.group('kept')
  if (layerEdits === undefined || busyTimes === undefined) throw new Error('the group did not store both')
}
