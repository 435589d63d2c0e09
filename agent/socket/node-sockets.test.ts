import { existsSync, statSync } from 'node:fs'
import test, { type ExecutionContext } from 'ava'
import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../runtime/lib/ports/node/node-random.ts'
import { startNodeSockets } from './node-sockets.ts'
import { MemoryGroups } from './memory-groups.test.kit.ts'
import { RawClient } from './raw-client.test.kit.ts'
import { socketPath } from './serve-groups.test.kit.ts'
import { listenUnixSocket, unixSocketListener } from './unix-socket.ts'

async function start(t: ExecutionContext, main: string, bank: string): Promise<void> {
  const service = new MemoryGroups().join('shop').join('bank')
  for (const group of ['shop', 'bank']) service.activate(group, { owner: group })
  const ports = { clock: nodeClock, random: nodeRandom, logger: silentLogger, faults: noFaults }
  const sockets = await startNodeSockets(
    { path: main, service, listen: unixSocketListener({ mode: 0o666 }), ...ports },
    [{ path: bank, groups: ['bank'], listen: listenUnixSocket }],
  )
  t.teardown(() => sockets.close())
}

test('a group with its own socket is served only there, and that socket serves no other group', async t => {
  const [main, bank] = [await socketPath(t), await socketPath(t)]
  await start(t, main, bank)
  t.is(statSync(bank).mode & 0o777, 0o660)
  const refused = /KONOR_SOCKET_GROUP_UNKNOWN/
  for (const [path, own, other] of [
    [main, 'shop', 'bank'],
    [bank, 'bank', 'shop'],
  ] as const) {
    for (const observe of [false, true]) {
      const stranger = await RawClient.open(path)
      stranger.hello([{ group: other, observe }])
      t.regex(JSON.stringify(await stranger.next()), refused)
    }
    const client = await RawClient.open(path)
    client.hello([{ group: own }])
    t.like(await client.next(), { groups: { [own]: { values: { owner: own } } } })
    for (const request of [
      { op: 'get', key: 'owner' },
      { op: 'snapshot', offset: 0 },
      { op: 'report', metrics: { errors: 1 } },
      { op: 'ack', activation: 1, phase: 'applied', outcome: 'rejected' },
    ])
      t.regex(JSON.stringify(await client.request({ id: 2, group: other, ...request })), refused, request.op)
  }
})

test('the main socket is closed if a group socket cannot start', async t => {
  const main = await socketPath(t)
  await t.throwsAsync(start(t, main, `${main}.missing/bank.sock`), { code: 'KONOR_SOCKET_PATH_INVALID' })
  t.false(existsSync(main))
})
