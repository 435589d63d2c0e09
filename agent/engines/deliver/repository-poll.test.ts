import test from 'ava'
import { startGitDaemon } from '../../../simulations/kit/git-host.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { namesOf } from '../kubernetes/objects.ts'
import { startDelivering } from './deliver.test.kit.ts'

const PATHS = ['/a', '/b', '/c', '/d', '/e']

test('waiting branches share each poll, and a push to another folder costs one fetch', async t => {
  t.timeout(120_000)
  const { url: folder, plan, apply, watchOf, reports, edit, merge } = startDelivering(t)
  const { host, url } = await startGitDaemon(t, folder)
  const options = { deliver: { git: 'team', path: '{name}', branch: 'konor/{name}' } }
  const target = { url, branch: 'main', path: 'apps', job: 'j', isRepair: false }
  const watches = []
  for (const path of PATHS) {
    await plan('small', { path, options, target })
    t.like(await apply(), { result: { is: 'proposed' } })
    watches.push(watchOf())
  }
  const start = reports.length
  const results = () => reports.slice(start).flatMap(({ result }) => result?.is ?? [])
  const ended = Promise.all(watches.map(watch => watch()))
  await pollUntil('all have checked', () => reports.length === start + PATHS.length)

  edit({ 'other.txt': 'theirs' })
  host.connections = 0
  await pollUntil('it has fetched the push and polled again', () => host.connections >= 3)
  host.isDown = true
  const problems = () => reports.filter(({ delivery }) => delivery?.proposal?.problem !== undefined)
  await pollUntil('all report the outage', () => problems().length === PATHS.length, { timeoutMs: 60_000 })
  t.true(host.connections < 2 * PATHS.length, `${host.connections} connections`)

  host.isDown = false
  const [first = '', ...others] = PATHS.map(path => `konor/${namesOf(path).name}`)
  merge(first)
  await pollUntil('one wait has ended', () => results().length > 0)
  t.deepEqual(results(), ['merged'])
  for (const branch of others) merge(branch)
  await ended
  t.deepEqual(
    results(),
    PATHS.map(() => 'merged'),
  )
})
