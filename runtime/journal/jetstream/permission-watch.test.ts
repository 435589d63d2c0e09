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

const testWithNats = await testWith('nats-server')
const USED = permissionsOf(logNames('konor'))

async function open(t: ExecutionContext, program: string, permissions: string) {
  const { url, servers } = await startNats(t, program, 1, { others: onlyUser(permissions) })
  const service = await openJetStream(natsAddressOf(url, { name: undefined }), 'test', silentLogger)
  const said: string[] = []
  const logger = { ...silentLogger, error: (_: object, message: string) => void said.push(message) }
  const watch = service.watchPermissions({ clock: new VirtualClock(), logger, onLost() {} })
  t.teardown(() => service.close())
  return { servers, service, watch, said }
}

test('the guide lists the very subjects that a central uses', t => {
  const [publish = '', subscribe = ''] = permissionsOfGuide().split('subscribe:')
  const listed = Object.entries({ publish, subscribe }).flatMap(([operation, text]) =>
    [...text.matchAll(/"(.+?)"/g)].map(([, subject]) => `${operation} ${subject}`),
  )
  t.deepEqual(listed.toSorted(), USED.map(({ operation, subject }) => `${operation} ${subject}`).toSorted())
})

testWithNats(
  'each vital permission is named once while it is away, and trying it stores nothing',
  async (t, program) => {
    const { servers, service, watch, said } = await open(t, program, permissionsOfGuide())
    const heard: number[] = []
    service.listen(word => heard.push(word.length))
    const until = (count: number) =>
      pollUntil(`${count} are missing`, () => watch.tryOut().then(() => watch.missing.length === count))
    const vital = USED.filter(({ isVital }) => isVital)
    for (const permission of vital) {
      let before = ''
      servers[0]?.reconfigure(all =>
        withoutPermission((before = all), permission.operation, permission.subject),
      )
      await until(1)
      await watch.tryOut()
      t.deepEqual(watch.missing, [permission])
      servers[0]?.reconfigure(() => before)
      await until(0)
    }
    const lacks = vital.map(one => `the NATS user lacks permission to ${one.operation} to ${one.subject}`)
    t.deepEqual(said, lacks)
    await service.tell(Uint8Array.of(1, 2, 3))
    await pollUntil('a subscription that was taken away hears again', () => heard.includes(3))
    t.like((await service.fills(undefined))?.[0], { usedBytes: 0 })
  },
)

testWithNats('a permission that opening needs is named in the error', async (t, program) => {
  for (const [operation, subject] of [
    ['publish', '$JS.API.STREAM.CREATE.KONOR-konor-values'],
    ['subscribe', '_INBOX.>'],
  ] as const)
    await t.throwsAsync(open(t, program, withoutPermission(permissionsOfGuide(), operation, subject)), {
      code: 'KONOR_JOURNAL_DENIED',
      message: `the NATS user lacks permission to ${operation} to ${subject}`,
    })
})
