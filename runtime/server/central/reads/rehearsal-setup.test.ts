import test from 'ava'
import { SYSTEM, ADMIN, TestCore } from '../../../core/leader/core.test.kit.ts'
import { parseManifests } from '../../../core/manifest/parse-manifests.ts'
import { writesOf } from '../writes/writes.test.kit.ts'
import { rehearsalSetup } from './rehearsal-setup.ts'
import { KINDS } from '../../../kinds.ts'

const set = (path: string, value: string): string => `---
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: ${path} }
spec: { entries: { greeting: ${value} } }
`
const group = (name: string, sets: string, policy: string): string => `---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: ${name} }
spec: { sets: [${sets}], policy: ${policy} }
`
const POLICY = `---
apiVersion: konorkestra/v1
kind: Policy
metadata: { name: careful }
spec: { uses: strong, with: { stageTimeout: 3m } }
`

async function sceneOf(core: TestCore, text: string) {
  const documents = parseManifests([{ file: 'change.yaml', text }], KINDS)
  const { diff } = await writesOf(core).preview([{ file: 'change.yaml', text }], ADMIN)
  return rehearsalSetup(core.leader.view, documents, diff)
}

async function startCluster(): Promise<TestCore> {
  const core = await TestCore.start()
  const sets = set('/base', 'hidden-one') + set('/web', 'hidden-two') + set('/mail', 'hidden-three')
  const groups = group('web', '/base, /web', 'careful') + group('mail', '/mail', 'eventual')
  await core.apply(POLICY + sets + groups)
  await core.quiet()
  await core.join('web', 'n1', 'n7')
  await core.join('mail', 'n2')
  await core.liveness('offline', 'n7')
  return core
}

test('a note names the nodes that left', async t => {
  const core = await startCluster()
  t.teardown(() => core.stop())
  await core.liveness('left', 'n7')
  await core.submit(SYSTEM, 'absence', { absent: [{ group: 'web', node: 'n7' }] })
  const { notes } = await sceneOf(core, set('/web', 'four'))
  t.deepEqual(notes, ['nodes that left or are absent do not count in web: n7'])
})

test('a scene contains the changed groups, their policies, and their nodes with journaled liveness', async t => {
  const core = await startCluster()
  const scene = await sceneOf(core, set('/web', 'hidden-four'))
  t.deepEqual(scene, {
    topology: {
      policies: [{ name: 'careful', uses: 'strong', with: { stageTimeout: '3m' } }],
      groups: [{ name: 'web', sets: ['/base', '/web'], policy: 'careful' }],
      nodes: [
        { name: 'n1', liveness: 'alive', groups: { web: 0 } },
        { name: 'n7', liveness: 'offline', groups: { web: 0 } },
      ],
    },
    change: { policies: [], groups: [], paths: ['/web'] },
    notes: [],
  })
  t.false(JSON.stringify(scene).includes('hidden'))
  await core.stop()
})

test('a scene distinguishes a node with a missing process from a node with none', async t => {
  const core = await startCluster()
  core.programs.set('n1', [{ process: 'api', instance: 'a', revision: 1, state: 'gone', sinceMs: 0 }])
  await core.applied('web', 1, 'n1')
  const { topology } = await sceneOf(core, set('/web', 'hidden-four'))
  t.deepEqual(
    topology.nodes.map(({ processes }) => processes),
    [{ web: [{ process: 'api', fault: 'missing' }] }, undefined],
  )
  await core.stop()
})

test('a newly layered path counts as changed, and unchanged groups are omitted', async t => {
  const core = await startCluster()
  const same = set('/base', 'hidden-one')
  const scene = await sceneOf(core, same + group('mail', '/mail, /base', 'eventual'))
  t.deepEqual(
    scene.topology.groups.map(({ name }) => name),
    ['mail'],
  )
  t.deepEqual(scene.change.paths, ['/base'])
  t.deepEqual(
    scene.change.groups.map(({ sets }) => sets),
    [['/mail', '/base']],
  )
  await core.stop()
})

test('a change that affects no node cannot be rehearsed', async t => {
  const core = await startCluster()
  const nothing = { code: 'KONOR_REHEARSAL_NOTHING' }
  await t.throwsAsync(sceneOf(core, set('/web', 'hidden-two')), nothing)
  await t.throwsAsync(sceneOf(core, set('/new', 'a') + group('new', '/new', 'eventual')), nothing)
  await core.stop()
})

test('a scene notes a freeze and a rollout in progress', async t => {
  const core = await startCluster()
  await core.apply(set('/web', 'hidden-five'))
  await core.quiet()
  await core.submit({ principal: 'key/admin', scopes: ['admin'] }, 'freeze', {})
  const { notes } = await sceneOf(core, set('/web', 'hidden-six'))
  t.is(notes.length, 2)
  t.regex(notes.join('\n'), /frozen[^]*web has a rollout in progress/)
  await core.stop()
})
