// A central with two teams. Everything that the bank writes contains a marker.

import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import {
  type ApiCall,
  joinNode,
  manifests,
  startTestCentral,
} from '../../../simulations/kit/central.test.kit.ts'

/** Prefix of every string that only the bank may read. */
export const PRIVATE = 'zqprivate'
/** Prefix of every bank name that other callers may see unless access is strict. */
export const NAMED = 'zqnamed'

export const BANK = {
  namespace: `/${NAMED}-bank`,
  set: `/${NAMED}-bank/app`,
  schema: `/${NAMED}-bank/${PRIVATE}-schema`,
  rule: `/${NAMED}-bank/${PRIVATE}-rule`,
  deployment: `/${NAMED}-bank/${PRIVATE}-db`,
  key: `${PRIVATE}-key`,
  group: `${NAMED}-group`,
  node: `${NAMED}-node`,
  team: `${NAMED}-team`,
  apiKey: `${NAMED}-admin`,
  app: `${PRIVATE}-app`,
  offer: `${PRIVATE}-offer`,
  policy: `${NAMED}-policy`,
  check: `${NAMED}-check`,
  source: `${NAMED}-source`,
} as const

const WAIT = { prefer: 'wait=60' }
const withMessage = (what: string) => ({ ...WAIT, 'konor-message': `${PRIVATE}-message-of-${what}` })

/**
 * `exempt`: every key is exempt from strict access. `upgraded`: the cluster has no Namespace, and only the bank's key
 * is exempt.
 */
export type Mode = 'strict' | 'exempt' | 'upgraded'

export async function markedCluster(t: ExecutionContext, mode: Mode) {
  const dataDir = tempDir(t)
  const earlier = await startTestCentral(t, { dataDir, closesAccess: mode === 'strict' })
  const bankKey = (await earlier.root('POST', 'keys', { name: BANK.apiKey, teams: [BANK.team] })).body.key
  if (mode === 'upgraded') await earlier.close()
  const central = mode === 'upgraded' ? await startTestCentral(t, { dataDir }) : earlier
  const namespace = mode === 'upgraded' ? undefined : BANK.namespace
  const must =
    (ask: ApiCall): ApiCall =>
    async (...request) => {
      const answer = await ask(...request)
      if (answer.status >= 300) throw new Error(`${request[0]} ${request[1]}: ${JSON.stringify(answer.body)}`)
      return answer
    }
  const root = must(central.root)
  const createKey = async (name: string, ...teams: string[]): Promise<string> =>
    String((await root('POST', 'keys', { name, teams })).body.key)
  const keys = {
    bank: String(bankKey),
    shop: await createKey('shop-admin', 'shop'),
    nobody: await createKey('nobody'),
  }
  await root('POST', 'apply', declarations(tempDir(t), namespace), WAIT)
  const bank = must(central.withKey(keys.bank))

  const binds = { group: BANK.group, labels: { role: NAMED }, namespace }
  const token = (await bank('POST', 'tokens', binds, withMessage('token'))).body
  await startRejectingProcess(t, root, token.token)
  const set = (value: unknown, what: string) =>
    central.withKey(keys.bank)('PUT', `config${BANK.set}/limit`, { value }, withMessage(what))
  await set(2, 'change')
  const rejected = (await set(`${PRIVATE}-quoted`, 'rejected-change')).body
  await pollUntil('an alert quotes the rejection', async () =>
    JSON.stringify((await bank('GET', 'alerts')).body).includes(`${PRIVATE}-rejection`),
  )
  const draft = {
    title: `${PRIVATE}-title`,
    changes: [{ path: BANK.set, set: { next: `${PRIVATE}-draft` } }],
  }
  const request = (await bank('POST', 'requests', draft, withMessage('request'))).body
  const order = { path: BANK.deployment, uses: BANK.offer, with: { note: `${PRIVATE}-order` } }
  const ordered = (await bank('POST', 'deploy', order, { 'konor-message': `${PRIVATE}-why` })).body
  await bank('POST', `nodes/${BANK.node}/drain`, undefined, withMessage('drain'))
  const ids = {
    jobs: [String(rejected.id), String(ordered.id)],
    request: String(request.id),
    token: String(token.id),
  }
  return { ...central, root, bank, keys, ids, hasNamespaces: namespace !== undefined }
}

function declarations(sourceDirectory: string, namespace: string | undefined): string {
  const { team } = BANK
  const owned = (line: string): string =>
    namespace
      ? manifests(line).replace(/^(metadata: .*)\}$/m, `$1,"namespace":"${namespace}"}`)
      : manifests(line)
  const namespaces = [
    'Namespace /shop { approvals: 0, roles: { admin: [shop] } }',
    `Namespace ${namespace} { approvals: 0, roles: { admin: [${team}] }, quota: { deployments: 5 } }`,
  ]
  const form = '{ properties: { note: { type: string } } }'
  return [
    manifests(
      ...(namespace ? namespaces : []),
      'ConfigSet /shop/app { entries: { limit: 1 } }',
      'Group shop { sets: [/shop/app], policy: eventual }',
      `Team ${team} { members: [${BANK.apiKey}] }`,
      `ConfigSet ${BANK.set} { entries: { limit: 1, ${BANK.key}: ${PRIVATE}-value } }`,
      `Schema ${BANK.schema} { schema: { description: ${PRIVATE}-description } }`,
      `Rule ${BANK.rule} { expression: 'true', message: ${PRIVATE}-rule-message }`,
      `ConfigSet ${BANK.set}-runners { entries: {} }`,
      `Group ${BANK.group}-runners { sets: [${BANK.set}-runners] }`,
      `Group ${BANK.group} { sets: [${BANK.set}], policy: strong }`,
    ),
    owned(
      `Offer ${BANK.offer} { for: [${team}], form: ${form}, engines: [{ script: /${PRIVATE}, runners: ${BANK.group}-runners }] }`,
    ),
    owned(
      `Policy ${BANK.policy} { uses: gradual, with: { waves: [{ where: { zone: ${PRIVATE} } }, 100%] } }`,
    ),
    owned(`Check ${BANK.check} { all: [{ metric: ${PRIVATE}, max: 1 }] }`),
    owned(`Source ${BANK.source} { url: ${join(sourceDirectory, `${PRIVATE}.git`)}, target: true }`),
  ].join('---\n')
}

/** Starts a bank node with an application, and a process that quotes the value that it rejects. */
async function startRejectingProcess(t: ExecutionContext, root: ApiCall, token: string): Promise<void> {
  const commit = 'a'.repeat(40)
  const app = { name: BANK.app, state: 'healthy', wanted: commit, applied: commit, services: [] } as const
  const client = await joinNode(t, root, BANK.group, {
    name: BANK.node,
    tokens: [token],
    apps: {
      list: () => [{ ...app, reason: PRIVATE }],
      onChanged: () => undefined,
      control: async () => undefined,
    },
  })
  client.onPrepare(({ next: { values } }) =>
    typeof values['limit'] === 'number'
      ? undefined
      : { reject: `${PRIVATE}-rejection: ${String(values['limit'])}` },
  )
}
