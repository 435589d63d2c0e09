import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { createInterface } from 'node:readline'
import { type Change, connect } from '../sdk/index.ts'

// The conformance client of the Node SDK. README.md in this folder describes the protocol.
const [group = '', process_ = ''] = process.argv.slice(2)
let reads = 0
const options =
  process_ === 'with-secrets'
    ? { connectTimeoutMs: 60_000, resolveSecret }
    : { require: false, connectTimeoutMs: 500 }
const konor = await connect({
  group,
  process: process_,
  ...(process_ !== 'plain' && { settleMs: 100, ...options }),
})
let lastChange: Change | undefined
const turns: string[] = []
let awaitTurn: (() => void) | undefined

if (!['passive', 'with-secrets'].includes(process_)) addPrepareListener()
konor.onChange(async change => {
  lastChange = change
  turns.push(konor.get('turn', ''))
  awaitTurn?.()
  const reason = konor.get<unknown>('refuse-after', null)
  if (typeof reason === 'string') throw new Error(reason)
  change.requireRestart(['at-start'])
  const order = konor.get(process_, '')
  if (order === 'refuse') throw new Error(`${process_} was told to refuse`)
  if (order === 'hang') await new Promise(() => {})
  if (order === 'die') process.kill(process.pid, 'SIGKILL')
})

const input = createInterface({ input: process.stdin })
input.on('line', line => void handleCommand(line))
console.log('ready')

function addPrepareListener(): void {
  konor.onPrepare(({ changes }) => {
    const edit = changes.find(({ key }) => key === 'refuse-before')
    const reason = edit === undefined ? konor.get<unknown>('refuse-before', null) : edit.next
    if (typeof reason === 'string') return { reject: reason }
  })
}

function resolveSecret(reference: string): string {
  if (reference === 'test:missing') throw new Error('no such secret')
  if (reads === 7) throw new Error('the store is down')
  return `${reference.replace('test:', 'secret-')}-${++reads}`
}

async function handleCommand(line: string): Promise<void> {
  const [command, argument = '', ...more] = line.split(' ')
  if (command !== 'close') return console.log(await respondTo(command, argument, ...more))
  await konor.close()
  input.close()
  console.log('closed')
}

async function respondTo(
  command: string | undefined,
  argument: string,
  more?: string,
  last?: string,
): Promise<string> {
  const { revision, activation, stale, values } = konor.snapshot
  if (command === 'get') return argument in values ? JSON.stringify(values[argument]) : 'missing'
  if (command === 'state') return `${revision} ${activation} ${stale ? 'stale' : 'fresh'}`
  if (command === 'changes')
    return lastChange?.changes.map(change => `${change.kind}:${change.key}`).join(' ') ?? 'none'
  if (command === 'health') {
    konor.reportHealth(argument === 'ok', argument)
    return 'done'
  }
  if (command === 'respond') return respond(Number(argument), more, Number(last ?? 0))
  if (command === 'request') {
    konor.countRequest(argument === 'ok', more === undefined ? {} : { route: more })
    return 'done'
  }
  if (command === 'took') {
    konor.countRequest(more === 'ok', { durationMs: Number(argument), ...(last && { route: last }) })
    return 'done'
  }
  if (command === 'add') {
    addPrepareListener()
    return 'done'
  }
  if (command === 'hear') return nextTurn()
  if (command === 'time') return timeOfGet(Number(argument))
  if (command === 'connect') return connectAndClose(Number(argument))
  return `no such command: ${command}`
}

async function nextTurn(): Promise<string> {
  if (turns.length === 0) await new Promise<void>(resolve => (awaitTurn = resolve))
  return turns.shift() ?? ''
}

function timeOfGet(count: number): string {
  let sum = 0
  let startNs = 0n
  for (let run = -count; run < count; run++) {
    if (run === 0) startNs = process.hrtime.bigint()
    sum += konor.get('rate-limit', 1)
  }
  const ns = Number(process.hrtime.bigint() - startNs) / count
  // Use the sum, so that the compiler cannot eliminate the reads.
  return sum === 0 ? 'nothing was read' : ns.toFixed(1)
}

async function connectAndClose(count: number): Promise<string> {
  for (let run = 0; run < count; run++) {
    const other = await connect({ group, process: `${process_}-${run}` })
    await other.close()
  }
  return 'done'
}

async function respond(status: number, path = '/', delayMs = 0): Promise<string> {
  const { createServer, get } = await import('node:http')
  const server = createServer((_, response) => {
    response.writeHead(status).flushHeaders()
    setTimeout(() => response.end(), delayMs)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  await once(
    get({ host: '127.0.0.1', port, path, agent: false }, response => response.resume()),
    'close',
  )
  await once(server.close(), 'close')
  return 'done'
}
