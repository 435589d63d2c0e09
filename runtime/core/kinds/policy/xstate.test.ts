import { compileFunction } from 'node:vm'
import test from 'ava'
import * as xstate from 'xstate'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { builtInPolicies } from '../../../../policies/built-in.ts'
import { xstateCode } from '../../../../policies/kit/xstate-code.ts'
import { policyGuards } from '../../../../policies/vocabulary/guards.ts'
import { guardsOf } from '../../leader/awaits-user.ts'
import type { PolicyDocument } from '../../manifest/manifest-document.ts'
import { parseManifests } from '../../manifest/parse-manifests.ts'
import { runScenarios } from '../../model-checker/check-documents.ts'
import { policy } from './policy.ts'

function read(text: string, file = 'mine.json'): PolicyDocument {
  return parseManifests([{ file, text }], [policy])[0] as PolicyDocument
}

/** Returns the problems in a file with these lines, as `line pointer message`. */
function problemsOf(...lines: readonly string[]): readonly string[] {
  try {
    read(lines.join('\n'))
    return []
  } catch (error) {
    if (!isKonorError(error)) throw error
    return error.errors.map(({ line, pointer, message }) => `${line} ${pointer} ${message}`)
  }
}

function manifestOf(machine: object, options: object = {}): string {
  const spec = { machine, with: options }
  return JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'mine' }, spec })
}

const slow = { type: 'rollback', params: { reason: 'slow' } }
const entry = [{ type: 'offer', params: { to: '100%' } }, { type: 'activate' }]

const EXPORTED = {
  $schema: 'machine.schema.json',
  id: 'My Rollout',
  context: { failed: 0 },
  initial: { target: 'rolling' },
  states: {
    rolling: {
      type: 'compound',
      initial: 'all',
      tags: ['slow'],
      after: { 600000: { target: ['#My Rollout.undone'], actions: slow, meta: {} } },
      states: {
        all: {
          entry,
          meta: { colour: 'blue' },
          always: {
            guard: { type: 'and', guards: [{ type: 'offered-applied' }, { not: 'any-rejected' }] },
            target: '#end',
            actions: 'commit',
          },
        },
      },
    },
    settled: { id: 'end', type: 'final', entry: 'finish' },
    undone: { type: 'final' },
  },
}

const guards = [{ type: 'offered-applied' }, { type: 'not', params: { guard: 'any-rejected' } }]
const always = { guard: { type: 'and', params: { guards } }, target: '#(machine).settled', actions: 'commit' }
const PLAIN = {
  initial: 'rolling',
  states: {
    rolling: {
      initial: 'all',
      after: { '10m': { target: 'undone', actions: slow } },
      states: { all: { entry, always } },
    },
    settled: { type: 'final', entry: 'finish' },
    undone: { type: 'final' },
  },
}

test('an editor export is stored in one normal form, whether bare or in a manifest', t => {
  t.like(read(JSON.stringify(EXPORTED)), { name: 'my-rollout', uses: 'machine' })
  t.deepEqual(read(JSON.stringify(EXPORTED)).machine, PLAIN)
  t.deepEqual(read(manifestOf(EXPORTED)).machine, PLAIN)
  t.like(read('initial: a\nstates: { a: { after: { 90000: a } } }', 'in/Slow One.yaml'), {
    name: 'slow-one',
    machine: { states: { a: { after: { '90s': 'a' } } } },
  })
})

test('a statechart in normal form keeps its exact text, which identifies it', t => {
  const byOption = { states: { a: { after: { 1000: 'a' }, exit: { type: 'stage' } } }, initial: 'a' }
  for (const machine of [PLAIN, byOption])
    t.is(JSON.stringify(read(manifestOf(machine, { 1000: '1h' })).machine), JSON.stringify(machine))
})

test('state IDs, millisecond delays and combined guards behave as in XState', async t => {
  const stepLists = [
    [{ when: 'all nodes apply it', then: 'it commits' }],
    [
      { when: '9m pass', then: 'it continues' },
      { when: '1m pass', then: 'it rolls back' },
    ],
    [{ when: ['n1 rejects it', 'n2 applies it', 'n3 applies it'], then: 'it continues' }],
  ]
  const scenarios = stepLists.map(steps => ({ name: 'story', given: 3, steps }))
  const results = await runScenarios({ ...read(JSON.stringify(EXPORTED)), scenarios }, async () => {})
  t.deepEqual(
    results.map(({ problem }) => problem),
    [undefined, undefined, undefined],
  )
  t.deepEqual(guardsOf({ always }), ['offered-applied'])
  const empty = { counts: { nodes: 0, rejected: 0 } } as never
  t.true(policyGuards.or(empty, undefined, { guards: ['any-rejected', 'no-nodes'] }))
  t.false(policyGuards.and(empty, undefined, { guards: ['any-rejected', 'no-nodes'] }))
})

