// A standalone Pulumi provider for the database of `../modules.test.kit.ts`, because real providers need a download.
// It implements the minimum of gRPC and `provider.proto`, whose field numbers appear below. All its properties are
// strings.
import { spawnSync } from 'node:child_process'
import { appendFileSync, existsSync, readFileSync, rmSync } from 'node:fs'
import { connect, createServer } from 'node:http2'
import type { AddressInfo } from 'node:net'
import process from 'node:process'
import { buffer } from 'node:stream/consumers'
import { MAKE, PASSWORD } from '../modules.test.kit.ts'

type Properties = Readonly<Record<string, string>>
type Fields = readonly Buffer[]
type Message = (number: number) => Fields

const TEXT = { type: 'string' }
const INPUTS = { world: TEXT, size: TEXT, note: TEXT }
const SCHEMA = {
  name: 'world',
  provider: { inputProperties: { token: TEXT } },
  resources: {
    'world:index:Database': {
      inputProperties: INPUTS,
      properties: { ...INPUTS, password: { ...TEXT, secret: true } },
    },
  },
}
const [INFO, WARNING] = [1, 2]
const GRPC = { 'content-type': 'application/grpc' }
const [DIFF_NONE, DIFF_SOME] = [1, 2]
const [OK, UNKNOWN, UNIMPLEMENTED] = ['0', '2', '12']

let token: string | undefined

const METHODS: Readonly<Record<string, (request: Message) => Fields | Promise<Fields>>> = {
  GetPluginInfo: () => [field(1, '1.0.0')],
  GetSchema: () => [field(1, JSON.stringify(SCHEMA))],
  Configure(request) {
    token = propertiesIn(request(2))['token']
    return []
  },
  Cancel: () => [],
  async Check(request) {
    if (propertiesIn(request(3))['size'] === 'tiny') await log(Buffer.from('tiny is deprecated'), WARNING)
    return request(3).map(news => field(1, news))
  },
  Diff(request) {
    const [olds, news] = [propertiesIn(request(3)), propertiesIn(request(4))]
    const changed = Object.keys(INPUTS).filter(name => olds[name] !== news[name])
    return [
      ...changed.filter(name => name === 'size').map(name => field(1, name)),
      Buffer.from([4 << 3, changed.length > 0 ? DIFF_SOME : DIFF_NONE]),
      ...changed.map(name => field(5, name)),
    ]
  },
  async Create(request) {
    const given = propertiesIn(request(2))
    const env = { ...process.env, W: given['world'] }
    const made = spawnSync('/bin/sh', ['-c', MAKE.replace('$PPID', String(process.ppid))], { env })
    await log(made.stdout)
    if (made.status !== 0) throw new Error(made.stderr.toString())
    return [field(1, 'db-1'), field(2, struct({ ...given, password: PASSWORD }))]
  },
  Read(request) {
    // An import has no state. Its ID is the `world` folder.
    const id = String(request(1)[0])
    const noted = { world: id, size: 'small', note: 'none', ...propertiesIn(request(3)) }
    checkToken(noted.world)
    if (existsSync(`${noted.world}/gone`)) return []
    const byHand = existsSync(`${noted.world}/tampered`) ? { note: 'by hand' } : {}
    const inputs = { world: noted.world, size: noted.size, note: noted.note, ...byHand }
    return [field(1, id), field(2, struct({ ...noted, ...byHand })), field(3, struct(inputs))]
  },
  Update(request) {
    const given = propertiesIn(request(4))
    rmSync(`${given['world']}/tampered`, { force: true })
    return [field(1, struct({ ...given, password: PASSWORD }))]
  },
  Delete(request) {
    checkToken(propertiesIn(request(3))['world'])
    appendFileSync(`${propertiesIn(request(3))['world']}/effects`, 'destroyed\n')
    return []
  },
}

/** If the `world` folder has a `token` file, only a provider with that token may read and delete. */
function checkToken(world: string | undefined): void {
  const file = `${world}/token`
  if (existsSync(file) && readFileSync(file, 'utf8') !== token) throw new Error('the token has expired')
}

function field(number: number, content: string | Buffer): Buffer {
  const bytes = Buffer.from(content)
  const head = [(number << 3) | 2]
  let rest = bytes.length
  for (; rest > 127; rest >>= 7) head.push((rest & 127) | 128)
  return Buffer.concat([Buffer.from([...head, rest]), bytes])
}

function struct(properties: Properties): Buffer {
  const entries = Object.entries(properties).map(([name, text]) =>
    Buffer.concat([field(1, name), field(2, field(3, text))]),
  )
  return Buffer.concat(entries.map(entry => field(1, entry)))
}

/** Decodes the length-delimited fields of a protobuf message and skips numeric fields. */
function messageIn(bytes: Buffer = Buffer.alloc(0)): Message {
  const fields: [number, Buffer][] = []
  let at = 0
  const varint = (): number => {
    const byte = bytes[at++] ?? 0
    return byte < 128 ? byte : (byte & 127) + 128 * varint()
  }
  while (at < bytes.length) {
    const tag = varint()
    const length = tag % 8 === 1 ? 8 : varint()
    if (tag % 8 === 2) fields.push([tag >> 3, bytes.subarray(at, at + length)])
    if (tag % 8 !== 0) at += length
  }
  return number => fields.filter(([one]) => one === number).map(([, content]) => content)
}

function propertiesIn([bytes]: Fields): Properties {
  const entries = messageIn(bytes)(1).map(entry => messageIn(entry))
  return Object.fromEntries(
    entries.map(entry => [String(entry(1)[0]), String(messageIn(entry(2)[0])(3)[0] ?? '')]),
  )
}

function framed(fields: Fields): Buffer {
  const frame = Buffer.concat([Buffer.alloc(5), ...fields])
  frame.writeUInt32BE(frame.length - 5, 1)
  return frame
}

/** A provider's last argument is the address of the Pulumi engine. */
async function log(message: Buffer, severity = INFO): Promise<void> {
  const session = connect(`http://${process.argv.at(-1)}`)
  const call = session.request({ ':method': 'POST', ':path': '/pulumirpc.Engine/Log', ...GRPC })
  await buffer(call.end(framed([Buffer.from([1 << 3, severity]), field(2, message)])))
  session.close()
}

async function handle(path: string, body: Buffer) {
  const method = METHODS[path.replace('/pulumirpc.ResourceProvider/', '')]
  if (method === undefined) return { status: UNIMPLEMENTED, words: '', frame: '' }
  try {
    return { status: OK, words: '', frame: framed(await method(messageIn(body.subarray(5)))) }
  } catch (thrown) {
    return { status: UNKNOWN, words: (thrown as Error).message, frame: '' }
  }
}

const server = createServer((request, response) => {
  void (async () => {
    const { status, words: message, frame } = await handle(request.url, await buffer(request))
    response.addTrailers({ 'grpc-status': status, 'grpc-message': encodeURIComponent(message) })
    response.writeHead(200, GRPC).end(frame)
  })()
})
server.listen(0, '127.0.0.1', () => console.log(String((server.address() as AddressInfo).port)))
process.on('SIGINT', () => process.exit(0))
