import test from 'ava'
import { renderPlan } from '../../../cli/output/plan-text.ts'
import { TestCore } from '../../../core/leader/core.test.kit.ts'
import { prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { parseManifests } from '../../../core/manifest/parse-manifests.ts'
import { previewOf, withBlobs } from './preview.ts'
import { KINDS } from '../../../kinds.ts'

const MACHINE = { initial: 'z', states: { z: { after: { '1m': 'a' } }, a: { type: 'final' } } }

function manifests({ group = {}, bake = '1m', machine = MACHINE as object, labels = {} } = {}): string {
  const documents = [
    { kind: 'ConfigSet', metadata: { path: '/web' }, spec: { entries: { limit: 1 } } },
    { kind: 'Policy', metadata: { name: 'careful' }, spec: { uses: 'gradual', with: { waves: [1], bake } } },
    { kind: 'Policy', metadata: { name: 'own' }, spec: { machine } },
    {
      kind: 'Group',
      metadata: { name: 'web', labels },
      spec: { sets: ['/web'], policy: 'eventual', ...group },
    },
  ]
  return JSON.stringify(documents.map(one => ({ apiVersion: 'konorkestra/v1', ...one })))
}

test('diff and plan report every policy or group change, and the plan digest is unchanged', async t => {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  const preview = (text: string) =>
    withBlobs(core.leader, preparation => {
      const documents = parseManifests([{ file: 'all.json', text }], KINDS)
      const { from } = prepareApply(preparation, core.request('apply'), documents)
      if (from === undefined) throw new TypeError('nothing is hidden here')
      const { plan, diff } = previewOf(preparation, documents, from)
      return { changed: diff.changed, digest: plan.digest, text: renderPlan(plan, diff) }
    })
  t.regex(
    (await preview(manifests())).text,
    /\npolicy\/careful is new\npolicy\/own is new\ngroup\/web starts at/,
  )
  await core.apply(manifests())
  const same = await preview(manifests())
  t.false(same.changed)
  const saidOtherwise = {
    group: { absentAfter: '1h', processes: [] },
    machine: { ...MACHINE, meta: { x: 1 } },
  }
  t.deepEqual(await preview(manifests(saidOtherwise)), same)
  const changes = [
    [{ bake: '5m' }, /policy\/careful changes:\n {2}with.bake: 1m → 5m/],
    [{ machine: { ...MACHINE, initial: 'a' } }, /policy\/own changes:\n {2}machine.initial: z → a/],
    [{ group: { policy: 'careful' } }, /group\/web changes:\n {2}policy eventual → careful\n$/],
    [{ group: { absentAfter: '2h' } }, /group\/web changes:\n.*absentAfter/],
    [{ group: { processes: ['billing'] } }, /group\/web changes:\n.*processes/],
    [{ labels: { tier: 'one' } }, /group\/web changes:\n.*labels/],
  ] as const
  for (const [change, expected] of changes) {
    const found = await preview(manifests(change))
    t.like(found, { changed: true, digest: same.digest })
    t.regex(found.text, expected)
    await core.apply(manifests(change))
    t.false((await preview(manifests(change))).changed)
    await core.apply(manifests())
  }
})
