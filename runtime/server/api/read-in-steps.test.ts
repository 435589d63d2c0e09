import test from 'ava'
import * as fc from 'fast-check'
import { pageOf } from '../central/reads/page-of.ts'
import { readInSteps } from './read-in-steps.ts'

test('a page that is read in steps equals the page that is read at once', async t => {
  const size = fc.integer({ min: 1, max: 30 })
  const property = fc.property(
    fc.uniqueArray(fc.string({ minLength: 1 }), { maxLength: 30 }),
    size,
    size,
    async (keys, limit, stepItems) => {
      const source = {
        items: keys.toSorted(),
        keyOf: String,
        view: String,
        keep: (key: string) => key.length !== 2,
      }
      const page = await readInSteps({ limit }, { stepItems, pause: undefined }, step => pageOf(source, step))
      t.deepEqual(page, pageOf({ ...source, items: source.items.filter(source.keep) }, { limit }))
    },
  )
  await fc.assert(property)
})
