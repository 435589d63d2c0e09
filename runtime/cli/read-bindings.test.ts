import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { readBindings } from './read-bindings.ts'

const FIRST = '- { group: shop, namespace: 007, configMap: a }\n'

test('a bindings file keeps names as text, and an error has its line', t => {
  const file = join(tempDir(t), 'bindings.yaml')
  const read = (text: string) => {
    writeFileSync(file, text)
    return readBindings(file)
  }
  t.deepEqual(read(`\ufeff${FIRST.trim()}\r\n`), [
    { group: 'shop', namespace: '007', configMap: 'a', env: false, defaultCanary: { forMs: 120_000 } },
  ])
  const withCanary = (fields: string) =>
    `- { group: shop, namespace: a, configMap: b, canary: { ${fields} } }`
  t.deepEqual(read(withCanary('deployment: web'))[0]?.canary, { deployment: 'web', forMs: 120_000 })
  t.like(read(withCanary('for: 30s')), [{ canary: undefined, defaultCanary: { forMs: 30_000 } }])
  t.like(read(FIRST.replace(' }', ', canary: false }')), [{ canary: undefined, defaultCanary: undefined }])
  for (const [second, message] of [
    [FIRST, /:2: the configMap 007\/a is bound twice/],
    ['- { configmap: a }', /:2: unknown field "configmap" .*"configMap"/],
    ['- { group: shop, namespace: a/b }', /:2: namespace: expected/],
    ['- { group: shop, namespace: a }', /:2: expected the field "configMap"/],
    ['- { configMap: a-konor-0123456789 }', /:2: configMap: expected the name of the original/],
    ['- { follow: shop }', /:2: follow: expected the path of a ConfigSet/],
    [
      ['b', 'c'].map(name => `- { group: shop, namespace: a, configMap: ${name}, follow: /shop }\n`).join(''),
      /:3: two bindings follow into \/shop/,
    ],
    ['- { env: yes }', /:2: env: expected true or false/],
    ['- { canary: web }', /:2: canary: expected false, or a map/],
    [withCanary('for: 0s'), /:2: for: expected a duration from 1s/],
    [withCanary('scrape: 70000/metrics'), /:2: scrape: expected a port/],
  ] as const)
    t.throws(() => read(FIRST + second), { message })
  t.throws(() => read(''), { message: /:1: expected a list/ })
})
