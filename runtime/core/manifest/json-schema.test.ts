import test from 'ava'
import type { Address } from '../../../actors/domain/address.ts'
import { array, flag, type Infer, integer, narrow, nullable, object, oneOf, text } from './json-schema.ts'

/** True only for identical types, including their `readonly` and `?` modifiers. */
type IsSame<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false

test('a schema infers readonly and optional members, and has no phantom member at run time', t => {
  const schema = object(
    {
      at: narrow<Address>(text()),
      states: array(oneOf('on', 'off')),
      count: { ...nullable(integer), title: 'n' },
    },
    { isHeld: flag(), message: text() },
  )
  interface Expected {
    readonly at: Address
    readonly states: readonly ('on' | 'off')[]
    readonly count: number | null
    readonly isHeld?: true
    readonly message?: string
  }
  t.true(true satisfies IsSame<Infer<typeof schema>, Expected>)
  t.false(JSON.stringify(schema).includes('~type'))
})

test('narrow accepts only a schema that the type fits', t => {
  type Fits<Type, Of> = Of extends Parameters<typeof narrow<Type>>[0] ? true : false
  t.true(true satisfies Fits<1 | 2, typeof integer>)
  t.false(false satisfies Fits<string, typeof integer>)
  t.false(false satisfies Fits<number | null, typeof integer>)
})
