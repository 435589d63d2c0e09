import test from 'ava'
import { manifest, output, playedPlatform, thing } from './played-platform.test.kit.ts'

const TEAM = manifest('Source', { name: 'team' }, { url: 'git@git.example:team.git', target: true })
const DELIVER = { git: 'team', path: 'staging/{name}' }

function offer(choice: object): string {
  const engines = [{ kubernetes: 'web', deliver: DELIVER, ...choice }]
  return manifest('Offer', { name: 'web' }, { engines, form: { additionalProperties: true } })
}

function web(chosen: object = {}): string {
  return manifest('Deployment', { path: '/web' }, { uses: 'web', with: chosen })
}

test('an offer cannot deliver out of its folder, from the runner, or to a source that is followed', async t => {
  const { apply } = await playedPlatform(t)
  const refusal = async (text: string): Promise<string> => {
    const thrown = await t.throwsAsync(async () => apply(text))
    return JSON.stringify([thrown.message, thrown])
  }
  for (const path of ['../{name}', '/{name}', '.github/{name}', 'a/../{name}', 'staging'])
    t.regex(await refusal(TEAM + offer({ deliver: { ...DELIVER, path } })), /deliver\/path/)
  t.regex(await refusal(TEAM + offer({ kubernetes: '/etc/kubernetes' })), /none of the runner's files/)
  t.regex(await refusal(TEAM.replace('"target"', '"tokenFile":"/t","target"')), /is not for a target/)
  t.regex(await refusal(TEAM.replace('true', 'false') + offer({}) + web()), /lacks target: true/)
})

test('a runner from before deliver gets no such task, and a sealed output fails the order', async t => {
  const { apply, tasks, condition } = await playedPlatform(t, undefined, ['script', 'kubernetes'])
  await apply(TEAM + offer({}) + web())
  t.deepEqual(tasks, [])
  t.regex(condition('/web')?.waitsFor ?? '', /of a release that has deliver/)
  await apply(thing('/db', { password: 'hunter2' }) + web({ url: output('/db#password') }))
  t.regex(condition('/web')?.waitsFor ?? '', /\/db#password is sealed, and web would commit it to Git/)
})
