import { randomBytes } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Transport } from '../../../agent/kube-sync/kube-api.ts'
import type { CentralPods } from './setup-plan.ts'

const TIMEOUT_MS = 30_000
/** The image has no `cat`. */
const PRINT_KEY = ['node', '-p', "fs.readFileSync(process.env.KONOR_DATA + '/admin.key', 'utf8')"]
const STANDARD_OUTPUT = 1
const BINARY_FRAME = 2

/** Reads `admin.key` from the first central that has it, as `kubectl exec` would. */
export async function readRootKey(transport: Transport, { namespace, pods }: CentralPods): Promise<string> {
  const query = PRINT_KEY.map(word => `&command=${encodeURIComponent(word)}`).join('')
  let failure = new Error('the plan names no pod')
  for (const pod of pods) {
    const path = `/api/v1/namespaces/${namespace}/pods/${pod}/exec?container=central&stdout=true${query}`
    try {
      const key = standardOutputOf(await execute(transport, path)).trim()
      if (key !== '') return key
      throw new Error('central has not started, or has no admin.key')
    } catch (cause) {
      const message = `cannot read the root key in the pod ${namespace}/${pod}: ${(cause as Error).message}`
      failure = new KonorError('KONOR_KUBE_UNAVAILABLE', message, {
        help: "Check central's pod. If the cluster forbids pods/exec, set setup.keySecret.",
      })
    }
  }
  throw failure
}

/** Resolves with everything that the API server sends on the WebSocket until it closes. */
function execute(transport: Transport, path: string): Promise<Buffer> {
  const headers = {
    connection: 'Upgrade',
    upgrade: 'websocket',
    'sec-websocket-version': '13',
    'sec-websocket-key': randomBytes(16).toString('base64'),
    'sec-websocket-protocol': 'v4.channel.k8s.io',
  }
  return new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    transport({ path, headers, signal })
      .on('error', reject)
      .on('response', response => {
        text(response)
          .then(body => reject(new Error((JSON.parse(body) as { message?: string }).message)))
          .catch(() => reject(new Error(`HTTP status ${response.statusCode}`)))
      })
      .on('upgrade', (_, socket: Duplex, head: Buffer) => {
        signal.addEventListener('abort', () => socket.destroy(new Error('the command did not end')))
        buffer(socket).then(rest => resolve(Buffer.concat([head, rest])), reject)
      })
      .end()
  })
}

/** Parses a server's frames (RFC 6455, section 5.2) of less than 64 KiB. A payload starts with its stream's number. */
function standardOutputOf(frames: Buffer): string {
  let output = ''
  for (let at = 0; at < frames.length;) {
    const short = frames.readUInt8(at + 1)
    const [start, length] = short < 126 ? [at + 2, short] : [at + 4, frames.readUInt16BE(at + 2)]
    if (start + length > frames.length) throw new Error('the connection ended early')
    if ((frames.readUInt8(at) & 0x0f) === BINARY_FRAME && frames[start] === STANDARD_OUTPUT)
      output += frames.toString('utf8', start + 1, start + length)
    at = start + length
  }
  return output
}
