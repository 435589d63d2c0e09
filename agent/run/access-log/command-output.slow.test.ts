import test from 'ava'
import { type RequestCount, sumOfRequests } from '../../../actors/domain/request-counts.ts'
import { freePort } from '../../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { serveCounting } from '../../socket/serve-groups.test.kit.ts'

const SERVER = String.raw`
require('node:http').createServer(({ url }, response) => {
  const status = url === '/status' ? 200 : 500
  process[url === '/error' ? 'stderr' : 'stdout'].write('GET ' + url + ' \x1b[31m' + status + '\r\n')
  response.writeHead(status).end()
}).listen(process.argv[1], '127.0.0.1')`

test('--access-log - counts both streams without its own probes, and forwards them unchanged', async t => {
  const [agent, port] = [await serveCounting(t), await freePort()]
  const url = `http://127.0.0.1:${port}`
  const flags = ['--group', 'g', '--socket', agent.path, '--access-log', '-', '--health', `${url}/status`]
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
