import test from 'ava'
import { chosenIn } from './offer-form.ts'

test('what is typed for an order has the type that the form asks for', t => {
  const properties = {
    version: { enum: ['15', '16'] },
    replicas: { enum: [1, 3] },
    name: { type: 'string' },
    zone: { $ref: '#/$defs/zone' },
    ratio: { type: 'number' },
    public: { type: 'boolean' },
    owner: { type: ['string', 'null'] },
    tags: { type: 'array' },
  }
  const form = { properties, $defs: { zone: { anyOf: [{ const: '1' }, { $ref: '#/$defs/zone' }] } } }
  const typed = 'version=16 replicas=3 name=true zone=1 ratio=1.50 public=true owner=7 tags=["a"] other=2'
  t.deepEqual(chosenIn(form, typed.split(' ')), {
    version: '16',
    replicas: 3,
    name: 'true',
    zone: '1',
    ratio: 1.5,
    public: true,
    owner: '7',
    tags: ['a'],
    other: 2,
  })
})
