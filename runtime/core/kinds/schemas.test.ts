import { Ajv2020 } from 'ajv/dist/2020.js'
import test from 'ava'
import { builtInPolicies } from '../../../policies/built-in.ts'
import { documentSchema } from '../manifest/schemas.ts'
import { KINDS } from '../../kinds.ts'

// The manifest parser compiles these schemas without validating them.
test('every kind and built-in policy has a valid JSON Schema', t => {
  const ajv = new Ajv2020({ strict: true })
  for (const one of KINDS) t.true(ajv.validateSchema(documentSchema(one)), `${one.kind}: ${ajv.errorsText()}`)
  for (const [name, { options }] of builtInPolicies)
    t.true(ajv.validateSchema(options), `${name}: ${ajv.errorsText()}`)
})
