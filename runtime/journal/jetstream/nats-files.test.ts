import { ChildProgram } from '../../../simulations/kit/child-program.test.kit.ts'
import { freePort } from '../../../simulations/kit/free-port.test.kit.ts'
import { selfSigned } from '../../../simulations/kit/self-signed.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { connectNats } from './connect-nats.ts'
import { natsAddressOf } from './nats-address.ts'

const testWithNats = testWith('nats-server')

testWithNats("a client reconnects after the server's CA and its CA file are replaced", async (t, nats) => {
  const [directory, port] = [tempDir(t), await freePort()]
  const start = async () => {
    const { certFile, keyFile } = selfSigned('openssl', directory)
    const tls = ['--tls', '--tlscert', certFile, '--tlskey', keyFile]
    const server = new ChildProgram(t, nats, ['--addr', '127.0.0.1', '--port', String(port), ...tls])
    await server.waitForOutput(/Server is ready/)
    return { server, certFile }
  }
  const first = await start()
  const address = natsAddressOf(`nats://127.0.0.1:${port}`, { name: undefined, tlsCaFile: first.certFile })
  const connection = await connectNats(address, 'test')
  t.teardown(() => connection.close())
  const firstId = connection.info?.server_id

  await first.server.kill()
  const { server } = await start()
  const isBack = async (): Promise<boolean> => (await connection.rtt().catch(() => undefined)) !== undefined
  await server.waitUntil('the client is back', isBack)
  t.not(connection.info?.server_id, firstId)
})
