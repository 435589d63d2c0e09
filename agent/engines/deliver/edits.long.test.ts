import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import test from 'ava'
import { BranchFolder } from '../../../runtime/lib/git/branch-folder.ts'
import { errorOf, FILE, startDelivering } from './deliver.test.kit.ts'
import { serveRepository } from './repository.test.kit.ts'

test('an edit in Git is drift for the same inputs, a conflict for new ones, and a replacement on retry', async t => {
  const { plan, apply, edit, head } = startDelivering(t)
  await plan('small')
  await apply()
  await plan('large')
  const edited = edit({ [FILE]: 'mine' })
  const conflict = `${FILE}: conflict: Ana changed it in commit ${edited.slice(0, 12)}`
  t.is(errorOf(await apply()), conflict, 'also one that came after the plan')
  t.is(errorOf(await plan('large')), conflict)
  t.like(await plan('large', {}, true), { result: { counts: { replace: 1 } } })
  t.is(head(), edited)
  t.like(await apply(), { result: { is: 'done' } })
  edit({ [FILE]: 'mine again' })
  t.like(await plan('large'), { result: { counts: { change: 1 } } })
})

test("a delivery never writes through a symlink or over another deployment's file", async t => {
  const { plan, edit, clone } = startDelivering(t)
  edit({ [FILE]: '# Written by Konorkestra for /other\r\n' })
  t.regex(errorOf(await plan('small', {}, true)), /belongs to another deployment/)
  symlinkSync('apps', join(clone, 'link'))
  edit({})
  const target = { url: join(clone, '../team.git'), branch: 'main', path: 'link', job: 'j', isRepair: false }
  t.regex(errorOf(await plan('small', { target })), /link of link\/.* is a file, a link or a submodule/)
})

test('an empty repository gets its branch, but a mistyped branch is not created', async t => {
  const { plan, apply, git, url, files, authors } = startDelivering(t)
  const target = { url, branch: 'mian', path: 'apps', job: 'j', isRepair: false }
  t.regex(errorOf(await plan('small', { target })), /has no branch mian/)
  git('update-ref', '-d', 'refs/heads/main')
  t.like(await plan('small'), { result: { counts: { add: 1 } } })
  t.like(await apply(), { result: { is: 'done' } })
  t.deepEqual([files(), authors()], [[FILE], ['Konorkestra']])
})

test('a push does not restore a commit that was removed from the branch meanwhile', async t => {
  const { edit, git, head, home, url } = startDelivering(t)
  const before = head()
  edit({ 'leaked.txt': 'hunter2' })
  const branch = new BranchFolder(join(home, 'copy.git'), { url, branch: 'main' }, 'apps')
  const at = await branch.fetchHead()
  git('update-ref', 'refs/heads/main', before)
  const by = { name: 'Runner', email: 'runner@example.com' }
  await t.throwsAsync(branch.push(at, new Map([['a.yaml', 'a']]), 'deliver', by))
  t.is(head(), before)
})

test('a rewound branch is drift, and a retry finds the files in a rewritten branch', async t => {
  const { plan, apply, git, head } = startDelivering(t)
  const before = head()
  await plan('small')
  await apply()
  const squashed = git('commit-tree', 'main^{tree}', '-m', 'all in one')
  git('update-ref', 'refs/heads/main', before)
  t.like(await plan('small'), { result: { counts: { add: 1 } } })
  t.regex(errorOf(await apply()), /conflict: it is missing at commit/)
  git('update-ref', 'refs/heads/main', squashed)
  await plan('small', {}, true)
  t.like(await apply(), { result: { is: 'done' }, delivery: { commit: squashed } })
})

test("Git attributes, ignore rules and the team's own files have no effect and are preserved", async t => {
  const { plan, apply, edit, files } = startDelivering(t)
  const notes = join(FILE, '../notes.md')
  edit({ '.gitattributes': '* text eol=crlf ident\n', '.gitignore': '*.yaml\n', [notes]: 'ours\r\n' })
  const theirs = files()
  await plan('$Id$')
  t.like(await apply(), { result: { is: 'done' } })
  edit({ 'README.md': 'from a clone with CRLF\r\n' })
  t.like(await plan('$Id$'), { result: { counts: { add: 0, change: 0 } } })
  await plan('$Id$', { isDestroy: true })
  await apply()
  t.deepEqual(files(), theirs)
})

test.serial("an HTTP push uses the credentials of the runner's user and never reports them", async t => {
  const { plan, apply, home, authors, reports } = startDelivering(t)
  const origin = await serveRepository(t, home, 'runner:write-token')
  const target = { url: `${origin}/team.git`, branch: 'main', path: 'apps', job: 'j', isRepair: false }
  const isolated = process.env['GIT_CONFIG_GLOBAL']
  process.env['GIT_CONFIG_GLOBAL'] = join(home, 'settings')
  t.teardown(() => void (process.env['GIT_CONFIG_GLOBAL'] = isolated))
  t.regex(errorOf(await plan('small', { target })), /see the Git credentials of the runner's user/)
  writeFileSync(join(home, 'settings'), `[credential]\nhelper = store --file ${join(home, 'keys')}\n`)
  writeFileSync(join(home, 'keys'), `${origin.replace('//', '//runner:write-token@')}\n`)
  await plan('small', { target })
  t.like(await apply(), { result: { is: 'done' } })
  t.deepEqual(authors(), ['Ana', 'Konorkestra'])
  const rewritten = `[url "${origin.replace('//', '//runner:write-token-of-old@')}"]\ninsteadOf = ${origin}\n`
  writeFileSync(join(home, 'settings'), rewritten)
  t.regex(errorOf(await plan('large', { target })), /Authentication failed/)
  t.false(JSON.stringify(reports).includes('write-token'))
})
