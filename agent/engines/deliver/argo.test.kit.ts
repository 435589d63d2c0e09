import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import process from 'node:process'
import type { TestFn } from 'ava'
import type { ChildProgram } from '../../../simulations/kit/child-program.test.kit.ts'
import { canIsolateNetwork, isolatedNetwork } from '../../../simulations/kit/isolated-network.test.kit.ts'
import {
  type KubernetesApi,
  missingForKubernetes,
  startKubernetes,
} from '../../../simulations/kit/kubernetes-api.test.kit.ts'
import { findProgram } from '../../../simulations/kit/system-program.test.kit.ts'
import type { TeardownContext } from '../../../simulations/kit/teardown-context.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import type { Application } from './application.ts'

const API_VERSION = 'argoproj.io/v1alpha1'
export const APPLICATIONS = `/apis/${API_VERSION}/namespaces/argocd/applications`
export const PROJECTS = `/apis/${API_VERSION}/namespaces/argocd/appprojects`
/** Argo CD also processes the Applications in this namespace. */
export const TEAM_NAMESPACE = 'shop-argo'
export const LONG = { timeoutMs: 240_000, intervalMs: 250 }

const SETTINGS = {
  // The standard installation excludes these kinds too.
  'resource.exclusions': "[{ apiGroups: ['*'], kinds: [Endpoints, EndpointSlice, Lease] }]",
  // No pod runs here, so a test chooses the health with the `size` of a ConfigMap.
  'resource.customizations.health.ConfigMap': `local of = { stuck = "Progressing", sick = "Degraded" }
return { status = of[(obj.data or {}).size or ""] or "Healthy" }`,
}

/** A real API server with the real application controller and repo server. */
export interface ArgoCluster extends KubernetesApi {
  applications(): Promise<readonly Application[]>
  /** Returns the commit of each successful sync of an Application, oldest first. */
  syncsOf(name: string): Promise<readonly (string | undefined)[]>
  /** Creates a project that allows everything. */
  addProject(name: string): Promise<unknown>
  /** Freezes the controller, so its last status stays in place. */
  pause(): void
  resume(): void
  withoutRepoServer(work: () => Promise<unknown>): Promise<void>
}

/** Returns why the tests with Argo CD cannot run, or undefined if they can. */
export function missingForArgo(): string | undefined {
  const missing = ['argocd', 'redis-server', 'ip', 'nsenter'].filter(name => findProgram(name) === undefined)
  if (missing.length > 0)
    return `The tests with Argo CD need ${missing.join(', ')} on the PATH: docs/CONTRIBUTING.md explains how to install them.`
  return canIsolateNetwork()
    ? missingForKubernetes()
    : 'The tests with Argo CD need Linux with user namespaces.'
}

/** Starts one cluster for the tests of a file. */
export function argoTests(test: TestFn, controllers: readonly string[] = []) {
  const missing = missingForArgo()
  const teardowns: (() => void | Promise<void>)[] = []
  const argo = {} as ArgoCluster
  test.before(async () => {
    if (missing === undefined)
      Object.assign(argo, await startArgoCluster({ teardown: one => teardowns.unshift(one) }, controllers))
  })
  test.after.always(async () => {
    for (const one of teardowns) await one()
  })
  return {
    argo,
    withArgo: missing === undefined ? test : testWithout(missing),
    aloneWithArgo: missing === undefined ? test.serial : testWithout(missing),
  }
}

/** Runners that start later use this cluster. */
export async function startArgoCluster(
  t: TeardownContext,
  controllers: readonly string[] = [],
): Promise<ArgoCluster> {
  const api = await startKubernetes(t, ['Application', 'AppProject'].map(definitionOf), controllers)
  process.env['KUBECONFIG'] = api.kubeconfig
  // The controller serves its metrics on every interface.
  const start = await isolatedNetwork(t, api)
  const env = {
    ARGOCD_FAKE_IN_CLUSTER: 'true',
    ARGOCD_GPG_ENABLED: 'false',
    ARGOCD_ASK_PASS_SOCK: join(tempDir(t), 'askpass.sock'),
    ARGOCD_IGNORE_NORMALIZER_JQ_TIMEOUT: '1m',
  }
  const labels = { 'app.kubernetes.io/part-of': 'argocd' }
  for (const name of ['argocd', TEAM_NAMESPACE])
    await api.call('POST', '/api/v1/namespaces', { metadata: { name } })
  await api.call('POST', '/api/v1/namespaces/argocd/configmaps', {
    metadata: { name: 'argocd-cm', labels },
    data: SETTINGS,
  })
  await api.call('POST', '/api/v1/namespaces/argocd/secrets', {
    metadata: { name: 'argocd-secret', labels },
    stringData: { 'server.secretkey': randomUUID() },
  })
  await start('redis-server', ['--bind', '127.0.0.1', '--save', '']).waitForOutput(/Ready to accept/, LONG)
  const startServer = async (name: string, ready: RegExp, ...args: string[]): Promise<ChildProgram> => {
    const server = start('argocd', ['--redis=127.0.0.1:6379', ...args], { ...env, ARGOCD_BINARY_NAME: name })
    await server.waitForOutput(ready, LONG)
    return server
  }
  const startRepoServer = () => startServer('argocd-repo-server', /is listening on/, '--disable-tls')
  let repoServer = await startRepoServer()
  const addProject = (name: string) => api.call('POST', PROJECTS, projectOf(name))
  await addProject('default')
  const controller = await startServer(
    'argocd-application-controller',
    /Starting secretInformer/,
    '--namespace=argocd',
    `--application-namespaces=${TEAM_NAMESPACE}`,
    '--repo-server=127.0.0.1:8081',
    '--repo-server-plaintext',
  )
  return {
    ...api,
    addProject,
    applications: async () =>
      (await api.call<{ items: Application[] }>('GET', `/apis/${API_VERSION}/applications`))?.items ?? [],
    async syncsOf(name) {
      const application = await api.call<Application>('GET', `${APPLICATIONS}/${name}`)
      return (application?.status?.history ?? []).map(({ revision }) => revision)
    },
    pause: () => controller.signal('SIGSTOP'),
    resume: () => controller.signal('SIGCONT'),
    async withoutRepoServer(work) {
      await repoServer.kill()
      try {
        await work()
      } finally {
        repoServer = await startRepoServer()
      }
    },
  }
}

/** Like Argo CD's own definitions, it has no status subresource. Unlike them, it validates nothing. */
function definitionOf(kind: string): object {
  const plural = `${kind.toLowerCase()}s`
  const openAPIV3Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.argoproj.io` },
    spec: {
      group: 'argoproj.io',
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name: 'v1alpha1', served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  }
}

function projectOf(name: string): object {
  const spec = {
    sourceRepos: ['*'],
    sourceNamespaces: [TEAM_NAMESPACE],
    destinations: [{ server: '*', namespace: '*' }],
    clusterResourceWhitelist: [{ group: '*', kind: '*' }],
  }
  return { apiVersion: API_VERSION, kind: 'AppProject', metadata: { name }, spec }
}
