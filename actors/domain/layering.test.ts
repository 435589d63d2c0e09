import test from 'ava'
import * as fc from 'fast-check'
import { pathsFor, trustedLabels, variantName, variantsOf } from './layering.ts'

const labels = (minKeys: number) =>
  fc.dictionary(fc.constantFrom('a', 'b', 'c'), fc.constantFrom('1', '2', '1,b=2'), { minKeys, maxKeys: 3 })

test('every node has one of the listed variants, with the same paths', async t => {
  await fc.assert(
    fc.property(fc.array(labels(1), { minLength: 1, maxLength: 5 }), labels(0), (conditions, own) => {
      const overrides = conditions.map((where, index) => ({ where, set: `/o${index}` }))
      const group = { sets: ['/base', ...overrides.map(({ set }) => set)], layering: { overrides } }
      const listed = variantsOf(group.layering).get(variantName(group.layering, own))
      t.truthy(listed)
      t.deepEqual(pathsFor(group, listed), pathsFor(group, own))
    }),
  )
})

test('labels of an unrelated Namespace select no override', t => {
  const eu = { region: 'eu' }
  const layering = { overrides: [{ where: eu, set: '/shop/eu' }], labelsOf: '/fleet' }
  t.deepEqual(trustedLabels(layering, { labels: eu }), eu)
  for (const namespace of ['/shop', '/fleet'])
    t.deepEqual(trustedLabels(layering, { labels: eu, namespace }), eu)
  for (const namespace of ['/bank', '/sho'])
    t.deepEqual(trustedLabels(layering, { labels: eu, namespace }), {})
})
