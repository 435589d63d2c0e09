import { Ajv } from 'ajv'
import test from 'ava'
import { builtInPolicies } from '../../policies/built-in.ts'
import { policyChain } from '../cluster/topology.ts'
import { BOUNDARIES } from '../drills/boundaries/draw-boundaries.ts'
import { drawPlan } from './run-plan.ts'
import { optionsOfSeed } from './simulation-options.ts'

interface Schema {
  readonly type?: string
  readonly enum?: readonly unknown[]
  readonly anyOf?: readonly Schema[]
  readonly items?: Schema
  readonly properties?: Readonly<Record<string, Schema>>
}

/** The seeds that CI runs. */
const plans = Array.from({ length: 100 }, (_, index) => drawPlan(optionsOfSeed(index + 1)))
const policies = plans.flatMap(({ topology }) => topology.groups.flatMap(({ policy }) => policyChain(policy)))
const ajv = new Ajv({ strict: false, validateSchema: false })

/** Lists each field, alternative and enumerated value of a schema that none of the values uses. */
function unused(schema: Schema, values: readonly unknown[], path: string): string[] {
  if (values.length === 0) return [path]
  const { anyOf = [], items, properties = {} } = schema
  const choices = schema.type === 'boolean' ? [true, false] : (schema.enum ?? [])
  return [
    ...choices.filter(one => !values.includes(one)).map(one => `${path}=${String(one)}`),
    ...anyOf.flatMap((form, index) =>
      unused(
        form,
        values.filter(one => ajv.validate(form, one)),
        `${path}/${index}`,
      ),
    ),
    ...(items === undefined ? [] : unused(items, values.flat(), path)),
    ...Object.entries(properties).flatMap(([name, field]) =>
      unused(field, fieldsOf(values, name), `${path}.${name}`),
    ),
  ]
}

function fieldsOf(values: readonly unknown[], name: string): unknown[] {
  return values.map((one): unknown => Object(one)[name]).filter(one => one !== undefined)
}

const everyOptions = policies.map(one => one.with)

/** A preset has the options of the policy whose statechart it runs. */
const statechartOf = (name: string): string => builtInPolicies.get(name)?.statechartOf ?? name

for (const [name, { options }] of builtInPolicies)
  test(`the default seeds draw each option of ${name}, and each form of those options`, t => {
    t.true(policies.some(({ uses }) => uses === name))
    const own = policies
      .filter(({ uses }) => uses === name || uses === statechartOf(name))
      .map(one => one.with)
    const { properties = {} } = options as Schema
    t.deepEqual(
      Object.keys(properties).filter(option => fieldsOf(own, option).length === 0),
      [],
    )
    // Policies that share an option also share the code for its forms.
    t.deepEqual(unused({ properties }, everyOptions, name), [])
  })

test('any 50 consecutive seeds run every boundary drill', t => {
  for (let first = 0; first < 50; first++) {
    const ids = plans.slice(first, first + 50).flatMap(({ boundaries }) => [...(boundaries?.keys() ?? [])])
    t.is(new Set(ids).size, BOUNDARIES.size)
  }
})
