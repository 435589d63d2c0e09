import test from 'ava'
import { checkMachine } from './check-machine.ts'

const ends = { undone: { type: 'final' } }

/** Returns the problems of a statechart with this initial state, as `path: message`. */
function problemsOf(first: object, options = {}, others: object = ends): string[] {
  const machine = { initial: 'first', states: { first, ...others } }
  return checkMachine(machine, options).map(({ at, message }) => `${at.join('/')}: ${message}`)
}

test('resolves every segment of a nested target', t => {
  const inner = { initial: 'a', states: { a: {}, b: { initial: 'c', states: { c: {} } } } }
  t.deepEqual(problemsOf({ ...inner, on: { ABORT: 'other.b.c', PAUSE: '.b.c' } }, {}, { other: inner }), [])
  const [near, far, ...rest] = problemsOf(
    { on: { ABORT: 'nowhere', PAUSE: 'other.b.d' } },
    {},
    { other: inner },
  )
  t.is(near, 'states/first/on/ABORT: unknown state nowhere; expected one of first, other')
  t.is(far, 'states/first/on/PAUSE: unknown state d; expected one of c')
  t.deepEqual(rest, [])
})

test('a state may be named constructor, but not __proto__, empty, or with . or #', t => {
  t.deepEqual(problemsOf({ on: { ABORT: 'constructor' } }, {}, { constructor: { type: 'final' } }), [])
  for (const name of ['', '__proto__', 'a.b', '#a']) {
    const states = JSON.parse(`{ ${JSON.stringify(name)}: {} }`) as object
    t.regex(problemsOf({}, {}, states)[0] ?? '', /: expected a name without/, name)
  }
})

test('rejects an offer with an unknown field or option', t => {
  const offer = (to: unknown) => problemsOf({ entry: { type: 'offer', params: { to } } }, { waves: [1] })
  t.deepEqual(offer({ nextOf: 'waves' }), [])
  t.regex(offer({ nextOf: 'waves', count: 1 })[0] ?? '', /unknown field count/)
  t.regex(offer({ nextOf: 'wavs' })[0] ?? '', /params\/to: unknown option wavs; expected one of waves$/)
})
