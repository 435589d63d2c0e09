import test from 'ava'
import * as fc from 'fast-check'
import { type Layered, layeringField, pathsFor } from '../../../../../actors/domain/layering.ts'
import { agreeOn, changedParts, withPartsOf } from './layer-parts.ts'

const PATHS = ['/a', '/b', '/c', '/d', '/e']

const layers = fc
  .tuple(
    fc.shuffledSubarray(PATHS),
    fc.nat(2),
    fc.constantFrom('eu', 'us'),
    fc.constantFrom('deep', undefined),
  )
  .map(([sets, count, region, merge]): Layered => {
    const overrides = sets.slice(Math.max(0, sets.length - count)).map(set => ({ where: { region }, set }))
    return { sets, ...layeringField({ merge, overrides }) }
  })

test('the changed parts of layers turn the earlier ones into the later ones', async t => {
  await t.notThrowsAsync(
    fc.assert(
      fc.property(layers, layers, (before, after) => {
        t.deepEqual(withPartsOf(before, after, changedParts(before, after)), after)
      }),
    ),
  )
})

test('a merge has the edited parts, and otherwise the paths of its manifest', async t => {
  await t.notThrowsAsync(
    fc.assert(
      fc.property(layers, layers, layers, (before, edited, manifest) => {
        const parts = changedParts(before, edited).filter(({ part }) => part !== 'order')
        const merged = withPartsOf(manifest, edited, parts)
        const sourceOf = (path: string) => (parts.some(({ part }) => part === path) ? edited : manifest)
        const overrides = new Set(merged.layering?.overrides?.map(({ set }) => set))
        t.deepEqual(merged.sets, [...pathsFor(merged), ...overrides])
        for (const part of [...PATHS, 'merge']) t.true(agreeOn({ part, value: null }, merged, sourceOf(part)))
      }),
    ),
  )
})

test('an added layer stays on top of a layer that the manifest adds', t => {
  const [before, edited] = [{ sets: ['/a'] }, { sets: ['/a', '/off'] }]
  t.deepEqual(withPartsOf({ sets: ['/a', '/b'] }, edited, changedParts(before, edited)), {
    sets: ['/a', '/b', '/off'],
  })
})

test('an added layer still overrides a layer that the manifest moves up', t => {
  const [before, edited] = [{ sets: ['/a', '/b'] }, { sets: ['/a', '/off', '/b'] }]
  t.deepEqual(withPartsOf({ sets: ['/b', '/a'] }, edited, changedParts(before, edited)), {
    sets: ['/b', '/a', '/off'],
  })
})
