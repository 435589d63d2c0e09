import { execFileSync } from 'node:child_process'
import test from 'ava'
import { parseDocuments } from '../kubernetes/objects.ts'
import { commitMessage } from './commit-message.ts'
import { FILE, NAMES, startDelivering } from './deliver.test.kit.ts'
import { filesOf } from './render.ts'

const MAP = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'one' } }

test('commits once despite a concurrent push, skips an unchanged delivery, and commits a removal', async t => {
  const { plan, apply, editInNextPush, authors, files, head } = startDelivering(t)
  t.like(await plan('small'), {
    result: { changes: [{ action: 'add', address: `ConfigMap/${NAMES.name}` }] },
  })
  editInNextPush({ 'other.yaml': 'theirs' })
  t.like(await apply(), { result: { is: 'done' }, delivery: { commit: head() } })
  t.deepEqual(files(), ['README.md', FILE, 'other.yaml'])
  t.like(await plan('small'), { result: { counts: { add: 0, change: 0 } }, delivery: { commit: head() } })
  t.like(await apply(), { result: { is: 'done' } })
  t.deepEqual(authors(), ['Ana', 'Ana', 'Konorkestra'])
  t.like(await plan('small', { isDestroy: true }), { result: { counts: { destroy: 1 } } })
  t.like(await apply(), { result: { is: 'done' } })
  t.deepEqual(files(), ['README.md', 'other.yaml'])
})

test('the data directory can be moved between plan and apply', async t => {
  const { plan, apply, moveData, files, head } = startDelivering(t)
  await plan('small')
  moveData()
  t.like(await apply(), { result: { is: 'done' }, delivery: { commit: head() } })
  t.deepEqual(files(), ['README.md', FILE])
  t.like(await plan('small'), { result: { changes: [] } })
})

test('Secrets and Konorkestra manifests are never written to files', t => {
  const secret = { ...MAP, kind: 'Secret', stringData: { password: 'hunter2' } }
  t.throws(() => filesOf([secret], NAMES), {
    message: /^Secret\/one: a Secret with data would be stored in Git(?!.*hunter2)/,
  })
  const list = { ...MAP, kind: 'SecretList', items: [secret] }
  t.throws(() => filesOf([list], NAMES), { message: /lists are not supported/ })
  t.throws(() => filesOf([{ ...MAP, apiVersion: 'konorkestra/v1' }], NAMES), {
    message: /cannot be delivered/,
  })
})

test('object names cannot escape the folder or collide, and strings stay strings', t => {
  const data = { a: 'no', b: '0644', c: '1e3', d: 'x\n---\nkind: Secret' }
  const objects = ['../a', '..-a', '../a\n'].map(name => ({ ...MAP, metadata: { name }, data }))
  const files = filesOf(objects, NAMES)
  t.is(files.size, objects.length)
  for (const [name, { text }] of files) {
    t.regex(name, /^\w[\w.-]*$/)
    t.like(parseDocuments(text, name), [{ data }, undefined])
  }
})

test("a user's text in a commit message is not expanded, and adds no line or trailer", t => {
  const facts = {
    ...NAMES,
    job: 'j',
    isDestroy: false,
    changes: [{ address: 'A/a\nb', action: 'add' }],
  } as const
  t.is(commitMessage(undefined, facts), 'Deliver /db\n\nadd A/a b\n\nKonor-Job: j\n')
  const message = 'Konor-Job: {job} $& `id`\n\nSigned-off-by: boss'
  const text = 'Konor-Job: {job} $& `id`  Signed-off-by: boss'
  const trailersOf = (template: string): string =>
    execFileSync('git', ['interpret-trailers', '--parse'], {
      input: commitMessage(template, { ...facts, message }),
      encoding: 'utf8',
    })
  t.is(trailersOf('chore: {action} {path}\n\n{message}'), 'Konor-Job: j\n')
  t.is(trailersOf('chore: {action}\n\nRefs: {message}\n'), `Refs: ${text}\nKonor-Job: j\n`)
})
