import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import type { JobView } from '../../runtime/core/contract/job-views.ts'
import { CrashCluster } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { TutorialShell } from '../kit/tutorial-shell.test.kit.ts'
import { START_ENVIRONMENTS } from './ordered-environments.test.kit.ts'

const PATIENT = { timeoutMs: 120_000 }

test('a bad value stops in staging although central is killed at each step', async t => {
  t.timeout(8 * 60_000)
  const { central, control, directory } = await CrashCluster.start(t, { groups: [], nodes: 0 })
  const shell = new TutorialShell(t, directory, { KONOR_URL: control.url, KONOR_API_KEY: control.apiKey() })
  await shell.run(START_ENVIRONMENTS)

  /** Changes the shared base, and kills central whenever the job reaches a new step. Returns the steps. */
  const changeWithCrashes = async (pool: number) => {
    const { body } = await control.send<JobView>('PUT', '/api/v1/config/shop/base/pool', { value: pool })
    const seen: string[] = []
    const job = await pollUntil(
      'the job ends',
      async () => {
        const { body: now } = await control.send<JobView>('GET', `/api/v1/jobs/${body.id}`)
        const step = now.groups
          .map(({ group, revision, outcome }) => `${group} ${revision} ${outcome}`)
          .join()
        if (seen.includes(step)) return now.finishedAt !== undefined && now
        seen.push(step)
        await central.restart()
        return false
      },
      PATIENT,
    )
    t.log(seen)
    return job
  }
  const logOf = (node: string): string => readFileSync(join(directory, `${node}.log`), 'utf8')

  const bad = await changeWithCrashes(60)
  t.like(Object.fromEntries(bad.groups.map(one => [one.group, one])), {
    'shop-dev': { outcome: 'committed' },
    'shop-staging': { outcome: 'rolled-back' },
    'shop-prod': { outcome: 'aborted', reason: 'upstream group shop-staging rolled back the change' },
  })
  t.is((await changeWithCrashes(18)).state, 'succeeded')
  for (const node of ['prod-eu', 'prod-us']) {
    const pools = [...logOf(node).matchAll(/^started with pool=(\d+)/gm)].map(([, pool]) => pool)
    t.deepEqual([...new Set(pools)], ['10', '18'], node)
  }
})
