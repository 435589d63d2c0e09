import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Ajv2020 } from 'ajv/dist/2020.js'
import test from 'ava'
import type { JobView, PathView } from '../core/contract/views.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'

interface OpenApi {
  readonly components: object
  readonly paths: Record<
    string,
    { get?: { responses: { 200?: { content?: Record<string, { schema: object }> } } } }
  >
}

const NAMESPACE = `apiVersion: konorkestra/v1
kind: Namespace
metadata: { path: /teams }
spec: { approvals: 2 }
`

/** The document allows extra response fields for the sake of older clients. This test forbids them. */
function closeObjects(_key: string, value: unknown): unknown {
  const { type, properties } = (value ?? {}) as { readonly type?: unknown; readonly properties?: object }
  const namesMembers = type === 'object' && Object.keys(properties ?? {}).length > 0
  return namesMembers ? { additionalProperties: false, ...(value as object) } : value
}

test("central's read responses match its OpenAPI document field by field", async t => {
  const { home, up, agent, konor, call } = await startCluster(t)
  await up()
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  const node = await agent('n1', (await konor(['token', 'create', 'payments'])).out.trim())
  await node.waitForOutput(/central welcomed this node/)
  const set = await konor(['config', 'set', '/teams/payments', 'region=us', '--wait', '-o', 'json'])
  await konor(['rollout', 'undo', 'payments', '--wait'])
  writeFileSync(join(home, 'teams.yaml'), NAMESPACE)
  await konor(['apply', '-f', 'teams.yaml', '--wait'])
  t.like((await (await call('/api/v1/config/teams/payments/')).json()) as PathView, {
    version: 2,
    startsFrom: [{ version: 1, groups: ['payments'] }],
    rules: { approvals: 2 },
  })

  const examples: Record<string, string> = {
    actors: 'group/payments',
    config: 'teams/payments',
    groups: 'payments',
    history: 'teams/payments',
    jobs: (JSON.parse(set.out) as JobView).id,
    namespaces: 'teams',
    nodes: 'n1',
    policies: 'eventual',
    records: '2',
  }
  const { paths, components } = JSON.parse(
    await (await call('/api/v1/openapi.json')).text(),
    closeObjects,
  ) as OpenApi
  const ajv = new Ajv2020({ strict: false, validateFormats: false, allErrors: true })
  const differences: string[] = []
  let compared = 0
  for (const [route, { get }] of Object.entries(paths)) {
    const schema = get?.responses[200]?.content?.['application/json']?.schema
    if (schema === undefined) continue
    const example = examples[route.split('/')[3] ?? ''] ?? 'none'
    const answer = await call(route.replace('{key}', 'region').replaceAll(/\{\w+\}/g, example))
    const body: unknown = await answer.json()
    if (!answer.ok) continue
    compared++
    if (ajv.validate({ ...schema, components }, body)) continue
    for (const { instancePath, message, params } of ajv.errors ?? [])
      differences.push(
        `${route} ${instancePath.replaceAll(/\d+/g, 'N')} ${message} ${JSON.stringify(params)}`,
      )
  }
  t.deepEqual([...new Set(differences)], [])
  t.true(compared >= 40, `${compared} routes were compared`)
})
