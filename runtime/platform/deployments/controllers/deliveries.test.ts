import test from 'ava'
import { manifest, output, startFakePlatform, deploymentAt } from './fake-platform.test.kit.ts'
import { startFakeUpgrades } from './fake-upgrades.test.kit.ts'

const TEAM = manifest('Source', { name: 'team' }, { url: 'git@git.example:team.git', target: true })
const DELIVER = { git: 'team', path: 'staging/{name}' }

function offer(choice: object): string {
  const engines = [{ kubernetes: 'web', deliver: DELIVER, ...choice }]
  return manifest('Offer', { name: 'web' }, { engines, form: { additionalProperties: true } })
}

function web(chosen: object = {}): string {
  return manifest('Deployment', { path: '/web' }, { uses: 'web', with: chosen })
}

test("an offer cannot deliver outside its folder, from the runner's files, or to a missing source", async t => {
  const { apply } = await startFakePlatform(t)
  const refusal = async (text: string): Promise<string> => {
    const thrown = await t.throwsAsync(async () => apply(text))
    return JSON.stringify([thrown.message, thrown])
  }
  for (const path of ['../{name}', '/{name}', '.github/{name}', 'a/../{name}', 'staging'])
    t.regex(await refusal(TEAM + offer({ deliver: { ...DELIVER, path } })), /deliver\/path/)
  t.regex(
    await refusal(TEAM + offer({ kubernetes: '/etc/kubernetes' })),
    /does not commit files from the runner/,
  )
  t.regex(await refusal(TEAM.replace('"target"', '"tokenFile":"/t","target"')), /is not allowed for a target/)
  t.regex(await refusal(offer({}) + web()), /source team, which does not exist/)
  const argocd = { destination: 'https://ana:hunter2@prod.example' }
  t.regex(await refusal(TEAM + offer({ deliver: { ...DELIVER, argocd } })), /^(?!.*hunter2).*without a user/)
})

test('a synced source also accepts deliveries, and its token stays on central', async t => {
  const { apply, tasks } = await startFakePlatform(t, undefined, ['kubernetes'], true)
  const place = { url: 'https://git.example/platform.git', branch: 'main', path: 'catalog' }
  await apply(manifest('Source', { name: 'team' }, { ...place, tokenFile: '/git-token' }) + offer({}) + web())
  t.like(tasks, [{ do: 'plan', target: place }, { do: 'apply' }])
  t.notRegex(JSON.stringify(tasks), /git-token/)
})

test('an offer version that would orphan files or an Application is rejected', async t => {
  const { apply, condition } = await startFakePlatform(t, undefined, ['kubernetes'], true)
  const deliver = { ...DELIVER, argocd: true }
  await apply(TEAM + TEAM.replace('"team"', '"other"') + offer({ deliver }) + web())
  const moves = [{ ...deliver, path: 'prod/{name}' }, { ...deliver, git: 'other' }, DELIVER, undefined]
  for (const [at, moved] of moves.entries()) {
    await apply(offer({ deliver: moved }))
    const newest = manifest('Deployment', { path: '/web' }, { uses: 'web', version: at + 2 })
    await t.throwsAsync(async () => apply(newest), { message: /delete it first/ })
  }
  t.is(condition('/web')?.state, 'ready')
})

test('a runner without delivery support gets no such task, and a sealed output fails the operation', async t => {
  const { apply, tasks, condition } = await startFakePlatform(t, undefined, ['script', 'kubernetes'])
  await apply(TEAM + offer({}) + web())
  t.deepEqual(tasks, [])
  t.regex(condition('/web')?.waitsFor ?? '', /and support for deliver/)
  await apply(deploymentAt('/db', { password: 'hunter2' }) + web({ url: output('/db#password') }))
  t.regex(condition('/web')?.waitsFor ?? '', /\/db#password is sealed, and web would commit it to Git/)
})

test("a delivery target is marked automatic for an upgrade, but not for a user's operation", async t => {
  const { apply, tasks } = await startFakeUpgrades(t, { waves: ['100%'] })
  const release = (timeout: string): string => {
    const engines = [{ kubernetes: 'web', deliver: { ...DELIVER, argocd: true }, timeout }]
    return manifest('Offer', { name: 'web' }, { engines, upgrade: { policy: 'waves' } })
  }
  await apply(TEAM + release('1m') + web())
  await apply(release('2m'))
  const applies = tasks.filter(task => task.do === 'apply')
  t.deepEqual(
    applies.map(({ target }) => target?.isAutomatic),
    [undefined, true],
  )
})
