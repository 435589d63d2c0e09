import type { JobView } from '../../runtime/core/contract/views.ts'
import { flagEntry, splitEntry } from '../../runtime/core/manifest/flags/flag.test.kit.ts'
import { CrashCluster, manifest } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'
import { type Fleet, createRequester } from './fleet.ts'

const SERVICES =
  `accounts ads analytics auth billing cart catalog chat checkout coupons delivery exports feeds fraud
  gateway gift-cards images inventory invoices ledger loyalty mail maps media notifications orders payments payouts
  pricing profiles ratings recommendations refunds reports returns search shipping support tax warehouse`.split(
    /\s+/,
  )
const ENVIRONMENTS = ['dev', 'staging', 'prod'] as const
const NODES = [
  { name: 'staging-1', env: 'staging', region: 'us' },
  { name: 'prod-eu-1', env: 'prod', region: 'eu' },
  { name: 'prod-us-1', env: 'prod', region: 'us' },
] as const
/** The plaintext of `db-password` in `/checkout/prod`. */
export const SEALED_TEXT = 'zq-sealed-password'

const EXTRA_ENTRIES: Readonly<Record<string, object>> = {
  '/checkout/base': { 'new-checkout': flagEntry(), 'gift-wrap': flagEntry({ defaultVariant: 'on' }) },
  '/checkout/dev': { 'new-checkout': flagEntry({ defaultVariant: 'on' }) },
  '/checkout/staging': { 'new-checkout': splitEntry(25) },
  '/checkout/prod': { pool: 40 },
  '/search/base': { 'fuzzy-match': flagEntry({ state: 'DISABLED' }) },
}

/** An admin with a named API key. Pass it to `InspectorUser.signIn`. */
type User = Pick<Fleet, 'control' | 'request'>

export interface Services {
  readonly cluster: CrashCluster
  /** The key `ana`. */
  readonly author: User
  /** The key `ben`. */
  readonly approver: User
  /** Applies manifests with the root key. Throws unless the job succeeds. */
  readonly apply: (...manifests: readonly string[]) => Promise<JobView>
}

/**
 * Starts a central with 40 services in the ordered environments dev, staging and prod.
 *
 * - The group `SERVICE-ENV` has the layers `/shared`, `/SERVICE/base` and `/SERVICE/ENV`, and the labels `service` and
 *   `env`. Production uses the policy `careful`.
 * - `/checkout/prod` hides `pool` of `/checkout/base`. `/checkout/eu` overrides `otel-endpoint` for `region=eu`.
 * - Each of `NODES` is an agent for checkout with the SDK process `checkout`, unless `hasNodes` is false.
 * - No path needs approvals until a test applies a Namespace.
 */
export async function startServices(t: TeardownContext, { hasNodes = true } = {}): Promise<Services> {
  const cluster = await CrashCluster.start(t, { groups: [], nodes: 0 })
  const { control } = cluster
  const root = createRequester(control.url, control.apiKey())
  const apply: Services['apply'] = async (...manifests) => {
    const { status, body } = await control.send<JobView>('POST', '/api/v1/apply', manifests.join(''))
    const job = status === 202 ? await control.settled(body.id) : body
    if (job.state !== 'succeeded') throw new Error(`apply failed: ${JSON.stringify(job)}`)
    return job
  }
  const createUser = async (name: string): Promise<User> => {
    const { key } = await root<{ key: string }>('POST', 'keys', { name, operator: true })
    return { control: { url: control.url, apiKey: () => key }, request: createRequester(control.url, key) }
  }
  await apply(
    manifest('Policy', { name: 'careful' }, { uses: 'gradual', with: { waves: [1, '100%'], bake: '1s' } }),
    configSet('/shared', {
      'timeout-ms': 3000,
      'log-level': 'info',
      'otel-endpoint': 'otel.example.com:4317',
    }),
    configSet('/checkout/eu', { 'otel-endpoint': 'otel.eu.example.com:4317' }),
    ...SERVICES.flatMap(manifestsOf),
  )
  const secret = `db-password=${SEALED_TEXT}`
  const { code, stderr } = await cluster.konor('config', 'set', '/checkout/prod', secret, '--seal', '--wait')
  if (code !== 0) throw new Error(`sealing failed: ${stderr}`)
  if (hasNodes) await Promise.all(NODES.map(node => startNode(cluster, node)))
  return { cluster, apply, author: await createUser('ana'), approver: await createUser('ben') }
}

function configSet(path: string, entries: object): string {
  return manifest('ConfigSet', { path }, { entries: { ...entries, ...EXTRA_ENTRIES[path] } })
}

function manifestsOf(service: string): readonly string[] {
  const environments = ENVIRONMENTS.flatMap((env, index) => {
    const name = `${service}-${env}`
    const spec = {
      sets: ['/shared', `/${service}/base`, `/${service}/${env}`],
      policy: env === 'prod' ? 'careful' : 'strong',
      nodes: { service, env },
      ...(index > 0 && { after: { groups: [`${service}-${ENVIRONMENTS[index - 1]}`] } }),
      ...(name === 'checkout-prod' && { overrides: [{ where: { region: 'eu' }, set: '/checkout/eu' }] }),
    }
    return [
      configSet(`/${service}/${env}`, { 'db-host': `${service}.db.${env}.example.com` }),
      manifest('Group', { name, labels: { service, env } }, spec),
    ]
  })
  return [configSet(`/${service}/base`, { pool: 10, retries: 3 }), ...environments]
}

async function startNode(
  cluster: CrashCluster,
  { name, env, region }: (typeof NODES)[number],
): Promise<void> {
  const { control } = cluster
  const group = `checkout-${env}`
  const labels = { service: 'checkout', env, region }
  const { body } = await control.send<{ token: string }>('POST', '/api/v1/tokens', { labels })
  await cluster.addAgent(name, body.token)
  const status = async () => (await control.groupNodes(group)).find(({ node }) => node === name)
  await pollUntil(`${name} serves ${group}`, async () => typeof (await status())?.active === 'number')
  cluster.addReader(name, 'checkout', [group])
  await pollUntil(`${name} runs its process`, async () => (await status())?.programs === 'running')
}
