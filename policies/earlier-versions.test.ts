import test from 'ava'
import { digestOf } from '../actors/domain/canonical/digest.ts'
import { earlierPolicies } from './earlier-versions.ts'

/** Earlier versions derive from the current ones, so editing a current version could change how old journals fold. */
const RELEASED = {
  'canary@1': '9e41926ceae535b0',
  'canary@2': 'dcc7db2c231ced7c',
  'canary@3': '9e83898ae886c1bf',
  'canary@4': '92db0ed632fc987a',
  'eventual@1': 'c954616d655d0de4',
  'eventual@2': 'e296dbd5e24079ba',
  'gradual@1': '279072f1f42e0299',
  'gradual@2': 'e50a2533d387ba9c',
  'gradual@3': '6ac2b510e72e8127',
  'gradual@4': '6071eaaf6268767d',
  'gradual@5': '1f5576603a6c4efa',
  'gradual@6': 'e93b5ed534174c05',
  'gradual@7': '306c7c4b1eefb447',
}

test('released statecharts are unchanged, apart from their descriptions', t => {
  const digests = earlierPolicies.map(({ name, version, machine }) => {
    const text = JSON.stringify(machine, (key, value: unknown) => (key === 'description' ? undefined : value))
    return [`${name}@${version}`, digestOf(text).slice(0, 16)]
  })
  t.deepEqual(Object.fromEntries(digests), RELEASED)
})
