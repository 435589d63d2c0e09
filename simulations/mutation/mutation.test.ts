import { runInNewContext } from 'node:vm'
import test from 'ava'
import type { Step } from './mutant-process.ts'
import { instrumented, mutated, mutationsOf, type Operator } from './operators.ts'
import { judge } from './run-mutants.ts'
import type { StepResult } from './runner.ts'
import { drawSites, type MutationSite, sitesOf } from './sites.ts'

function mutantsOf(source: string, operator: Operator): string[] {
  return mutationsOf(source)
    .filter(one => one.operator === operator)
    .map(one => mutated(source, one))
}

function idsOf(sites: readonly MutationSite[]): string[] {
  return sites.map(({ id }) => id)
}

test('a comparison is negated', t => {
  t.deepEqual(mutantsOf('(a) < b || c === d + e', 'flip-comparison'), [
    '(a) >= b || c === d + e',
    '(a) < b || c !== d + e',
  ])
})

test('a number grows by one and a boolean is negated, but a key stays', t => {
  t.deepEqual(mutantsOf('f({ 1: 1_000 }, true)', 'change-constant'), [
    'f({ 1: 1001 }, true)',
    'f({ 1: 1_000 }, false)',
  ])
})

test('each transition is dropped alone', t => {
  t.deepEqual(mutantsOf('f({ on: { A, B: [x, y] }, always: z }, [{ target }], [w])', 'drop-transition'), [
    'f({ on: { A, B: [x, y] }, ...[] }, [{ target }], [w])',
    'f({ on: { ...[], B: [x, y] }, always: z }, [{ target }], [w])',
    'f({ on: { A, B: [...[], y] }, always: z }, [{ target }], [w])',
    'f({ on: { A, B: [x, ...[]] }, always: z }, [{ target }], [w])',
    'f({ on: { A, B: [x, y] }, always: z }, [...[]], [w])',
  ])
})

test('each action is dropped alone', t => {
  t.deepEqual(mutantsOf('f({ entry: a, actions: [b, c] }, [send(), d()])', 'drop-action'), [
    'f({ ...[], actions: [b, c] }, [send(), d()])',
    'f({ entry: a, actions: [...[], c] }, [send(), d()])',
    'f({ entry: a, actions: [b, ...[]] }, [send(), d()])',
    'f({ entry: a, actions: [b, c] }, [...[], d()])',
  ])
})

test('probes keep the result, and report only the evaluated sites', t => {
  const source = '1 < 2 ? 3 : 4'
  const probes = sitesOf('a.ts', source).map(one => ({ ...one.expression, call: `hit('${one.before}')` }))
  const reached: string[] = []
  t.is(runInNewContext(instrumented(source, probes), { hit: (text: string) => reached.push(text) }), 3)
  t.deepEqual(reached.toSorted(), ['1', '1 < 2', '2', '3'])
})

test('IDs are distinct, and survive a change to another declaration', t => {
  const ids = idsOf(sitesOf('a.ts', 'const a = [0, 0]'))
  t.is(new Set(ids).size, 2)
  t.deepEqual(idsOf(sitesOf('a.ts', 'const b = 0\nconst a = [0, 0]')).slice(1), ids)
})

test('the draw depends on the seed, and a removed site changes only its own place', t => {
  const sites = sitesOf('a.ts', `f(${Array.from({ length: 100 }, (_, index) => index).join()})`)
  const drawn = idsOf(drawSites(sites, 1, 10))
  t.notDeepEqual(idsOf(drawSites(sites, 2, 10)), drawn)
  const rest = sites.filter(({ id }) => id !== drawn[0]).toReversed()
  t.deepEqual(idsOf(drawSites(rest, 1, 9)), drawn.slice(1))
})

test('the verdict follows from the failure and from the hashes', t => {
  const baseline: Step = { seed: 1, reached: [], cpuMs: 0, runHash: 'a', seenHash: 'a' }
  const verdictOf = (changed: Partial<StepResult>): string =>
    judge({ ...baseline, ...changed }, baseline).verdict
  t.is(verdictOf({}), 'same')
  t.is(verdictOf({ runHash: 'b' }), 'internal')
  t.is(verdictOf({ runHash: 'b', seenHash: 'b' }), 'differs')
  t.is(verdictOf({ failure: 'x' }), 'found-internal')
  t.is(verdictOf({ failure: 'x', seenHash: 'b' }), 'found')
  t.is(verdictOf({ failure: 'x', isHanging: true }), 'found-hanging')
})
