import test from 'ava'
import fc from 'fast-check'
import { groupAddress } from '../../../actors/vocabulary/addresses.ts'
import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { contextOf, isDone } from '../kernel/actor-record.ts'
import { mapInBlob } from '../manifest/canonical-entries.ts'
import { ADMIN, TestEngine } from './engine.test.kit.ts'
import { prepareEntries } from './prepare-apply.ts'

const PATH = '/a'
const KEYS = ['x', 'y', 'z'] as const
const GROUPS = ['web', 'api', 'late'] as const
const RUNS = process.env['KONOR_TEST'] === 'full' ? 3_000 : 25

const deed = fc.oneof(
  { weight: 5, arbitrary: fc.record({ do: fc.constant('edit' as const), key: fc.constantFrom(...KEYS) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('remove' as const), key: fc.constantFrom(...KEYS) }) },
  {
    weight: 8,
    arbitrary: fc.record({
      do: fc.constantFrom('apply' as const, 'apply' as const, 'reject' as const),
      group: fc.constantFrom(...GROUPS),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      do: fc.constantFrom('abort' as const, 'undo' as const),
      group: fc.constantFrom(...GROUPS),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ do: fc.constant('declare' as const), group: fc.constant('late' as const) }),
  },
)
type Deed = typeof deed extends fc.Arbitrary<infer One> ? One : never

test('no value that every group has left returns unless somebody names it', async t => {
  await t.notThrowsAsync(
    fc.assert(
      fc.asyncProperty(fc.array(deed, { maxLength: 30 }), async deeds => {
        const { engine, carryOut } = await begin()
        const left = new Set<string>()
        let before = await valuesOf(engine)
        for (const [index, one] of deeds.entries()) {
          await carryOut(one, index)
          const now = await valuesOf(engine)
          for (const value of before) if (!now.has(value)) left.add(value)
          // Going back names all that it goes back to.
          if (one.do === 'undo') for (const value of now) left.delete(value)
          const returned = [...now].filter(value => left.has(value))
          if (returned.length > 0) throw new Error(`after deed ${index} came back: ${returned.join(', ')}`)
          before = now
        }
        await engine.stop()
      }),
      { numRuns: RUNS, seed: Number(process.env['KONOR_SEED'] ?? 1), includeErrorInReport: true },
    ),
  )
})

/** A cluster with one path in two groups, and the deeds: each edit sets a value that was never there before. */
async function begin() {
  const engine = await TestEngine.start()
  await engine.apply([set({ x: 'x-first', y: 'y-first' }), groupOf('web'), groupOf('api')].join('\n---\n'))
  for (const group of ['web', 'api']) await engine.join(group, `node-${group}`)
  await answer(engine, 'web', 'applied')
  await answer(engine, 'api', 'applied')

  let joined = false
  async function carryOut(one: Deed, index: number): Promise<void> {
    try {
      if (one.do === 'edit') await edit(engine, { [one.key]: `${one.key}-${index}` }, [])
      else if (one.do === 'remove') await edit(engine, {}, [one.key])
      else if (one.do === 'apply') await answer(engine, one.group, 'applied')
      else if (one.do === 'reject') await answer(engine, one.group, 'rejected')
      else if (one.do === 'undo') await engine.rollback(one.group)
      else if (one.do === 'abort')
        await engine.submit(ADMIN, 'control', { group: one.group, action: 'abort' })
      else {
        await engine.apply(groupOf(one.group))
        if (!joined) await engine.join(one.group, `node-${one.group}`)
        joined = true
      }
    } catch (thrown) {
      if (!isKonorError(thrown) || thrown.code.startsWith('KONOR_KERNEL')) throw thrown
    }
    await engine.quiet()
  }
  return { engine, carryOut }
}

function edit(engine: TestEngine, values: Readonly<Record<string, string>>, remove: readonly string[]) {
  const request = engine.request('config.change')
  return engine.leader.submit(preparation =>
    prepareEntries(preparation, request, { path: PATH, set: values, remove }),
  )
}

/** The node of a group does as it is told, or refuses. */
async function answer(engine: TestEngine, group: string, phase: 'applied' | 'rejected'): Promise<void> {
  const record = engine.leader.view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return
  const { candidate, committed } = contextOf(record)
  const revision = (candidate ?? committed)?.revision
  if (revision === undefined) return
  const reason = phase === 'rejected' ? { reason: 'no' } : {}
  await engine.report(`node-${group}`, group, { revision, phase, ...reason }, revision)
  await engine.quiet()
}

/** All values that a group runs, or is about to run. */
async function valuesOf(engine: TestEngine): Promise<Set<string>> {
  const values = new Set<string>()
  for (const record of engine.leader.view.list('group')) {
    if (isDone(record)) continue
    const { committed, candidate } = contextOf(record)
    for (const one of [committed, candidate]) {
      const bytes = one === null ? undefined : await engine.leader.getBlob(one.digest)
      if (bytes !== undefined) for (const value of Object.values(mapInBlob(bytes))) values.add(String(value))
    }
  }
  return values
}

function set(entries: Readonly<Record<string, string>>): string {
  return manifest('ConfigSet', { path: PATH }, { entries })
}

function groupOf(name: string): string {
  return manifest('Group', { name }, { sets: [PATH], policy: 'eventual' })
}

function manifest(kind: string, metadata: object, spec: object): string {
  return JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec })
}
