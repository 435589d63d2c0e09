import { copyFileSync, existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { canIsolateNetwork, isolatedNetwork } from '../../../simulations/kit/isolated-network.test.kit.ts'
import { type KubernetesApi, missingForKubernetes } from '../../../simulations/kit/kubernetes-api.test.kit.ts'
import { selfSigned } from '../../../simulations/kit/self-signed.test.kit.ts'
import { findProgram } from '../../../simulations/kit/system-program.test.kit.ts'
import type { TeardownContext } from '../../../simulations/kit/teardown-context.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { type Compose, serveFunction } from './composition-function.test.kit.ts'
import { LONG } from './engines.test.kit.ts'

const GROUP = 'apiextensions.crossplane.io'
const FUNCTION = 'function-test'
const crossplane = findProgram('crossplane') ?? ''
/** Crossplane's CLI has the same name as its controller. Only the controller is installed with this folder. */
const CRDS = join(dirname(crossplane), 'crossplane-crds')

/** Returns why the tests with Crossplane cannot run, or undefined if they can. */
export function missingForCrossplane(): string | undefined {
  if (crossplane === '' || !existsSync(CRDS))
    return 'The tests with Crossplane need its controller on the PATH, and its CRDs: see docs/CONTRIBUTING.md.'
  return canIsolateNetwork() && findProgram('openssl') !== undefined
    ? missingForKubernetes()
    : 'The tests with Crossplane need openssl, ip, nsenter and Linux with user namespaces.'
}

/**
 * Starts Crossplane's core controllers. `compose` serves two kinds of `test.example/v1`: the namespaced composite
 * `Postgres`, and the claim `LegacyPostgres`.
 */
export async function startCrossplane(t: TeardownContext, api: KubernetesApi, compose: Compose) {
  const folder = tempDir(t)
  const start = await isolatedNetwork(t, api)
  for (const command of [['create'], ['wait', '--for=condition=Established', '--timeout=2m']]) {
    const ran = start('kubectl', [...command, `--filename=${CRDS}`])
    if ((await ran.exited).code !== 0) throw new Error(ran.describe())
  }

  // Both sides use one certificate. A Unix socket is reachable from the controller's network namespace.
  const tls = selfSigned('openssl', folder)
  for (const name of ['ca.crt', 'tls.crt']) copyFileSync(tls.certFile, join(folder, name))
  copyFileSync(tls.keyFile, join(folder, 'tls.key'))
  await serveFunction(t, join(folder, 'function.sock'), tls, compose)
  const controller = start(crossplane, ['core', 'start'], {
    ENABLE_WEBHOOKS: 'false',
    PACKAGE_RUNTIME: 'External',
    TLS_CLIENT_CERTS_DIR: folder,
    XPKG_CACHE_DIR: folder,
  })
  await installFunction(api, `unix://${join(folder, 'function.sock')}`)
  await defineComposite(api, 'v2', 'Postgres', { scope: 'Namespaced' })
  await defineComposite(api, 'v1', 'XLegacyPostgres', { claimNames: namesOfKind('LegacyPostgres') })
  for (const plural of ['postgreses', 'legacypostgreses'])
    await controller.waitUntil(
      `it serves ${plural}`,
      () => api.call('GET', `/apis/test.example/v1/${plural}`),
      LONG,
    )
}

/** Crossplane needs only the endpoint of an active revision. It does not pull the package of a paused one. */
async function installFunction(api: KubernetesApi, endpoint: string): Promise<void> {
  const revisions = '/apis/pkg.crossplane.io/v1/functionrevisions'
  await api.call('POST', revisions, {
    apiVersion: 'pkg.crossplane.io/v1',
    kind: 'FunctionRevision',
    metadata: {
      name: FUNCTION,
      labels: { 'pkg.crossplane.io/package': FUNCTION },
      annotations: { 'crossplane.io/paused': 'true' },
    },
    spec: { desiredState: 'Active', image: `127.0.0.1:1/${FUNCTION}:v1`, revision: 1 },
  })
  await api.call('PATCH', `${revisions}/${FUNCTION}/status`, {
    status: { endpoint, capabilities: ['composition'] },
  })
}

function namesOfKind(kind: string): { readonly kind: string; readonly plural: string } {
  return { kind, plural: `${kind.toLowerCase()}es` }
}

async function defineComposite(
  api: KubernetesApi,
  version: string,
  kind: string,
  more: object,
): Promise<void> {
  const names = namesOfKind(kind)
  const strings = (...fields: string[]) => ({
    type: 'object',
    properties: Object.fromEntries(fields.map(name => [name, { type: 'string' }])),
  })
  const properties = { spec: strings('size', 'image'), status: strings('host') }
  const schema = { openAPIV3Schema: { type: 'object', properties } }
  await api.call('POST', `/apis/${GROUP}/${version}/compositeresourcedefinitions`, {
    apiVersion: `${GROUP}/${version}`,
    kind: 'CompositeResourceDefinition',
    metadata: { name: `${names.plural}.test.example` },
    spec: {
      group: 'test.example',
      names,
      versions: [{ name: 'v1', served: true, referenceable: true, schema }],
      ...more,
    },
  })
  await api.call('POST', `/apis/${GROUP}/v1/compositions`, {
    apiVersion: `${GROUP}/v1`,
    kind: 'Composition',
    metadata: { name: names.plural },
    spec: {
      compositeTypeRef: { apiVersion: 'test.example/v1', kind },
      mode: 'Pipeline',
      pipeline: [{ step: 'compose', functionRef: { name: FUNCTION } }],
    },
  })
}
