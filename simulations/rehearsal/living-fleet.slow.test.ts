import test, { type ExecutionContext } from 'ava'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import type { ProcessReport } from '../../actors/domain/report.ts'
import { NODE, ROOT, SYSTEM, TestCore } from '../../runtime/core/leader/core.test.kit.ts'
import { parseManifests } from '../../runtime/core/manifest/parse-manifests.ts'
import { processNotes } from '../../runtime/core/rehearsals/injected-faults.ts'
import { KINDS } from '../../runtime/kinds.ts'
import { rehearsalSetup } from '../../runtime/server/central/reads/rehearsal-setup.ts'
import { writesOf } from '../../runtime/server/central/writes/writes.test.kit.ts'
import { manifests } from '../kit/central.test.kit.ts'
import { buildBaseCluster } from './base-cluster.ts'
import { rehearse } from './rehearse.ts'

const APP = { process: 'app', instance: '1', revision: 1, state: 'running', sinceMs: 0 } as const
const setOf = (name: string, value: number): string => `ConfigSet /${name} { entries: { ${name}: ${value} } }`

/** Starts five nodes in two regions. By default, each runs two instances of `app`. */
async function start(t: ExecutionContext, programs: Record<string, readonly ProcessReport[]> = {}) {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  const overrides = '[{ where: { region: eu }, set: /eu }, { where: { region: us }, set: /us }]'
  await core.apply(
    manifests(
      ...['base', 'eu', 'us'].map(name => setOf(name, 0)),
      'Policy careful { uses: guarded, with: { waves: [1, 100%], bake: 30s } }',
      `Group web { sets: [/base], policy: careful, processes: [app], overrides: ${overrides} }`,
    ),
  )
  await core.quiet()
  for (const name of ['eu1', 'us1', 'us2', 'us3', 'us4']) {
    const key = digestOfBytes(Buffer.from(name))
    const token = { id: name, group: 'web', uses: 1, expiresAtMs: Number.MAX_SAFE_INTEGER, secretDigest: key }
    await core.submit(ROOT, 'create-token', {
      ...token,
      binds: { labels: { region: name.slice(0, 2) } },
      idempotency: null,
    })
    await core.submit(NODE, 'redeem', { token: name, secretDigest: key, key, name })
    await core.submit(NODE, 'hello', { key, labels: {}, platform: {}, version: '1' })
    core.programs.set(name, programs[name] ?? [APP, { ...APP, instance: '2' }])
    await core.applied('web', 1, name)
  }
  return core
}

async function preview(core: TestCore, ...sets: string[]) {
  const text = manifests(...sets.map(name => setOf(name, 1)))
  const documents = parseManifests([{ file: 'change.yaml', text }], KINDS)
  const { diff } = await writesOf(core).preview([{ file: 'change.yaml', text }], ROOT)
  const setup = rehearsalSetup(core.leader.view, documents, diff)
  const spec = { ...setup, faults: 'none', rejectShare: 0, slowP99Ms: 500, horizonMs: 3_600_000 } as const
  const outcome = await rehearse(await buildBaseCluster(spec.topology), spec, 1)
  return { ...outcome, notes: processNotes(spec), warnings: diff.warnings ?? [] }
}

const BROKEN = {
  missing: { ...APP, state: 'gone' },
  failing: { ...APP, state: 'refused', revision: null },
  unhealthy: { ...APP, unhealthy: true },
} as const

for (const [fault, process] of Object.entries(BROKEN))
  test(`a rehearsal excuses one node whose process is ${fault}, but not two of four`, async t => {
    const one = await preview(await start(t, { us1: [process] }), 'base')
    t.like(one, { end: 'committed', because: null })
    t.deepEqual(one.notes, [`a process is ${fault} on us1 and stays ${fault} in every run`])
    const core = await start(t, { us1: [process], us2: [process] })
    await core.liveness('offline', 'eu1')
    const two = await preview(core, 'base')
    t.is(two.end, 'rolled-back')
    t.regex(two.because ?? '', new RegExp(`already ${fault} on us1, us2$|^us[12]: .*${fault} before`))
  })

test('a rehearsal does not wait for a finished script that spec.processes omits', async t => {
  const both = [APP, { ...BROKEN.missing, process: 'cron', unlisted: true as const }]
  t.like(await preview(await start(t, { us1: both, us2: both }), 'base'), { end: 'committed', because: null })
})

test('a rehearsal pauses if the nodes of the changed override are offline or absent', async t => {
  const core = await start(t)
  const paused = { end: 'paused', because: 'every node that the change affects is offline: eu1' }
  t.is((await preview(core, 'eu')).end, 'committed')
  await core.liveness('offline', 'eu1')
  t.like(await preview(core, 'eu'), paused)
  await core.submit(SYSTEM, 'absence', { absent: [{ group: 'web', node: 'eu1' }] })
  t.like(await preview(core, 'eu'), paused)
})

test('a change warns and commits if only some of its overrides lack an online node', async t => {
  const core = await start(t)
  t.deepEqual((await preview(core, 'eu', 'us')).warnings, [])
  await core.liveness('offline', 'eu1')
  for (const set of ['base', 'eu', 'us']) t.deepEqual((await preview(core, set)).warnings, [])
  const { end, warnings } = await preview(core, 'eu', 'us')
  t.is(end, 'committed')
  t.regex(warnings.join('\n'), /^no online node of group web .* override \/eu, so it can commit untested.*$/)
})
