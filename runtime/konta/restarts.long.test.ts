import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { check, CHECKED, FAILED, oneApp, SERVICE, sh } from './one-app.test.kit.ts'
import { testWithDocker } from './server.test.kit.ts'

const PATIENT = { timeoutMs: 120_000, intervalMs: 500 }
/** Runs `script` with the number of the current start in `n`. */
const restarting = (script: string) => ({
  ...SERVICE,
  restart: 'always',
  stop_grace_period: '1s',
  command: sh(`echo >> /starts; n=$$(wc -l < /starts); ${script}`),
})

testWithDocker('a slow crash loop is reported once, and does not hold back a fix', async t => {
  const { name, deploy, run, now, field, hook, hooked } = oneApp(t, 'health_timeout: 30')
  for (const one of ['failure', 'success']) hook(one)
  const web = restarting('sleep 7; exit 1')
  await deploy({ services: { web } })
  await pollUntil('it has crashed', () => Number(field('web', '.RestartCount')) >= 3, PATIENT)
  t.like(await now(), { state: 'drifted' })
  await run(FAILED)
  await run(FAILED)
  t.regex((await now()).reason, /^web keeps crashing/)
  t.deepEqual([hooked('failure'), hooked('success')], [[`drift ${name}`], [`commit ${name}`]])
  await deploy({ services: { web, db: CHECKED } })
  t.is(hooked('success').length, 2)
})

testWithDocker('a worker that exits with 0 stays healthy, also while Docker delays its restart', async t => {
  const { deploy, now, field } = oneApp(t, 'health_timeout: 30')
  await deploy({ services: { worker: restarting('sleep 6') } })
  const isDelayed = () =>
    /^restarting [7-9]/.test(field('worker', 'printf "%s %d" .State.Status .RestartCount'))
  await pollUntil('Docker delays a restart by several seconds', isDelayed, PATIENT)
  t.like(await now(), { state: 'healthy' })
})

testWithDocker('services that crash while their database starts are deployed and healthy', async t => {
  const { deploy, run, now } = oneApp(t, 'health_timeout: 40')
  const quick = restarting('[ $$n -gt 4 ] && exec sleep 100000; exit 1')
  const slow = restarting('[ $$n -gt 3 ] && exec sleep 100000; sleep 6; exit 1')
  await deploy({
    services: {
      quick,
      slow,
      checked: { ...slow, healthcheck: check('[ $$(wc -l < /starts) -gt 3 ]', { retries: 100 }) },
    },
  })
  await run()
  t.like(await now(), { state: 'healthy' })
})

testWithDocker('a deployment waits for a health check with a long interval, also after a crash', async t => {
  const { deploy, now } = oneApp(t, 'health_timeout: 3')
  const healthcheck = check('true', { interval: '8s' })
  await deploy({ services: { web: { ...SERVICE, healthcheck } } })
  await deploy({
    services: { web: { ...restarting('[ $$n -gt 1 ] && exec sleep 100000; exit 1'), healthcheck } },
  })
  t.like(await now(), { state: 'healthy' })
})
