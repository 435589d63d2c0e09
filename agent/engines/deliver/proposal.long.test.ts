import { renameSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import type { Task } from '../../../runtime/network/links/runner-protocol.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { errorOf, FILE, NAMES, startDelivering } from './deliver.test.kit.ts'

const BRANCH = `konor/${NAMES.name}`
const DELIVER = { git: 'team', path: '{name}', branch: 'konor/{name}', message: 'chore({name}): {action}' }

function startProtected(t: ExecutionContext) {
  const started = startDelivering(t)
  const { url, apply, watch, applyAgain, reports } = started
  t.timeout(120_000)
  started.protect()
  const plan = (size: string, more: Partial<Task> = {}, isRepair = false) => {
    const target = { url, branch: 'main', path: 'apps', job: `job-${reports.length}`, isRepair }
    return started.plan(size, { options: { deliver: DELIVER }, target, ...more })
  }
  const order = async (...args: Parameters<typeof plan>) => {
    const planned = await plan(...args)
    return planned.result?.is === 'planned' ? apply() : planned
  }
  return {
    ...started,
    plan,
    order,
    async propose(...args: Parameters<typeof plan>) {
      const report = await order(...args)
      t.is(report.result?.is, 'proposed', errorOf(report))
      return report
    },
    async finish() {
      t.like(await watch(), { result: { is: 'merged' } })
      const report = await applyAgain()
      t.is(report.result?.is, 'done', errorOf(report))
      return report
    },
  }
}

test('the wait outlasts an unrelated push and an outage, and ends with a squash merge', async t => {
  const { propose, finish, merge, editOn, git, reports, url, branches, plan } = startProtected(t)
  t.like(await propose('small'), { delivery: { proposal: { branch: BRANCH }, commit: undefined } })
  git('branch', 'other', 'main')
  editOn('other', { 'other.txt': 'theirs' })
  merge('other')
  const before = reports.length
  const finishing = finish()
  await pollUntil('it has checked', () => reports.length > before)
  renameSync(url, `${url}.away`)
  await pollUntil('it reports the outage', () => reports.at(-1)?.delivery?.proposal?.problem !== undefined)
  renameSync(`${url}.away`, url)
  const commit = merge(BRANCH)
  t.like(await finishing, { delivery: { commit, proposal: undefined } })
  t.deepEqual(branches(), ['main', 'other'])
  t.like(await plan('small'), { result: { changes: [] }, delivery: { commit } })
})

test('a newer order replaces the branch, and one that changes no file withdraws it', async t => {
  const { propose, finish, order, merge, git, branches, head } = startProtected(t)
  await propose('small')
  merge(BRANCH, 'commit')
  await finish()
  await propose('medium')
  await propose('large')
  t.regex(git('show', `${BRANCH}:${FILE}`), /large/)
  t.is(git('rev-parse', `${BRANCH}^`), head())
  t.like(await order('small'), { result: { is: 'done' } })
  t.deepEqual(branches(), ['main'])
})

test("a reviewer's merged edit is a conflict, and a deleted branch fails the delivery", async t => {
  const { propose, watch, merge, editOn, git, finish } = startProtected(t)
  await propose('small')
  editOn(BRANCH, { [FILE]: 'mine', 'notes.txt': 'mine too' })
  merge(BRANCH)
  t.regex(errorOf(await watch()), /conflict: Ana changed it/)
  await propose('small', {}, true)
  git('branch', '-D', BRANCH)
  t.is(errorOf(await watch()), `branch ${BRANCH} was deleted, and main does not have its files`)
  await propose('small', {}, true)
  merge(BRANCH)
  git('branch', '-D', BRANCH)
  await finish()
})

test('a merge of only some files fails the delivery', async t => {
  const { propose, watch, merge, editOn, git } = startProtected(t)
  const map = (name: string) =>
    Buffer.from(`{ apiVersion: v1, kind: ConfigMap, metadata: { name: ${name} } }`)
  await propose('small', { files: { 'map/a.yaml': map('a'), 'map/b.yaml': map('b') } })
  const file = join(FILE, '../configmap_a.yaml')
  git('branch', 'part', 'main')
  editOn('part', { [file]: `${git('show', `${BRANCH}:${file}`)}\n` })
  merge('part')
  t.regex(errorOf(await watch()), /configmap_b\.yaml: main has only a part of branch/)
})

test("a branch with someone else's work is kept, until that work is merged", async t => {
  const { propose, order, merge, editOn, git } = startProtected(t)
  git('branch', BRANCH, 'main')
  const theirs = editOn(BRANCH, { 'elsewhere/a.yaml': 'theirs' })
  t.regex(errorOf(await order('small')), /unmerged changes outside the deployment's folder/)
  t.is(git('rev-parse', BRANCH), theirs)
  merge(BRANCH)
  await propose('small')
})

test("another runner keeps the branch with a reviewer's commit", async t => {
  const { propose, finish, watch, move, merge, editOn, git, url } = startProtected(t)
  const target = { url, branch: 'main', path: 'apps', job: 'j', isRepair: false }
  const { state = null } = await propose('small', { target })
  const reviewed = editOn(BRANCH, { 'notes.txt': 'mine' })
  move()
  t.like(await watch(), { result: { is: 'cut-off', unknown: [] } })
  await propose('small', { target, state, lease: 2 })
  t.is(git('rev-parse', BRANCH), reviewed)
  merge(BRANCH)
  await finish()
})

test("the source's own branch, an empty repository and a rejected message are errors", async t => {
  const { order, git, url } = startProtected(t)
  const target = { url, branch: BRANCH, path: 'apps', job: 'j', isRepair: false }
  t.regex(errorOf(await order('small', { target })), /collides with the branch konor\/.* of source team/)
  t.regex(
    errorOf(await order('small', { options: { deliver: { ...DELIVER, message: 'x' } } })),
    /wrong format/,
  )
  git('update-ref', '-d', 'refs/heads/main')
  t.regex(errorOf(await order('small')), /source team is empty: create its branch main first/)
})