test('unsupported XState features are reported with their source line', t => {
  const problems = problemsOf(
    '{ "id": "p", "initial": "a", "states": {',
    '  "a": {',
    '    "invoke": { "src": "fetch" },',
    '    "entry": [{ "type": "xstate.assign" },',
    '      { "type": "inline:p.a#entry[1]" }],',
    '    "always": { "guard": { "or": ["no-nodes",',
    '      "no-nods"] } },',
    '    "after": {',
    '      "5000": "#q.a",',
    '      "6000": "#p.nowhere" } },',
    '  "h": { "id": "p",',
    '    "type": "history", "history": "deep" } } }',
  )
  const expected = [
    /^11 \/states\/h\/id expected the id p once/,
    /^3 \/states\/a\/invoke invoke is not supported: a policy cannot start actors/,
    /^4 \/states\/a\/entry\/0 xstate.assign is not supported: a policy has no custom context/,
    /^5 .* a policy cannot run functions/,
    /^7 \/states\/a\/always\/guard\/or\/1 unknown guard no-nods.*did you mean "no-nodes"/,
    /^9 \/states\/a\/after\/5000 unknown id #q/,
    /^10 \/states\/a\/after\/6000 unknown state nowhere/,
    /^12 \/states\/h\/type a policy has no history/,
  ]
  t.is(problems.length, expected.length)
  for (const [index, pattern] of expected.entries()) t.regex(problems[index] ?? '', pattern)
})

test('combined guards require operands and have a nesting limit', t => {
  const withGuard = (guard: unknown) => problemsOf(manifestOf({ states: {}, always: { guard } })).join()
  t.regex(withGuard('not'), /expected params of not: guard/)
  for (const given of [[], 'no-nodes']) t.regex(withGuard({ and: given }), /expected a list of guards/)
  t.regex(withGuard({ not: ['no-nodes', 'no-nodes'] }), /expected the name of a guard/)
  t.regex(
    withGuard([...'1234567'].reduce<unknown>(not => ({ not }), 'no-nodes')),
    /at most 6 nested levels of and, or, not/,
  )
})

test('code is parsed without running it, and a function is reported with its line', t => {
  const code = (guard: string) => [
    "import { setup, not } from 'xstate' // createMachine(",
    'export const machine = setup({ guards: { x: ({ context }) => true } }).createMachine({',
    "  initial: 'a', /* it's } */",
    '  states: { a: { description: `it\'s\\n"so"`, after: { 60_000: {',
    `    guard: ${guard},`,
    '  }, }, }, },',
    '});',
  ]
  const guard = { type: 'not', params: { guard: 'no-nodes' } }
  t.deepEqual(read(code("not('no-nodes')").join('\n')).machine, {
    initial: 'a',
    states: { a: { description: 'it\'s\n"so"', after: { '1m': { guard } } } },
  })
  t.regex(problemsOf(...code('() => true'))[0] ?? '', /^5 {2}expected plain data, found a function/)
  t.regex(problemsOf(...code("stateIn('a')"))[0] ?? '', /^5 {2}expected plain data, found stateIn/)
  t.regex(problemsOf(...code("'nope'"))[0] ?? '', /^5 \/states\/a\/after\/60000\/guard unknown guard nope/)
  t.regex(problemsOf(...code('1').slice(0, 4))[0] ?? '', /^2 {2}expected a closing `}`/)
})

test('exported code is a valid XState machine and imports back unchanged', t => {
  for (const { name, machine, defaults } of [
    { name: 'own', machine: PLAIN, defaults: {} },
    ...builtInPolicies.values(),
  ]) {
    const code = xstateCode(`my-${name}`, machine as never, defaults)
    const body = code
      .replace(/^import (.*) from "xstate"/, 'const $1 = xstate')
      .replace('export const machine =', 'return')
    const made: unknown = compileFunction(body, ['xstate'])(xstate)
    t.true(made instanceof xstate.StateMachine, name)
    t.deepEqual(problemsOf(code), [], name)
    const back = read(code)
    t.deepEqual([back.name, back.machine, back.with], [`my-${name}`, machine, defaults], name)
  }
})
