// The hold reads the originals from the API server's cache. On a busy machine, that cache can lag behind Helm's next
// write, and the upgrade is then not held (ADR 0073). This proxy excludes that case.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { pipeline } from 'node:stream/promises'
import type { KubernetesApi } from '../../simulations/kit/kubernetes-api.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../../simulations/kit/teardown-context.test.kit.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { releaseOf } from './release-record.ts'

const DEPLOYMENT = /^\/apis\/apps\/v1\/namespaces\/([^/]+)\/deployments\/[^/?]+/

/** Returns a URL of the API at which a write of a Deployment waits until the cache has `config` and `secrets`. */
export async function startCacheBarrier(t: TeardownContext, kube: KubernetesApi): Promise<string> {
  const { clusters, users } = JSON.parse(readFileSync(kube.kubeconfig, 'utf8'))
  const forward = async (incoming: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method, url = '' } = incoming
    const [path, namespace] = DEPLOYMENT.exec(url) ?? []
    if (method !== 'GET' && path && namespace)
      await Promise.all([
        pollUntil('the cache has the ConfigMap', () => isMapCached(kube, path, namespace)),
        pollUntil('the cache has the Secret', () => isSecretCached(kube, namespace)),
      ])
    const headers = { ...incoming.headers, authorization: `Bearer ${users[0].user.token}` }
    const sent = request(clusters[0].cluster.server + url, { method, headers, rejectUnauthorized: false })
    const [answer] = (await once(incoming.pipe(sent), 'response')) as [IncomingMessage]
    await pipeline(answer, response.writeHead(answer.statusCode ?? 500, answer.headers))
  }
  const server = createServer(
    (incoming, response) => void forward(incoming, response).catch(() => response.destroy()),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** A forced release writes the cached edition onto the Deployment, so its dry run reveals that edition. */
async function isMapCached(kube: KubernetesApi, deployment: string, namespace: string): Promise<boolean> {
  const map = await kube.call<KubeObject>('GET', `/api/v1/namespaces/${namespace}/configmaps/config`)
  const forced = await kube.call<KubeObject>(
    'PATCH',
    `${deployment}?dryRun=All&fieldManager=kubectl-annotate`,
    {
      metadata: { annotations: { 'konorkestra/release': 'probe' } },
    },
  )
  return Object.entries(forced?.metadata.annotations ?? {})
    .filter(([key]) => key.startsWith('konorkestra/released-'))
    .every(([, text]) => map !== undefined && text.startsWith(`${releaseOf(map, undefined).edition},`))
}

/** A dry run on the parameter returns the cached edition. The parameter does not exist before the policy. */
async function isSecretCached(kube: KubernetesApi, namespace: string): Promise<boolean> {
  const base = `/api/v1/namespaces/${namespace}`
  const secret = await kube.call<KubeObject>('GET', `${base}/secrets/secrets`)
  const answer = await kube.call<KubeObject>(
    'PATCH',
    `${base}/serviceaccounts/config-konor-current?dryRun=All`,
    {
      metadata: { annotations: { 'konorkestra/secrets': 'secrets' } },
    },
  )
  if (secret === undefined || answer === undefined) return true
  const { edition } = releaseOf(secret, undefined)
  return answer.metadata.annotations?.['konorkestra/secrets'] === `secrets,secrets=${edition}`
}
