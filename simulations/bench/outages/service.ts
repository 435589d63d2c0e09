import { createServer } from 'node:http'
import { connect } from '../../../agent/sdk/index.ts'

// node service.js GROUP SOCKET PORT
//
// A web service that counts nothing itself, and rejects no value. It prints each value that it loads.
// A request for /trigger stands for an outside condition under which the bad value fails.

const [group = '', socket = '', port = ''] = process.argv.slice(2)
const konor = await connect<{ key: string }>({ group, socket, process: 'web', connectTimeoutMs: 60_000 })
const crash = (): boolean => process.kill(process.pid, 'SIGKILL')
const deadlock = (): string => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)

let timer: NodeJS.Timeout | undefined
function load(): void {
  const value = konor.get('key', '')
  console.log(value)
  clearTimeout(timer)
  if (value === 'crash' || value === 'second-write') crash()
  if (value === 'late-crash') timer = setTimeout(crash, 20_000)
  if (value === 'hang') timer = setTimeout(deadlock, 2_000)
}
load()
konor.onChange(load)

let count = 0
createServer((request, response) => {
  const value = konor.get('key', '')
  const isBroken = request.url === '/trigger' || value === 'empty' || value === 'idle-canary'
  const failsEvery = isBroken ? 1 : value === 'errors' ? 5 : 200
  response.writeHead(++count % failsEvery === 0 ? 503 : 200).end()
}).listen(Number(port), '127.0.0.1')
