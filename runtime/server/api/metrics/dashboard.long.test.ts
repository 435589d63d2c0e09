import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { ChildProgram } from '../../../../simulations/kit/child-program.test.kit.ts'
import { freePort } from '../../../../simulations/kit/free-port.test.kit.ts'
import { startNats } from '../../../../simulations/kit/nats-servers.test.kit.ts'
import { pollUntil } from '../../../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor, runKonor } from '../../../../simulations/kit/spawn-konor.test.kit.ts'
import { needSystemProgram } from '../../../../simulations/kit/system-program.test.kit.ts'
import { testWith, testWithout } from '../../../../simulations/kit/test-with.test.kit.ts'
import { startCluster } from '../../../../simulations/kit/cluster.test.kit.ts'
import { dashboardQueries } from './dashboard.test.kit.ts'

const nats = needSystemProgram('nats-server')
const testWithBoth = nats.path === undefined ? testWithout(nats.missing) : testWith('prometheus')

/** The queries with these legends have a series only when something is wrong. */
const EMPTY_WHEN_WELL = new Set(['centrals without quorum', '{{kind}}'])

/** Starts Prometheus and returns a function that queries it as Grafana would. */
async function scrape(t: ExecutionContext, prometheus: string, home: string, url: string) {
  const job = {
    job_name: 'konor',
    authorization: { credentials_file: join(home, 'central', 'admin.key') },
    static_configs: [{ targets: [new URL(url).host] }],
  }
  const config = { global: { scrape_interval: '1s' }, scrape_configs: [job] }
  writeFileSync(join(home, 'prometheus.yml'), JSON.stringify(config))
  const host = `127.0.0.1:${await freePort()}`
  const flags = ['--config.file=prometheus.yml', '--storage.tsdb.path=tsdb', `--web.listen-address=${host}`]
  const child = new ChildProgram(t, prometheus, flags, { cwd: home })
  const valuesOf = async (expr: string): Promise<readonly number[]> => {
    const query = expr.replaceAll('$job', 'konor').replaceAll(/\$__\w+/g, '10m')
    const answer = await fetch(`http://${host}/api/v1/query?${new URLSearchParams({ query })}`)
    if (!answer.ok) throw new Error(`${query}: ${await answer.text()}`)
    const { data } = (await answer.json()) as { data: { result: { value: [number, string] }[] } }
    return data.result.map(({ value }) => Number(value[1])).filter(Number.isFinite)
  }
  await child.waitUntil(
    'it has scraped',
    async () => (await valuesOf('konor_leader').catch(() => [])).length > 0,
  )
  return valuesOf
}

testWithBoth(
  'every dashboard query returns data from a Prometheus that scrapes a central',
  async (t, prometheus) => {
    const { home, url, up, konor, agent } = await startCluster(t)
    const servers = await startNats(t, nats.path ?? '', 1)
    await runKonor(home, ['cluster-key', 'cluster.key'])
    await up('central', [
      '--journal',
      servers.url,
      '--cluster-key',
      'cluster.key',
      '--nats-max-file-store',
      '1GB',
    ])
    await konor(['apply', '-f', 'payments.yaml', '--wait'])
    await agent('n1', (await konor(['token', 'create', 'payments', '-q'])).out.trim())
    const run = ['run', '--group', 'payments', '--socket', join(home, 'n1.sock'), '--', 'sleep', '600']
    spawnKonor(t, run, { cwd: home })
    const valuesOf = await scrape(t, prometheus, home, url)
    await pollUntil('the program runs', async () =>
      (await konor(['describe', 'node', 'n1', '-o', 'json'])).out.includes('"running"'),
    )
    await konor(['config', 'set', '/teams/payments', 'region=us', '--wait'])
    t.not((await konor(['rollout', 'pause', 'payments'])).code, 0, 'nothing rolls: a refusal for the audit')
    await pollUntil(
      'the change is scraped',
      async () => (await valuesOf('konor_audit_refusals_total')).length > 0,
    )

    for (const { title, expr, legendFormat } of dashboardQueries()) {
      const values = await valuesOf(expr)
      t.is(values.length === 0, EMPTY_WHEN_WELL.has(legendFormat), `${title}: ${legendFormat}`)
      if (title === 'Rollouts') t.true(values.includes(1), 'the one rollout since the first scrape')
    }
  },
)
