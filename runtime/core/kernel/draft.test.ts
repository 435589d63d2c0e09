import test from 'ava'
import * as fc from 'fast-check'
import type { Address } from '../../../actors/domain/address.ts'
import { type Instruction, spawn, send } from '../../../actors/domain/instruction.ts'
import type { ActorIndex } from './kernel-state.ts'
import { storedRecord } from './actor-record.ts'
import { Draft } from './draft.ts'
import { TestKernel } from './kernel.test.kit.ts'
import { encodeState } from './state-codec.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 1_000 : 60

const address = fc.constantFrom('tally/a', 'tally/b', 'tally/x/1', 'tally/x/2').map(name => name as Address)

const instruction: fc.Arbitrary<Instruction> = fc.oneof(
  address.map(one => spawn(one, 1)),
  fc.tuple(address, fc.constantFrom('ADD', 'CLOSE', 'UPDATE')).map(([one, type]) => send(one, { type })),
  fc.tuple(address, address).map(([one, child]) => send(one, { type: 'CHILD', child })),
  fc.tuple(address, fc.constantFrom('k1', 'k2', 'k3')).map(([one, key]) => send(one, { type: 'OWE', key })),
  fc.constantFrom('k1', 'k2').map((key): Instruction => ({ do: 'effect-done', key })),
  address.map((one): Instruction => ({ do: 'stop', address: one })),
  fc.constant<Instruction>({ do: 'stop-below', prefix: 'tally/x/' }),
)

/** Loops until the message limit stops it, which takes as long as thousands of other inputs. */
const endless = address.map(one => [send(one, { type: 'RUN' })])
const several = fc.array(instruction, { maxLength: 4 })

const inputs = fc.array(fc.oneof({ weight: 100, arbitrary: several }, { weight: 1, arbitrary: endless }), {
  maxLength: 30,
})

test('stacked drafts produce the same replies, outputs, views and bytes as committed state', async t => {
  await fc.assert(
    fc.property(inputs, fc.integer({ min: 1, max: 5 }), (all, depth) => {
      const committed = new TestKernel()
      const stacked = new TestKernel()
      let drafts: Draft[] = [stacked.kernel.draft()]
      for (const [index, one] of all.entries()) {
        const top = drafts.at(-1) ?? stacked.kernel.draft()
        const expected = committed.fold('do', one)
        const position = { ...stacked.next(), seq: committed.kernel.position.seq }
        const input = { route: 'do', by: 'test', scopes: [], body: one as never }
        const at = { seq: position.seq, timeMs: 0, wallMs: 0 }
        const found = stacked.kernel.fold(top, input, at, position)
        t.deepEqual(found, expected)
        sameView(t, top, committed)
        drafts.push(new Draft(top))
        if (index % depth === 0) {
          for (let at = drafts.length - 1; at > 0; at--) drafts[at]?.mergeInto(drafts[at - 1] ?? top)
          stacked.kernel.commit(drafts[0] ?? top, position)
          drafts = [stacked.kernel.draft()]
        }
      }
      const last = drafts.at(-1)
      if (last === undefined) return
      for (let at = drafts.length - 1; at > 0; at--) drafts[at]?.mergeInto(drafts[at - 1] ?? last)
      stacked.kernel.commit(drafts[0] ?? last, committed.kernel.position)
      t.deepEqual(encodeState(stacked.kernel.state), encodeState(committed.kernel.state))
    }),
    { numRuns: RUNS },
  )
})

/** An index whose keys and weights change with the actor. */
const BY_COUNT: ActorIndex = {
  kind: 'tally',
  keysOf: record => ['all', `rest ${(record.snapshot.context as { count: number }).count % 2}`],
  weightOf: record => (record.snapshot.context as { count: number }).count,
}

function sameView(
  t: { is(a: unknown, b: unknown): boolean; deepEqual(a: unknown, b: unknown): boolean },
  draft: Draft,
  committed: TestKernel,
): void {
  const { state } = committed.kernel
  t.is(draft.count('tally'), state.count('tally'))
  t.is(draft.effectCount(), state.effectCount())
  t.deepEqual([...draft.effects().keys()].sort(), [...state.effects().keys()].sort())
  t.deepEqual(draft.ended('tally'), state.ended('tally'))
  t.is(draft.actorCount(), state.actorCount())
  // The copy rebuilds its indexes, while the other two maintained theirs incrementally.
  const rebuilt = state.copy()
  for (const view of [draft, state])
    for (const key of ['all', 'rest 0', 'rest 1']) {
      const found = (one: typeof view) => one.listUnder(BY_COUNT, key).map(storedRecord)
      t.deepEqual(found(view), found(rebuilt))
      t.deepEqual(view.totalUnder(BY_COUNT, key), rebuilt.totalUnder(BY_COUNT, key))
    }
  for (const list of [
    (view: typeof state | Draft) => view.list('tally'),
    (view: typeof state | Draft) => view.listBelow('tally/x/'),
  ])
    t.deepEqual(
      list(draft).map(record => record.address),
      list(state).map(record => record.address),
    )
}

test('a discarded draft leaves the state unchanged', t => {
  const kernel = new TestKernel()
  kernel.do(spawn('tally/a' as Address, 0))
  const before = encodeState(kernel.kernel.state)
  kernel.foldOn(kernel.kernel.draft(), 'do', [
    send('tally/a' as Address, { type: 'OWE', key: 'k' }),
    { do: 'stop', address: 'tally/a' },
  ])
  t.deepEqual(encodeState(kernel.kernel.state), before)
})

test('the newest stopped actors stay, and so do as many of the last ones that are not minor', async t => {
  await fc.assert(
    fc.property(
      fc.array(fc.boolean(), { maxLength: 30 }),
      fc.integer({ min: 1, max: 4 }),
      (minor, retain) => {
        const draft = new TestKernel().kernel.draft()
        const all = minor.map((_, index) => `tally/${index}` as Address)
        for (const [index, one] of all.entries())
          draft.keepEnded({ address: one } as never, retain, minor[index])
        const kept = new Set([
          ...all.slice(-retain),
          ...all.filter((_, index) => !minor[index]).slice(-retain),
        ])
        t.deepEqual(
          draft.ended('tally'),
          all.filter(one => kept.has(one)),
        )
        t.deepEqual(
          all.filter(one => draft.get(one)),
          draft.ended('tally'),
        )
      },
    ),
    { numRuns: RUNS },
  )
})
