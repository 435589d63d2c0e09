import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { errorOf, FILE, startDelivering } from './deliver.test.kit.ts'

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
