import test, { type ExecutionContext } from 'ava'
import {
  onlyUser,
  permissionsOfGuide,
  withoutPermission,
} from '../../../simulations/kit/nats-permissions.test.kit.ts'
import { startNats } from '../../../simulations/kit/nats-servers.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { logNames } from './log-names.ts'
import { natsAddressOf } from './nats-address.ts'
import { permissionsOf } from './nats-permissions.ts'
import { openJetStream } from './open-jetstream.ts'

const testWithNats = testWith('nats-server')
const USED = permissionsOf(logNames('konor'))

async function open(t: ExecutionContext, program: string, permissions: string) {
  const { url, servers } = await startNats(t, program, 1, { others: onlyUser(permissions) })
  const service = await openJetStream(natsAddressOf(url, { name: undefined }), 'test', silentLogger)
  const messages: string[] = []
  const logger = { ...silentLogger, error: (_: object, message: string) => void messages.push(message) }
  const watch = service.watchPermissions({ clock: new VirtualClock(), logger, onLost() {} })
  t.teardown(() => service.close())
  return { servers, service, watch, said: messages }
}

test('the guide lists exactly the subjects that central uses', t => {
  const [publish = '', subscribe = ''] = permissionsOfGuide().split('subscribe:')
  const listed = Object.entries({ publish, subscribe }).flatMap(([operation, text]) =>
    [...text.matchAll(/"(.+?)"/g)].map(([, subject]) => `${operation} ${subject}`),
  )
  t.deepEqual(listed.toSorted(), USED.map(({ operation, subject }) => `${operation} ${subject}`).toSorted())
})

testWithNats('reports each missing vital permission once, and probing stores nothing', async (t, program) => {
  const { servers, service, watch, said: messages } = await open(t, program, permissionsOfGuide())
  const received: number[] = []
  service.listen(broadcast => received.push(broadcast.length))
  const until = (count: number) =>
    pollUntil(`${count} are missing`, () => watch.probe().then(() => watch.missing.length === count))
  const vital = USED.filter(({ isVital }) => isVital)
  for (const permission of vital) {
    let before = ''
    servers[0]?.reconfigure(all =>
      withoutPermission((before = all), permission.operation, permission.subject),
    )
    await until(1)
    await watch.probe()
    t.deepEqual(watch.missing, [permission])
    servers[0]?.reconfigure(() => before)
    await until(0)
  }
  const lacks = vital.map(one => `the NATS user lacks permission to ${one.operation} to ${one.subject}`)
  t.deepEqual(messages, lacks)
  await service.broadcast(Uint8Array.of(1, 2, 3))
  await pollUntil('a revoked subscription receives messages again', () => received.includes(3))
  t.like((await service.usage(undefined))?.[0], { usedBytes: 0 })
})

testWithNats('the error names a missing permission that opening requires', async (t, program) => {
  for (const [operation, subject] of [
    ['publish', '$JS.API.STREAM.CREATE.KONOR-konor-values'],
    ['subscribe', '_INBOX.>'],
  ] as const)
    await t.throwsAsync(open(t, program, withoutPermission(permissionsOfGuide(), operation, subject)), {
      code: 'KONOR_JOURNAL_DENIED',
      message: `the NATS user lacks permission to ${operation} to ${subject}`,
    })
})
