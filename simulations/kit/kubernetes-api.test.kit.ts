import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { ChildProgram } from './child-program.test.kit.ts'
import { freePort } from './free-port.test.kit.ts'
import { pollUntil } from './poll-until.test.kit.ts'
import { findProgram } from './system-program.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'

const PROGRAMS = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kubectl', 'helm']
const START_TIMEOUT_MS = 150_000

export type Flags = Readonly<Record<string, string | number>>
type Start = (program: string, flags: Flags) => ChildProgram

export interface KubernetesApi {
  readonly kubeconfig: string
  /**
   * Calls the API. A `PATCH` body is a merge patch by the field manager `by-hand`. Returns undefined on 404 and throws
   * on other errors.
   */
  call<Answer>(method: string, path: string, body?: object): Promise<Answer | undefined>
}

/** Returns a message that lists the missing programs for Kubernetes tests, or undefined if none are missing. */
export function missingForKubernetes(): string | undefined {
  const missing = PROGRAMS.filter(name => findProgram(name) === undefined)
  if (missing.length === 0) return undefined
  return `The tests with Kubernetes need ${missing.join(', ')} on the PATH: docs/CONTRIBUTING.md explains how to install them.`
}

/**
 * Starts a real API server on loopback, with the garbage collector and `controllers`. The collector discovers new
 * kinds only twice a minute, so it starts after `definitions` are created.
 */
export async function startKubernetes(
  t: TeardownContext,
  definitions: readonly object[],
  controllers: readonly string[] = [],
  flags: Flags = {},
): Promise<KubernetesApi> {
  const start: Start = (name, own) => new ChildProgram(t, findProgram(name) ?? name, flagsOf(own))
  const { server, url, token, kubeconfig } = await startApiServer(tempDir(t), start, {
    address: '127.0.0.1',
    flags: { 'endpoint-reconciler-type': 'none', 'service-cluster-ip-range': '10.0.0.0/24', ...flags },
  })
  const call = callerOf(url, token)
  const isUp = () => call('GET', '/api/v1/namespaces/default').catch(() => undefined)
  await pollUntil('the API server answers', isUp, {
    timeoutMs: START_TIMEOUT_MS,
    onTimeout: () => server.stderr,
  })
  for (const one of definitions)
    await call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', one)
  start('kube-controller-manager', {
    kubeconfig,
    'secure-port': 0,
    'leader-elect': 'false',
    controllers: ['garbagecollector', ...controllers].join(),
  })
  return { kubeconfig, call }
}

export function flagsOf(flags: Flags): readonly string[] {
  return Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
}

/** Starts etcd and an API server at `address`, with their files in `folder`. Does not wait until they are ready. */
export async function startApiServer(
  folder: string,
  start: Start,
  { address, flags }: { readonly address: string; readonly flags: Flags },
) {
  const file = (name: string, content: string | Buffer): string => {
    writeFileSync(join(folder, name), content, { mode: 0o600 })
    return join(folder, name)
  }
  const [store, peer] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`]
  const [port, token] = [await freePort(), randomUUID()]
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 })
  const key = file('key.pem', privateKey.export({ type: 'pkcs1', format: 'pem' }))
  start('etcd', {
    'data-dir': join(folder, 'etcd'),
    'listen-client-urls': store,
    'advertise-client-urls': store,
    'listen-peer-urls': peer,
    'initial-advertise-peer-urls': peer,
    'initial-cluster': `default=${peer}`,
  })
  const server = start('kube-apiserver', {
    'etcd-servers': store,
    'secure-port': port,
    'bind-address': address,
    'advertise-address': address,
    'cert-dir': join(folder, 'certs'),
    'service-account-issuer': 'konor-test',
    'service-account-key-file': key,
    'service-account-signing-key-file': key,
    'feature-gates': 'MutatingAdmissionPolicy=true',
    'runtime-config': 'admissionregistration.k8s.io/v1beta1=true',
    ...flags,
    'token-auth-file': file('tokens.csv', `${token},admin,admin,system:masters\n`),
  })
  const cluster = { server: `https://${address}:${port}`, 'insecure-skip-tls-verify': true }
  const config = {
    clusters: [{ name: 'test', cluster }],
    users: [{ name: 'test', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    'current-context': 'test',
  }
  const kubeconfig = file('kubeconfig', JSON.stringify({ apiVersion: 'v1', kind: 'Config', ...config }))
  return { server, url: cluster.server, token, kubeconfig }
}

function callerOf(server: string, token: string): KubernetesApi['call'] {
  return (method, path, body) =>
    new Promise((resolve, reject) => {
      const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
      const headers = { authorization: `Bearer ${token}`, 'content-type': type, 'user-agent': 'by-hand' }
      request(server + path, { method, headers, rejectUnauthorized: false }, response => {
        const { statusCode = 500 } = response
        const read = (responseText: string) =>
          statusCode === 404
            ? resolve(undefined)
            : statusCode < 300
              ? resolve(JSON.parse(responseText))
              : reject(new Error(responseText))
        text(response).then(read).catch(reject)
      })
        .on('error', reject)
        .end(body && JSON.stringify(body))
    })
}
