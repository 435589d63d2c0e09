import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync } from 'node:fs'
import { type ClientRequest, type IncomingMessage, request, type RequestOptions } from 'node:http'
import { request as requestOverTls } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { RequestPacing } from './request-pacing.ts'

const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount'
const REQUEST_TIMEOUT_MS = 15_000
const RESPONSE_BYTES_MAX = 128 * 2 ** 20
/** Repeating a write with one of these statuses cannot help. */
const REFUSALS: ReadonlySet<number> = new Set([400, 403, 413, 422])
/** The shell reads from our pipe, so the proxy ends whenever this process does. */
const PROXY_SCRIPT = `exec 3<&0
kubectl proxy --unix-socket="$1/api" & proxy=$!
(read -r _ <&3; kill $proxy) >/dev/null 2>&1 &
wait $proxy; rm -r "$1"`

/** The user agent, from which Kubernetes derives the field manager. */
export const MANAGER = 'konor-kube-sync'

export interface KubeResponse extends KubeObject {
  readonly metadata: KubeObject['metadata'] & { readonly continue?: string }
  readonly items?: readonly KubeObject[]
  /** The only field in the response to a read of a pod's log. */
  readonly log?: string
}

/**
 * Calls the API. `PATCH` takes a JSON patch, or an object for a server-side apply. Resolves with undefined if the
 * object is missing, already exists or has changed meanwhile.
 * Throws `KONOR_KUBE_REFUSED` and `KONOR_KUBE_UNAVAILABLE`, with the HTTP `status` in the details.
 */
export type KubeApi = (method: string, path: string, body?: object) => Promise<KubeResponse | undefined>

export type Transport = (options: RequestOptions) => ClientRequest

/** Sends requests as the pod's service account. Returns undefined outside a pod. */
export function podTransport(): Transport | undefined {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port, KUBECONFIG } = process.env
  if (KUBECONFIG || !host || !existsSync(`${SERVICE_ACCOUNT}/token`)) return undefined
  // The kubelet rotates these files.
  const read = (name: string): string => readFileSync(join(SERVICE_ACCOUNT, name), 'utf8')
  return options => {
    const headers = { ...(options.headers as object), authorization: `Bearer ${read('token').trim()}` }
    return requestOverTls({ ...options, host, port, headers, ca: read('ca.crt') })
  }
}

/** Uses the pod's service account. Elsewhere it uses `kubectl proxy`, which supports every kind of kubeconfig. */
export async function openKubeApi(signal: AbortSignal, clock: Clock): Promise<KubeApi> {
  const inPod = podTransport()
  if (inPod !== undefined) return apiOver(clock, inPod)
  let socketPath = await startProxy(signal)
  let restarting: Promise<string> | undefined
  const api = apiOver(clock, options => request({ ...options, socketPath }))
  return async (method, path, body) => {
    if (!existsSync(socketPath) && !signal.aborted)
      socketPath = await (restarting ??= startProxy(signal).finally(() => (restarting = undefined)))
    return api(method, path, body)
  }
}

/** Resolves with the path of a socket that only this user can open. */
async function startProxy(signal: AbortSignal): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'konor-kube-'))
  const proxy = spawn('/bin/sh', ['-c', PROXY_SCRIPT, 'sh', folder], { detached: true })
  let errors = ''
  proxy.stderr.on('data', (chunk: Buffer) => (errors = (errors + chunk.toString()).slice(-500)))
  signal.addEventListener('abort', () => proxy.stdin.destroy(), { once: true })
  return new Promise((resolve, reject) => {
    const fail = (why: string): void =>
      reject(new KonorError('KONOR_KUBE_UNAVAILABLE', `cannot start kubectl proxy: ${why.trim()}`))
    proxy.stdout.on('data', () => resolve(join(folder, 'api')))
    proxy.once('error', ({ message }) => fail(message)).once('close', () => fail(errors))
  })
}

export function apiOver(clock: Clock, transport: Transport): KubeApi {
  const pacing = new RequestPacing(clock)
  return async (method, path, body) => {
    pacing.throwIfPaused()
    const what = `${method} ${path.replace(/^.*?\/namespaces\/|\?.*/g, '')}`
    const isRead = method === 'GET'
    // A write can fail in the webhook of one namespace, events can have their own storage, and a log needs its node.
    const isLog = path.includes('/log?')
    const pausesAll = isRead && !isLog && !path.includes('/events?')
    const { status, text, retryAfter } = await exchange(transport, method, path, body).catch(
      (cause: Error) => {
        const error = new KonorError('KONOR_KUBE_UNAVAILABLE', `${what} failed: ${cause.message}`, { cause })
        if (pausesAll) pacing.recordFailure(error)
        throw error
      },
    )
    if (status < 300) pacing.recordSuccess()
    if (status < 300 && isLog) return { log: text } as KubeResponse
    const response = parsed(text)
    // A quota can also make a creation conflict.
    if (method === 'POST' ? response?.reason === 'AlreadyExists' : status === 404 || status === 409)
      return undefined
    if (status < 300 && response !== undefined) return response
    // An admission webhook may quote the Secret that it denies.
    const why = !isRead && /\/secrets(\/|$)/.test(path) ? response?.reason : response?.message
    const error = new KonorError(
      !isRead && REFUSALS.has(status) ? 'KONOR_KUBE_REFUSED' : 'KONOR_KUBE_UNAVAILABLE',
      `${what} failed: ${why ?? `HTTP status ${status}`}`,
      { details: { status } },
    )
    if (status === 429 || (status >= 500 && (pausesAll || retryAfter !== undefined)))
      pacing.recordFailure(error, retryAfter)
    throw error
  }
}

/** Discards the parser's error, which quotes the text. */
function parsed(text: string): (KubeResponse & { reason?: string; message?: string }) | undefined {
  try {
    return JSON.parse(text) as KubeResponse
  } catch {
    return undefined
  }
}

async function exchange(
  transport: Transport,
  method: string,
  path: string,
  body: object | undefined,
): Promise<{ status: number; text: string; retryAfter: string | undefined }> {
  const json = body === undefined ? '' : JSON.stringify(body)
  const patchType = Array.isArray(body) ? 'application/json-patch+json' : 'application/apply-patch+yaml'
  const headers = {
    'user-agent': MANAGER,
    'content-type': method === 'PATCH' ? patchType : 'application/json',
    'content-length': Buffer.byteLength(json),
    // Only the names of the copies are needed, and each can have 1 MiB of data.
    accept: `application/json${path.includes('/configmaps?labelSelector=') ? ';as=PartialObjectMetadataList;g=meta.k8s.io;v=v1' : ''}`,
  }
  // The admission policy holds the writes of every other field manager.
  const query =
    method === 'PATCH' && path.startsWith('/apis/apps/') && !path.includes('?')
      ? `?fieldManager=${MANAGER}`
      : ''
  const sent = transport({
    method,
    path: path + query,
    headers,
    signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
  })
  const [response] = (await once(sent.end(json), 'response')) as [IncomingMessage]
  sent.on('error', error => response.destroy(error))
  const chunks: Buffer[] = []
  let sizeBytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    sizeBytes += chunk.length
    if (sizeBytes > RESPONSE_BYTES_MAX) throw new Error(`the response exceeds ${RESPONSE_BYTES_MAX} bytes`)
    chunks.push(chunk)
  }
  return {
    status: response.statusCode ?? 500,
    text: Buffer.concat(chunks).toString(),
    retryAfter: response.headers['retry-after'],
  }
}
