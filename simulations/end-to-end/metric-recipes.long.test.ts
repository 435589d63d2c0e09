// Runs the recipes of docs/guides/develop/health-checks.md on real processes.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { parse } from 'yaml'
import { CrashCluster } from '../crash/crash-cluster.ts'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import { blockOfPage } from '../kit/tutorial-shell.test.kit.ts'

const PAGE = 'docs/guides/develop/health-checks.md'
const NODES = ['n1', 'n2']
/** Both programs tick four times a second. This many ticks fill the five buckets of earlier values. */
const EARLIER_TICKS = 4 * 56

/** Knows nothing of Konorkestra. The value `retries` only multiplies its error logs. */
const LOGGER = `const retries = process.env.RETRIES ?? 1
setInterval(() => require('fs').appendFileSync(process.argv[1], 'INFO tick ' + retries + '\\n' + 'ERROR timeout\\n'.repeat(retries)), 250)`

/** One checkout in ten fails. The value `retries` multiplies that. */
const SHOP = `import { appendFileSync } from 'node:fs'
import { connect } from '${new URL('../../agent/sdk/index.js', import.meta.url).href}'
const konor = await connect({ group: 'checkouts', process: 'shop', socket: process.argv[2] })
const checkout = async cart => ({ status: cart < konor.get('retries', 1) ? 'declined' : 'paid' })
${blockOfPage(PAGE, 'measuredCheckout')}
setInterval(async () => {
  appendFileSync(process.argv[3], 'INFO tick ' + konor.get('retries', 1) + '\\n')
  for (let cart = 0; cart < 10; cart++) await measuredCheckout(cart)
}, 250)`

test('a value that only multiplies error logs, or failed checkouts, stops at one node', async t => {
  t.timeout(300_000)
  const { uses, with: options } = parse(blockOfPage(PAGE, 'kind: Policy')).spec
  // Each group reports one of the two metrics. The other one is missing, which must not hide the failure.
  const groups = ['logs', 'checkouts'].map(name => ({
    name,
    uses,
    with: { ...options, bake: '90s', checkEvery: '5s' },
  }))
  const cluster = await CrashCluster.start(t, { groups, nodes: NODES.length, processesPerNode: 0 })
  const [script, shop] = [join(cluster.directory, 'count-errors'), join(cluster.directory, 'shop.mjs')]
  writeFileSync(script, blockOfPage(PAGE, 'Usage: count-errors'))
  writeFileSync(shop, SHOP)
  const logOf = (group: string, node: string): string => join(cluster.directory, `${group}-${node}.txt`)
  const ticksOf = (group: string, retries: number): readonly number[] =>
    NODES.map(node => logOf(group, node)).map(log =>
      existsSync(log) ? readFileSync(log, 'utf8').split(`tick ${retries}\n`).length - 1 : 0,
    )
  const programs = NODES.flatMap(node => {
    const [socket, log] = [cluster.socketOf(node), logOf('logs', node)]
    const run = ['run', '--group', 'logs', '--socket', socket, '--report', '--']
    return [
      spawnKonor(t, [...run, 'sh', script, log, process.execPath, '-e', LOGGER, log]),
      new ChildProgram(t, process.execPath, [shop, socket, logOf('checkouts', node)]),
    ]
  })
  t.teardown(() => t.log(programs.map(({ stderr }) => stderr).join('')))
  await pollUntil(
    'every node has earlier values',
    () => groups.every(({ name }) => Math.min(...ticksOf(name, 1)) >= EARLIER_TICKS),
    { timeoutMs: 120_000, intervalMs: 500 },
  )

  for (const { name } of groups)
    await cluster.control.submit({
      method: 'PUT',
      path: `/api/v1/config/${name}/retries`,
      body: { value: 5 },
    })
  for (const [group, metric] of [
    ['logs', 'errorLogs'],
    ['checkouts', 'checkoutFailed'],
  ] as const) {
    const reason = await pollUntil(
      `the change of ${group} is rolled back`,
      async () => (await cluster.control.group(group)).rolledBack?.reason,
      { timeoutMs: 120_000, intervalMs: 500 },
    )
    t.regex(reason, new RegExp(`${metric} .* worse than .* earlier values and .* on the unchanged nodes`))
    t.is(ticksOf(group, 5).filter(ticks => ticks > 0).length, 1)
  }
})
