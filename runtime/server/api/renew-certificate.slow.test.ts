import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { connect, createServer } from 'node:tls'
import { selfSigned } from '../../../simulations/kit/self-signed.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { renewCertificate } from './renew-certificate.ts'

const MINUTE_MS = 60_000

const testWithOpenssl = testWith('openssl')

testWithOpenssl(
  'new connections get a renewed certificate once its key is also present',
  async (t, openssl) => {
    const [old, renewed] = ['old', 'renewed'].map(name => selfSigned(openssl, tempDir(t), name))
    if (old === undefined || renewed === undefined) return t.fail()
    const server = createServer({ cert: old.cert, key: old.key }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    t.teardown(() => server.close())
    const { port } = server.address() as AddressInfo
    const shown = async (): Promise<unknown> => {
      const socket = connect({ port, host: '127.0.0.1', rejectUnauthorized: false })
      await once(socket, 'secureConnect')
      const { subject } = socket.getPeerCertificate()
      socket.destroy()
      return subject.CN
    }
    let files = { cert: old.cert, key: old.key }
    const clock = new VirtualClock()
    const logged: string[] = []
    const say = (_: object, message: string) => void logged.push(message)
    const logger = { ...silentLogger, info: say, warn: say }
    const stop = renewCertificate(server, { ...files, reread: () => files }, { clock, logger })

    clock.advanceBy(MINUTE_MS)
    t.deepEqual(logged, [])
    files = { cert: renewed.cert, key: old.key }
    clock.advanceBy(2 * MINUTE_MS)
    t.is(await shown(), 'old')
    files = { cert: renewed.cert, key: renewed.key }
    clock.advanceBy(MINUTE_MS)
    t.is(await shown(), 'renewed')
    t.deepEqual(logged, [
      '--tls-cert and --tls-key are not a valid pair; still serving the previous certificate',
      'reloaded the API TLS certificate',
    ])
    stop()
    t.is(clock.pending, 0)
  },
)
