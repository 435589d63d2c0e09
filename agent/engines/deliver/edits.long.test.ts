import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import test from 'ava'
import { errorOf, FILE, startDelivering } from './deliver.test.kit.ts'
import { serveRepository } from './repository.test.kit.ts'

test('an edit is drift for the same order, a conflict for another, and a loss for a retry', async t => {
  const { plan, apply, edit, head } = startDelivering(t)
  await plan('small')
  await apply()
  await plan('large')
  const edited = edit({ [FILE]: 'mine' })
  const conflict = `${FILE}: conflict: Ana has written it in commit ${edited.slice(0, 12)}`
  t.is(errorOf(await apply()), conflict, 'also one that came after the plan')
  t.is(errorOf(await plan('large')), conflict)
  t.like(await plan('large', {}, true), { result: { counts: { replace: 1 } } })
  t.is(head(), edited)
  t.like(await apply(), { result: { is: 'done' } })
  edit({ [FILE]: 'mine again' })
  t.like(await plan('large'), { result: { counts: { change: 1 } } })
})

test('neither a link nor the file of another deployment is written through', async t => {
  const { plan, edit, clone } = startDelivering(t)
  edit({ [FILE]: '# Written by Konorkestra for /other\n' })
  t.regex(errorOf(await plan('small', {}, true)), /belongs to another deployment/)
  symlinkSync('apps', join(clone, 'link'))
  edit({})
  const target = { url: join(clone, '../team.git'), branch: 'main', path: 'link', job: 'j', isRepair: false }
  t.regex(errorOf(await plan('small', { target })), /link of link\/.* is a file, a link or a submodule/)
})

test.serial(
  "over HTTP it pushes with the credentials of the runner's user, and tells them nobody",
  async t => {
    const { plan, apply, home, authors, reports } = startDelivering(t)
    const origin = await serveRepository(t, home, 'runner:write-token')
    const target = { url: `${origin}/team.git`, branch: 'main', path: 'apps', job: 'j', isRepair: false }
    process.env['GIT_CONFIG_GLOBAL'] = join(home, 'settings')
    t.teardown(() => void delete process.env['GIT_CONFIG_GLOBAL'])
    t.regex(errorOf(await plan('small', { target })), /see the Git credentials of the runner's user/)
    writeFileSync(join(home, 'settings'), `[credential]\nhelper = store --file ${join(home, 'keys')}\n`)
    writeFileSync(join(home, 'keys'), `${origin.replace('//', '//runner:write-token@')}\n`)
    await plan('small', { target })
    t.like(await apply(), { result: { is: 'done' } })
    t.deepEqual(authors(), ['Ana', 'Konorkestra'])
    t.false(JSON.stringify(reports).includes('write-token'))
  },
)
