import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import test, { type ExecutionContext } from 'ava'
import type { Transport } from '../../../agent/kube-sync/kube-api.ts'
import { readRootKey } from './read-root-key.ts'

const UPGRADED = Buffer.from(
  'HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: websocket\r\n\r\n',
)
const CLOSE = Buffer.from([0x88, 2, 0x03, 0xe8])
const [OUTPUT, STATUS] = [1, 3]

function frame(stream: number, text: string): Buffer {
  const length = text.length + 1
  const size = length < 126 ? [length] : [126, length >> 8, length & 0xff]
  return Buffer.concat([Buffer.from([0x82, ...size, stream]), Buffer.from(text)])
}

/** An API server that sends these bytes for `pods/exec` of each pod. */
async function serve(
  t: ExecutionContext,
  pods: Readonly<Record<string, readonly Buffer[]>>,
): Promise<Transport> {
  const server = createServer().on('upgrade', ({ url = '' }, socket: Duplex) => {
    const [, pod = ''] = /^\/api\/v1\/namespaces\/konor\/pods\/(.+)\/exec\?container=central&/.exec(url) ?? []
    socket.end(Buffer.concat(pods[pod] ?? []))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  const { port } = server.address() as AddressInfo
  return options => request({ ...options, host: '127.0.0.1', port })
}

test('the root key is the output of the first central that has one', async t => {
  const transport = await serve(t, {
    starting: [UPGRADED, frame(OUTPUT, ''), frame(STATUS, '{"status":"Failure"}'), CLOSE],
    running: [
      UPGRADED,
      frame(OUTPUT, 'konor_'),
      frame(STATUS, 'x'.repeat(300)),
      frame(OUTPUT, 'root\n\n'),
      CLOSE,
    ],
  })
  t.is(await readRootKey(transport, { namespace: 'konor', pods: ['starting', 'running'] }), 'konor_root')
})

test("a forbidden exec fails with the API server's reason", async t => {
  const refusal = 'HTTP/1.1 403 Forbidden\r\nconnection: close\r\n\r\n{"message":"pods/exec is forbidden"}'
  const transport = await serve(t, { 'konor-0': [Buffer.from(refusal)] })
  await t.throwsAsync(readRootKey(transport, { namespace: 'konor', pods: ['konor-0'] }), {
    message: 'cannot read the root key in the pod konor/konor-0: pods/exec is forbidden',
  })
})

test('a connection that ends within the key yields no key', async t => {
  const transport = await serve(t, { 'konor-0': [UPGRADED, frame(OUTPUT, 'konor_root\n\n').subarray(0, 11)] })
  await t.throwsAsync(readRootKey(transport, { namespace: 'konor', pods: ['konor-0'] }), {
    code: 'KONOR_KUBE_UNAVAILABLE',
  })
})
