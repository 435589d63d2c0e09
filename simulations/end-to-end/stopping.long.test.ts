import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import type { JobView } from '../../runtime/core/contract/job-views.ts'
import { CrashCluster } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { TutorialShell } from '../kit/tutorial-shell.test.kit.ts'
import { START_ENVIRONMENTS } from './ordered-environments.test.kit.ts'

const PATIENT = { timeoutMs: 120_000 }
const NODES = ['dev', 'staging', 'prod-eu', 'prod-us']
const PRODUCTION = NODES.slice(2)

test('a bad value is undone during a freeze and a later change stays, although central is killed at each step', async t => {
  t.timeout(8 * 60_000)
  const cluster = await CrashCluster.start(t, { groups: [], nodes: 0 })
  const { central, control, directory } = cluster
  const shell = new TutorialShell(t, directory, { KONOR_URL: control.url, KONOR_API_KEY: control.apiKey() })
  await shell.run(START_ENVIRONMENTS)

  /** Every value of a key that a node's service has started with, in order. */
  const seen = (node: string, key: string): string[] => {
    const log = readFileSync(join(directory, `${node}.log`), 'utf8')
    const values = [...log.matchAll(new RegExp(`^started .*${key}=(\\w+)`, 'gm'))].map(
      ([, value = '']) => value,
    )
    return values.filter((value, index) => value !== values[index - 1])
  }
  const runs = (nodes: readonly string[], key: string, value: string) =>
    pollUntil(
      `${nodes.join()} run ${key}=${value}`,
      () => nodes.every(node => seen(node, key).at(-1) === value),
      PATIENT,
    )
  /** Runs a command, kills central at once, and returns the command's job. */
  const killAfter = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await cluster.konor(...args, '-o', 'json')
    t.is(code, 0, stderr)
    await central.restart()
    await pollUntil('central answers', () => control.send('GET', '/api/v1/jobs'), PATIENT)
    return stdout === '' ? '' : (JSON.parse(stdout) as JobView).id
  }
  const ended = (id: string) =>
    pollUntil(
      `job ${id} ends`,
      async () => {
        const { body } = await control.send<JobView>('GET', `/api/v1/jobs/${id}`)
        return body.finishedAt !== undefined && body
      },
      PATIENT,
    )

  await shell.run(`sed -i 's/soak: 5s/soak: 1h/' shop.yaml && konor apply -f shop.yaml --wait`)
  const bad = await killAfter('config', 'set', '/shop/base', 'pool=19')
  await runs(['staging'], 'pool', '19')
  await killAfter('rollout', 'skip-wait', 'shop-prod')
  t.is((await ended(bad)).state, 'succeeded')

  const typo = await killAfter('config', 'set', '/shop/base', 'banner=slae')
  await runs(['staging'], 'banner', 'slae')
  const later = await killAfter('config', 'set', '/shop/base', 'banner=sale')
  await runs(['staging'], 'banner', 'sale')
  await pollUntil(
    'staging commits the later change',
    async () => {
      const { body } = await control.send<JobView>('GET', `/api/v1/jobs/${later}`)
      return body.groups.some(({ group, outcome }) => group === 'shop-staging' && outcome === 'committed')
    },
    PATIENT,
  )
  await killAfter('freeze')

  const undo = await killAfter('job', 'undo', bad)
  t.is((await ended(undo)).state, 'succeeded')
  t.deepEqual(
    NODES.map(node => seen(node, 'pool')),
    NODES.map(() => ['10', '19', '10']),
  )
  t.deepEqual(
    NODES.map(node => seen(node, 'banner').at(-1)),
    ['sale', 'sale', 'none', 'none'],
  )

  const urgent = await killAfter(
    'config',
    'set',
    '/shop/base',
    'currency=CHF',
    '--urgent',
    '--message',
    'outage',
  )
  t.like(await ended(urgent), { state: 'succeeded', urgent: true })
  await runs(['prod-us'], 'currency', 'CHF')
  t.deepEqual(seen('prod-us', 'banner'), ['none'])

  await killAfter('thaw')
  await killAfter('rollout', 'skip-wait', 'shop-prod')
  for (const id of [typo, later]) t.is((await ended(id)).state, 'succeeded')
  await runs(PRODUCTION, 'banner', 'sale')
  for (const node of PRODUCTION) {
    t.deepEqual(seen(node, 'banner'), ['none', 'sale'], node)
    t.deepEqual(seen(node, 'pool'), ['10', '19', '10'], node)
  }
})
