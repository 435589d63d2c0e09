import test from 'ava'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import { ADMIN, declare, TestEngine } from '../../../core/leader/engine.test.kit.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { createReads } from '../reads/create-reads.ts'
import { versionBefore } from './version-before.ts'
import { readsOf, writesOf } from './writes.test.kit.ts'

const PATH = '/a'

async function start() {
  const engine = await TestEngine.start()
  const writes = writesOf(engine)
  const set = (value: CborValue) =>
    writes.changeEntries({ path: PATH, set: { greeting: value }, remove: [] }, ADMIN)
  return {
    engine,
    writes,
    set,
    apply: async (...values: readonly string[]) => {
      for (const value of values) await engine.apply(declare(value).split('---')[0] ?? '')
    },
    remove: () => writes.remove('configset', PATH, undefined, ADMIN),
    undo: async (from?: number) => {
      const version = from === undefined ? {} : { from }
      await writes.changeEntries({ path: PATH, set: {}, remove: [], isRollback: true, ...version }, ADMIN)
      return (await createReads(readsOf(engine)).path(PATH)).entries['greeting']
    },
  }
}

test('an undo goes one step back, also where a value came again by a manifest', async t => {
  const { engine, apply, undo } = await start()
  await apply('on', 'off', 'on')
  t.is(await undo(), 'off')
  t.is(await undo(), 'on')
  await t.throwsAsync(undo(), { code: 'KONOR_ENGINE_NOT_POSSIBLE' })
  await apply('A', 'B', 'C', 'B')
  t.is(await undo(), 'C')
  t.is(await undo(), 'B')
  t.is(await undo(), 'A')
  await engine.stop()
})

test('an undo of a deletion brings back what was deleted last', async t => {
  const { engine, apply, remove, undo } = await start()
  for (const value of ['A', 'B']) {
    await apply(value)
    await remove()
  }
  t.is(await undo(), 'B')
  await engine.stop()
})

test('what somebody brought back by its number takes back the steps since then', async t => {
  const { engine, apply, undo } = await start()
  await apply('A', 'B', 'C', 'D')
  t.is(await undo(2), 'B')
  t.is(await undo(), 'A')
  t.is(await undo(4), 'D', 'also what was undone')
  t.is(await undo(), 'A')
  await engine.stop()
})

test('once its job is forgotten, an edit is the step that it was', async t => {
  const { engine, set } = await start()
  for (const value of ['on', 'off', 'on']) await set(value)
  const { view } = engine.leader
  const later: Pick<StateView, 'get' | 'listUnder'> = {
    get: address => (address.startsWith('job/') ? undefined : view.get(address)),
    listUnder: (index, key) => view.listUnder(index, key),
  }
  t.is(versionBefore(later, PATH), 2)
  await engine.stop()
})

test('an undo that was cancelled, or refused, took nothing back', async t => {
  const { engine, writes, set, undo } = await start()
  await engine.apply(declare('A'))
  await engine.join('web', 'n1')
  await engine.applied('web', 1, 'n1')
  await set('B')
  await engine.applied('web', 2, 'n1')
  await set('C')
  await engine.applied('web', 3, 'n1')
  t.is(await undo(), 'B')
  await engine.rejected('web', 4, 'n1')
  await engine.applied('web', 5, 'n1')
  await set('D')
  await engine.applied('web', 6, 'n1')
  await writes.freeze(ADMIN)
  const { id } = await writes.changeEntries({ path: PATH, set: {}, remove: [], isRollback: true }, ADMIN)
  await writes.cancelJob(id, 'stop-after-current', ADMIN)
  await writes.thaw(ADMIN)
  await set('E')
  await engine.applied('web', 7, 'n1')
  t.is(await undo(), 'D')
  await engine.applied('web', 8, 'n1')
  t.is(await undo(), 'C')
  await engine.stop()
})

test('an edit that waited behind a refused one leaves nothing of it to go back to', async t => {
  const { engine, writes, set, undo } = await start()
  await engine.apply(declare('good'))
  await engine.join('web', 'n1')
  await engine.applied('web', 1, 'n1')
  await set('bad')
  await writes.changeEntries({ path: PATH, set: { color: 'blue' }, remove: [] }, ADMIN)
  await engine.rejected('web', 2, 'n1')
  await engine.applied('web', 3, 'n1')
  await engine.quiet()
  await engine.applied('web', 4, 'n1')
  t.is(await undo(), 'good')
  await engine.stop()
})

test('an undo passes over a version that changed only labels', async t => {
  const { engine, apply, undo } = await start()
  await apply('A', 'B')
  const labelled = (declare('B').split('---')[0] ?? '').replace(PATH, `${PATH}, labels: { team: shop }`)
  await engine.apply(labelled)
  t.is(await undo(), 'A')
  await engine.stop()
})
