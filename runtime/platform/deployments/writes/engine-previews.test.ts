import test, { type ExecutionContext } from 'ava'
import type { Caller } from '../../../core/contract/caller.ts'
import { ROOT } from '../../../core/leader/core.test.kit.ts'
import { encodeRunnerMessage } from '../../../network/links/runner-protocol.ts'
import { manifest, output, startFakePlatform, deploymentAt } from '../controllers/fake-platform.test.kit.ts'
import { createReads } from '../../../server/central/reads/create-reads.ts'
import { readsOf, writesOf } from '../../../server/central/writes/writes.test.kit.ts'

const offer = (script: string) =>
  manifest(
    'Offer',
    { name: 'thing' },
    { owner: 'editors', form: { additionalProperties: true }, engines: [{ script, runners: 'runners' }] },
  )
const USER = deploymentAt('/bank/user', { note: output('/bank/db#password') })

async function start(t: ExecutionContext, hasNamespace = true) {
  const platform = await startFakePlatform(t)
  const { core, apply, member, tasks } = platform
  const writes = writesOf(core, platform.dispatcher())
  await writes.apply([{ file: 'offer.yaml', text: offer('/thing') }], {}, ROOT)
  await apply(deploymentAt('/bank/db', { password: 'only-for-programs' }))
  const roles = { editor: ['editors'], publisher: ['publishers'] }
  if (hasNamespace) await apply(manifest('Namespace', { path: '/bank' }, { approvals: 0, roles }))
  const editor = await member('ed', 'editors')
  return {
    ...platform,
    /** Returns the reason why no engine ran, or the tasks that the runner received. */
    async preview(text: string, by: Caller = editor) {
      const before = tasks.length
      const { diff } = await writes.preview([{ file: 'a.yaml', text }], by)
      const [plan] = diff.deployments ?? []
      return { unplanned: plan && 'unplanned' in plan ? plan.unplanned : '', sent: tasks.slice(before) }
    },
    audit: async () =>
      (await createReads(readsOf(core)).audit({ limit: 10 }, { action: 'deployment.preview' })).items,
  }
}

test('a preview that runs an engine is audited with its caller, offer and runner', async t => {
  const { preview, audit } = await start(t)
  await preview(deploymentAt('/bank/new'))
  await preview(offer('/other') + deploymentAt('/bank/new'))
  const entry = (declared: boolean) => ({ actor: 'key/ed', detail: { offer: 'thing', declared, node: 'r1' } })
  t.like(await audit(), [entry(false), entry(true)])
})

test('a preview passes a sealed input only to a declared version of an offer', async t => {
  const { preview } = await start(t)
  t.like((await preview(offer('/thing') + USER)).sent, [{ values: { note: 'only-for-programs' } }])
  const { unplanned, sent } = await preview(offer('/other') + USER)
  t.regex(unplanned, /sealed inputs/)
  t.deepEqual(sent, [])
})

test('a preview passes engine state to undeclared code only if the caller may reveal secrets', async t => {
  const { preview, stall, apply, tasks, dispatcher, member } = await start(t)
  const finish = stall('/bank/db')
  await apply(deploymentAt('/bank/db', { size: 2 }))
  const progress = {
    t: 'progress',
    task: tasks.at(-1)?.id ?? '',
    path: '/bank/db',
    log: [],
    state: 'v1.key.text',
  } as const
  dispatcher().onMessage('r1', undefined as never, encodeRunnerMessage(progress))
  await finish()
  const text = offer('/other') + deploymentAt('/bank/db', {}, { version: 3 })
  t.regex((await preview(text)).unplanned, /engine state/)
  t.like((await preview(text, await member('pu', 'editors', 'publishers'))).sent, [{ state: 'v1.key.text' }])
})

test('a preview runs no engine during a freeze', async t => {
  const { preview, audit, core } = await start(t)
  await core.submit(ROOT, 'freeze', { reason: 'incident', idempotency: null })
  const { unplanned, sent } = await preview(deploymentAt('/bank/new'))
  t.regex(unplanned, /frozen/)
  t.deepEqual([sent, await audit()], [[], []])
})

test('without Namespaces a preview runs undeclared code with sealed inputs, also during a freeze', async t => {
  const { preview, core } = await start(t, false)
  await core.submit(ROOT, 'freeze', { reason: 'incident', idempotency: null })
  t.like((await preview(offer('/other') + USER)).sent, [{ values: { note: 'only-for-programs' } }])
})
