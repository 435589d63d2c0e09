import test from 'ava'
import * as fc from 'fast-check'
import type { Address } from '../../../actors/domain/address.ts'
import type { ActorRecord } from './actor-record.ts'
import { Draft } from './draft.ts'
import { type ActorIndex, KernelState, REPLACED_MAX, type StateView } from './kernel-state.ts'
import { snapshotOf } from './past-state.ts'

const ADDRESSES = ['tally/a', 'tally/b', 'tally/x/1', 'tally/x/2', 'other/a'] as Address[]
const BY_PARITY: ActorIndex = {
  kind: 'tally',
  keysOf: ({ changedSeq }) => [`${changedSeq % 2}`],
  weightOf: ({ changedSeq }) => changedSeq,
}

const recordOf = (address: string, changedSeq: number) => ({ address, changedSeq }) as ActorRecord

const answersOf = (view: StateView) => ({
  actors: ADDRESSES.map(address => view.get(address)),
  lists: [view.list('tally'), view.listBelow('tally/x/')],
  indexed: ['0', '1'].map(key => [view.listUnder(BY_PARITY, key), view.totalUnder(BY_PARITY, key)]),
  counts: [view.actorCount(), view.count('tally'), view.effectCount()],
  effects: [[...view.effects().keys()].sort(), view.effect('tally/a')],
  ended: view.ended('tally'),
})

const ACTIONS = ['set', 'set', 'delete', 'effect', 'done', 'end', 'commit', 'snapshot', 'read'] as const
const action = fc.oneof(
  { weight: 40, arbitrary: fc.constantFrom(...ACTIONS) },
  { weight: 1, arbitrary: fc.constant('flood' as const) },
)
const steps = fc.array(fc.tuple(action, fc.constantFrom(...ADDRESSES)), { maxLength: 60, size: 'max' })

test('a snapshot keeps its answers, whatever is committed after it', async t => {
  await fc.assert(
    fc.property(steps, all => {
      const state = new KernelState()
      let draft = new Draft(state)
      const taken: { snapshot: StateView; answers: object }[] = []
      const read = () => taken.every(({ snapshot, answers }) => t.deepEqual(answersOf(snapshot), answers))
      const commit = () => {
        draft.mergeInto(state)
        draft = new Draft(state)
      }
      for (const [seq, [what, address]] of all.entries()) {
        if (what === 'set') draft.set(recordOf(address, seq))
        if (what === 'delete') draft.delete(address)
        if (what === 'effect')
          draft.setEffect({ key: address, kind: 'k', data: seq, from: address, sinceSeq: seq })
        if (what === 'done') draft.deleteEffect(address)
        if (what === 'end') draft.setEnded('tally', [address])
        if (what === 'flood') for (let n = 0; n <= REPLACED_MAX; n++) draft.set(recordOf(`flood/${n}`, seq))
        if (what === 'commit' || what === 'flood') commit()
        if (what === 'read') read()
        if (what === 'snapshot')
          for (const view of [state, draft])
            taken.push({ snapshot: snapshotOf(view), answers: answersOf(view) })
      }
      commit()
      read()
    }),
    { numRuns: 100, seed: 1 },
  )
})

test('the state keeps a bounded number of replaced actors', t => {
  const state = new KernelState()
  const replaced = state.recordReplaced()
  for (let n = 0; n < 2 * REPLACED_MAX; n++) state.set(recordOf(`tally/${n}`, n))
  t.is(replaced.actors.size, REPLACED_MAX)
})
