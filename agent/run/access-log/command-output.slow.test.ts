import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { type RequestCount, sumOfRequests } from '../../../actors/domain/request-counts.ts'
import { freePort } from '../../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { serveCounting } from '../../socket/serve-groups.test.kit.ts'

const SERVER = String.raw`
require('node:http').createServer(({ url }, response) => {
  const status = url === '/status' ? 200 : 500
  process[url === '/error' ? 'stderr' : 'stdout'].write('GET ' + url + ' \x1b[31m' + status + '\r\n')
  response.writeHead(status).end()
}).listen(process.argv[1], '127.0.0.1')`

test('by default, both streams are counted without the probes, and forwarded unchanged', async t => {
  const [agent, port] = [await serveCounting(t), await freePort()]
  const url = `http://127.0.0.1:${port}`
  const flags = ['--group', 'g', '--socket', agent.path, '--health', `${url}/status`]
  const run = spawnKonor(t, ['run', ...flags, '--', process.execPath, '-e', SERVER, `${port}`])
  await run.waitForOutput(/GET \/status[^]*GET \/status/)
  await agent.ask()
  await fetch(`${url}/error`)
  await fetch(`${url}/orders`)
  await run.waitForOutput(/GET \/orders[^]*GET \/status[^]*GET \/status/)
  const counts: RequestCount[] = []
  await pollUntil('both failures are counted', async () => {
    const answer = await agent.ask()
    if (answer !== 'unreachable') counts.push(...answer)
    return sumOfRequests(counts).failed >= 2
  })
  t.deepEqual(sumOfRequests(counts), { total: 2, failed: 2 })
  t.is(run.stdout.replaceAll('GET /status \u001b[31m200\r\n', ''), 'GET /orders \u001b[31m500\r\n')
  t.true(run.stderr.includes('GET /error \u001b[31m500\r\n'))
})

for (const [flags, isWarned] of [
  [[], false],
  [['--access-log', '-'], true],
] as const)
  test(`unknown lines raise ${isWarned ? 'a warning with --access-log -' : 'no warning by default'}`, async t => {
    const agent = await serveCounting(t)
    const script =
      'while sleep 0.05; do seq 100; echo "GET /orders 200 $(cat "$0" 2>/dev/null)" | grep done; done'
    const marker = join(tempDir(t), 'marker')
    const run = spawnKonor(t, [
      'run',
      '--group',
      'g',
      '--socket',
      agent.path,
      ...flags,
      '--',
      'sh',
      '-c',
      script,
      marker,
    ])
    await run.waitForOutput(/^100$/m)
    await agent.ask()
    const lines = run.stdout.length
    await run.waitUntil('it prints more', () => run.stdout.length > lines + 1_000)
    await agent.ask()
    writeFileSync(marker, 'done')
    await run.waitUntil(
      'it counts',
      async () => (await agent.ask(), run.stderr.includes('counts requests from')),
    )
    t.is(run.stderr.includes('recognized no request'), isWarned)
  })

test('--no-access-log offers no counts to the agent', async t => {
  const agent = await serveCounting(t)
  const flags = ['--group', 'g', '--socket', agent.path, '--no-access-log']
  await spawnKonor(t, ['run', ...flags, '--', 'sh', '-c', 'echo started; exec sleep 600']).waitForOutput(
    /started/,
  )
  await t.throwsAsync(agent.ask(), { message: 'no process offered request counts' })
})
