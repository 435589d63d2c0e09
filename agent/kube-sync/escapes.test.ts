import test from 'ava'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { differingOriginals, escapesOf } from './escapes.ts'

const binding = { group: 'shop', namespace: 'shop', configMap: 'config', secret: 'bound' }
const COPY = 'config-konor-0123456789'

function workload(configMap: string, ...secrets: readonly string[]): KubeObject {
  const envFrom = [{ configMapRef: { name: configMap } }, ...secrets.map(name => ({ secretRef: { name } }))]
  return Object({ metadata: { name: 'web' }, spec: { template: { spec: { containers: [{ envFrom }] } } } })
}

test('a renamed ConfigMap leaves its binding unused, and a failed read does not', t => {
  const renamed = workload('config-7g2hk5m9bt', 'bound')
  t.deepEqual(escapesOf([{ binding, users: [renamed] }], [binding]), { unusedConfigMaps: 'shop/config' })
  t.deepEqual(escapesOf([{ binding, users: [] }], [binding]), { unusedConfigMaps: 'shop/config' })
  t.deepEqual(escapesOf([{ binding, users: undefined }], [binding]), {})
})

test('the Secrets that no binding has are named, within the limit', t => {
  const users = [workload(COPY, 'bound-konor-0123456789', 'tls', 'theirs', 'db', 'db')]
  const bindings = [binding, { ...binding, group: 'other', secret: 'theirs' }]
  t.deepEqual(escapesOf([{ binding, users }], bindings), { otherSecrets: 'shop/db,shop/tls' })
  const many = workload(COPY, ...Array.from({ length: 99 }, (_, index) => `s${100 + index}`))
  t.regex(escapesOf([{ binding, users: [many] }], bindings).otherSecrets ?? '', /^(shop\/s\d{3},){25}\.\.\.$/)
})

test('an original with a rejected value is named with its keys, and without its values', async t => {
  const warningsFor = (data: object) =>
    differingOriginals([binding], async (_method, path) => {
      const map = { data: path.includes(COPY) ? { POOL: '5', MODE: 'a' } : data }
      return Object({ items: path.includes('configmaps') ? [map] : [workload(COPY)] })
    })
  t.deepEqual(await warningsFor({ POOL: '5', MODE: 'a' }), [])
  t.regex(
    (await warningsFor({ POOL: 'typo', MODE: 'a' })).join(),
    /^ConfigMap shop\/config differs in POOL (?!.*typo)/,
  )
  t.regex((await warningsFor({ POOL: '5' })).join(), /differs in MODE /)
  const failed = await differingOriginals([binding], () => Promise.reject(new Error('forbidden')))
  t.deepEqual(failed, ['cannot compare ConfigMap shop/config with its copies: forbidden'])
})
