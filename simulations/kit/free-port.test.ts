import { execFile } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { promisify } from 'node:util'
import test from 'ava'
import { freePort } from './free-port.test.kit.ts'

test('a free TCP port can be bound', async t => {
  const port = await freePort()
  const server = createServer().listen(port, '127.0.0.1')
  await once(server, 'listening')
  t.like(server.address(), { port })
  server.close()
  await once(server, 'close')
})

test('a free UDP port can be bound', async t => {
  const port = await freePort('udp')
  const socket = createSocket('udp4').bind(port, '127.0.0.1')
  await once(socket, 'listening')
  t.is(socket.address().port, port)
  socket.close()
  await once(socket, 'close')
})

test('no two processes get the same port, or neighbouring ones', async t => {
  const script = `const { freePort } = await import('${new URL('free-port.test.kit.js', import.meta.url).href}')
    const ports = []
    while (ports.length < 200) ports.push(await freePort())
    console.log(JSON.stringify(ports))`
  const ports = []
  while (ports.length < 200) ports.push(await freePort())
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script])
  const sorted = [...ports, ...(JSON.parse(stdout) as number[])].sort((a, b) => a - b)
  t.deepEqual(
    sorted.filter((port, at) => port + 1 >= (sorted[at + 1] ?? Infinity)),
    [],
  )
})
