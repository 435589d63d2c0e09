import test from 'ava'
import type { CborValue } from '../../../../../actors/domain/canonical/cbor-value.ts'
import { ADMIN, declare, TestCore } from '../../core.test.kit.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { createReads } from '../../../../server/central/reads/create-reads.ts'
import { changeVersions } from '../versions/patches.ts'
import { readsOf, writesOf } from '../../../../server/central/writes/writes.test.kit.ts'

const PATH = '/a'

async function start() {
  const core = await TestCore.start()
  const writes = writesOf(core)
  const set = (value: CborValue) =>
    writes.changeEntries({ path: PATH, set: { greeting: value }, remove: [] }, ADMIN)
  return {
    core,
    writes,
    set,
    apply: async (...values: readonly string[]) => {
      for (const value of values) await core.apply(declare(value).split('---')[0] ?? '')
    },
    remove: () => writes.remove('configset', PATH, undefined, ADMIN),
    undo: async (from?: number) => {
      const version = from === undefined ? {} : { from }
      await writes.changeEntries({ path: PATH, set: {}, remove: [], isRollback: true, ...version }, ADMIN)
      return (await createReads(readsOf(core)).path(PATH)).entries['greeting']
    },
  }
}

test('an undo reverts one step, even if a manifest repeated an earlier value', async t => {
  const { core, apply, undo } = await start()
  await apply('on', 'off', 'on')
  t.is(await undo(), 'off')
  t.is(await undo(), 'on')
  await t.throwsAsync(undo(), { code: 'KONOR_ENGINE_NOT_POSSIBLE' })
  await apply('A', 'B', 'C', 'B')
  t.is(await undo(), 'C')
  t.is(await undo(), 'B')
  t.is(await undo(), 'A')
  await core.stop()
})

test('an undo of a deletion restores the most recently deleted values', async t => {
  const { core, apply, remove, undo } = await start()
  for (const value of ['A', 'B']) {
    await apply(value)
    await remove()
  }
  t.is(await undo(), 'B')
  await core.stop()
})

test('restoring a version by number discards the later steps', async t => {
  const { core, apply, undo } = await start()
  await apply('A', 'B', 'C', 'D')
  t.is(await undo(2), 'B')
  t.is(await undo(), 'A')
  t.is(await undo(4), 'D', 'also what was undone')
  t.is(await undo(), 'A')
  await core.stop()
})

test('an edit still counts as a step after its job is evicted', async t => {
  const { core, set } = await start()
  for (const value of ['on', 'off', 'on']) await set(value)
  const { view } = core.leader
  const later = {
    get: address => (address.startsWith('job/') ? undefined : view.get(address)),
  } as StateView
  t.deepEqual(
    changeVersions(later, PATH).map(({ version }) => version),
    [3, 2, 1],
  )
  await core.stop()
})

test('an undo after an edit that was queued behind a rejected one skips the rejected value', async t => {
  const { core, writes, set, undo } = await start()
  await core.apply(declare('good'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  await set('bad')
  await writes.changeEntries({ path: PATH, set: { color: 'blue' }, remove: [] }, ADMIN)
  await core.rejected('web', 2, 'n1')
  await core.applied('web', 3, 'n1')
  await core.quiet()
  await core.applied('web', 4, 'n1')
  t.is(await undo(), 'good')
  await core.stop()
})

test('an undo skips a version that changed only labels', async t => {
  const { core, apply, undo } = await start()
  await apply('A', 'B')
  const labelled = (declare('B').split('---')[0] ?? '').replace(PATH, `${PATH}, labels: { team: shop }`)
  await core.apply(labelled)
  t.is(await undo(), 'A')
  await core.stop()
})

test('an undo skips a change that was cancelled during a freeze', async t => {
  const { core, writes, set, undo } = await start()
  await core.apply(declare('A'))
  await set('B')
  await writes.freeze(ADMIN)
  await writes.cancelJob((await set('C')).id, 'stop-after-current', ADMIN)
  await writes.thaw(ADMIN)
  await set('D')
  t.is(await undo(), 'B')
  t.is(await undo(), 'A')
  await core.stop()
})

test('an undo of a ConfigSet does not restore the value of an undone job', async t => {
  const { core, writes, set, undo } = await start()
  await core.apply(declare('A'))
  const bad = await set('bad')
  await core.set({ other: 1 })
  await writes.undoJob(bad.id, ADMIN)
  t.is(await undo(), 'A')
  await core.stop()
})
