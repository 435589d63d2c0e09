import test from 'ava'
import * as fc from 'fast-check'
import { type Digest, digestOf } from '../../../actors/domain/canonical/digest.ts'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import type { Pins } from '../../../actors/domain/revision.ts'
import { resolvePolicy } from '../../../policies/resolve-policy.ts'
import type { ConfigSetDocument, Entries, GroupDocument } from '../manifest/manifest-document.ts'
import { compilePlan } from './compile-plan.ts'
import { digestsNeeded } from './declared.ts'
import { type Desired, type Head, EMPTY_VECTOR, type Observed, type ObservedGroup } from './observed.ts'
import { effectKeyOf, encodePlan, planValue } from './plan.ts'

const PATHS = ['/a', '/b', '/c', '/d']
const ORIGIN = { file: 'test', line: 1 }
const strong = resolvePolicy({ name: 'strong', uses: 'strong', with: {} })
const POLICIES: Observed['policies'] = strong === undefined ? {} : { strong }

/** Returns entries that identify the path and version, with one key shared by all paths. */
function entriesAt(path: string, version: number): Entries {
  return { shared: `${path}@${version}`, [`own-${path.slice(1)}`]: version }
}

const BY_DIGEST = new Map<Digest, Entries>()
for (const path of PATHS) {
  for (let version = 0; version <= 9; version++) {
    BY_DIGEST.set(digestOf(entriesAt(path, version)), entriesAt(path, version))
  }
}
const entriesOf = (digest: Digest): Entries | undefined => BY_DIGEST.get(digest)

function pinsAt(sets: readonly string[], versions: readonly number[]): Pins {
  return Object.fromEntries(
    sets.map((path, index) => {
      const version = versions[index] ?? 1
      return [path, { version, digest: digestOf(entriesAt(path, version)) }]
    }),
  )
}

function groupOf(sets: readonly string[], versions: readonly number[], committed: boolean): ObservedGroup {
  const vector = { sets, pins: pinsAt(sets, versions) }
  const before = { revision: 3, digest: digestOf('bundle') }
  return {
    sets,
    policy: 'strong',
    committed: committed ? { ...before, ...vector } : null,
    lastRevision: 3,
  }
}

const setsArb = fc.shuffledSubarray(PATHS, { minLength: 1 })
const groupArb = fc
  .tuple(setsArb, fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 4, maxLength: 4 }), fc.boolean())
  .map(([sets, versions, committed]) => groupOf(sets, versions, committed))
const headsArb = fc
  .array(fc.integer({ min: 4, max: 6 }), { minLength: 4, maxLength: 4 })
  .map(versions =>
    Object.fromEntries(
      PATHS.map((path, index): [string, Head] => [path, headAt(path, versions[index] ?? 4)]),
    ),
  )
const observedArb: fc.Arbitrary<Observed> = fc.record({
  heads: headsArb,
  groups: fc.dictionary(fc.constantFrom('web', 'api', 'constructor'), groupArb, { noNullPrototype: true }),
  policies: fc.constant(POLICIES),
})
const documentsArb = fc
  .tuple(fc.subarray(PATHS), fc.integer({ min: 4, max: 9 }), fc.subarray(['web', 'new']), setsArb)
  .map(([paths, version, groups, sets]) => [
    ...paths.map((path): ConfigSetDocument => configSet(path, version)),
    ...groups.map((name): GroupDocument => ({
      kind: 'Group',
      name,
      sets,
      policy: 'strong',
      labels: {},
      origin: ORIGIN,
    })),
  ])

function headAt(path: string, version: number): Head {
  return { version, digest: digestOf(entriesAt(path, version)) }
}

function configSet(path: string, version: number): ConfigSetDocument {
  return { kind: 'ConfigSet', path, entries: entriesAt(path, version), labels: {}, origin: ORIGIN }
}

function reversed<T>(record: Readonly<Record<string, T>>): Record<string, T> {
  return Object.fromEntries(Object.entries(record).toReversed())
}

test("the plan's bytes do not depend on input order", async t => {
  await fc.assert(
    fc.property(observedArb, documentsArb, fc.subarray(PATHS), (observed, documents, touched) => {
      const plan = compilePlan({ documents, touched, relayered: [], removed: [] }, observed, entriesOf).plan
      const shuffled = compilePlan(
        {
          documents: documents.toReversed(),
          touched: [...touched.toReversed(), ...touched],
          relayered: [],
          removed: [],
        },
        {
          heads: reversed(observed.heads),
          groups: reversed(observed.groups),
          policies: reversed(observed.policies),
        },
        entriesOf,
      ).plan
      t.deepEqual(encodePlan(shuffled), encodePlan(plan))
      t.deepEqual(decodeCanonical(encodePlan(plan)), planValue(plan))
    }),
  )
})

test('a dry run produces the same plan as the accepted job', async t => {
  await fc.assert(
    fc.property(observedArb, documentsArb, (observed, documents) => {
      const dry = compilePlan(
        { documents, touched: [], relayered: [], removed: [] },
        observed,
        entriesOf,
      ).plan
      const heads: Record<string, Head> = { ...observed.heads }
      for (const { path, version, digest } of dry.heads) {
        heads[path] = digest === null ? { version, tombstone: true } : { version, digest }
      }
      // The state after the dispatcher accepts the job: new heads and updated groups.
      const groups: Record<string, ObservedGroup> = { ...observed.groups }
      const relayered: string[] = []
      for (const document of documents) {
        if (document.kind !== 'Group') continue
        const before = Object.hasOwn(groups, document.name) ? groups[document.name] : undefined
        if (before?.sets.join() !== document.sets.join()) relayered.push(document.name)
        const made = { committed: null, lastRevision: 0, policy: 'strong' }
        groups[document.name] = { ...made, ...before, sets: document.sets }
      }
      const touched = dry.heads.map(({ path }) => path)
      const declared = { documents: [], touched, relayered, removed: [] }
      const stored = new Map([...BY_DIGEST, ...documentEntries(documents)])
      const plan = compilePlan(declared, { ...observed, heads, groups }, digest => stored.get(digest)).plan
      t.is(plan.digest, dry.digest)
    }),
  )
})

function documentEntries(documents: Desired['documents']): [Digest, Entries][] {
  return documents.flatMap(document =>
    document.kind === 'ConfigSet'
      ? [[digestOf(document.entries), document.entries] as [Digest, Entries]]
      : [],
  )
}

test('a committed group advances only the pins that the job names', async t => {
  await fc.assert(
    fc.property(headsArb, groupArb, setsArb, fc.subarray(PATHS), (heads, some, declared, touched) => {
      const runs = some.committed === null ? groupOf(some.sets, [1, 2, 3, 4], true) : some
      // A rollback may restore a ConfigSet that the group no longer declares, or omit a declared one.
      const web = { ...runs, sets: declared }
      const observed = { heads, groups: { web }, policies: POLICIES }
      const { plan } = compilePlan(
        { documents: [], touched, relayered: [], removed: [] },
        observed,
        entriesOf,
      )
      const [planned] = plan.groups
      const { sets, pins } = planned ?? web.committed ?? EMPTY_VECTOR
      for (const path of sets) {
        const expected = touched.includes(path) ? heads[path]?.version : web.committed?.pins[path]?.version
        t.is(pins[path]?.version, expected)
        const behind = pins[path]?.version !== heads[path]?.version
        if (planned !== undefined)
          t.is(
            planned.held.some(held => held.path === path),
            behind,
          )
      }
      // A declared ConfigSet that is not running stays out, and is reported as held, until a job touches it.
      const out = declared.filter(path => !sets.includes(path))
      t.false(out.some(path => touched.includes(path) && planned !== undefined))
      for (const path of planned === undefined ? [] : out)
        t.is(planned?.held.find(held => held.path === path)?.pinned, null)
    }),
  )
})

test('steps, effect keys and needed digests are consistent with the plan', async t => {
  await fc.assert(
    fc.property(observedArb, documentsArb, (observed, documents) => {
      const desired = { documents, touched: [], relayered: [], removed: [] }
      const needed = new Set(digestsNeeded(desired, observed))
      const { plan, bundles } = compilePlan(desired, observed, digest =>
        needed.has(digest) ? entriesOf(digest) : undefined,
      )
      t.deepEqual(
        plan.steps.map(({ target }) => target),
        plan.groups.map(({ group }) => `group/${group}`),
      )
      for (const step of plan.steps) t.is(step.effectKey, effectKeyOf(plan.digest, step))
      t.is(new Set(plan.steps.map(({ effectKey }) => effectKey)).size, plan.steps.length)
      const stored = new Set(bundles.map(({ digest }) => digest))
      t.true(plan.groups.every(({ generation }) => stored.has(generation.digest)))
      t.is(stored.size, bundles.length)
    }),
  )
})

test('reapplying a committed plan produces an empty plan', async t => {
  await fc.assert(
    fc.property(observedArb, documentsArb, (observed, documents) => {
      const desired = { documents, touched: [], relayered: [], removed: [] }
      const { plan } = compilePlan(desired, observed, entriesOf)
      const heads: Record<string, Head> = { ...observed.heads }
      for (const { path, version, digest } of plan.heads)
        if (digest !== null) heads[path] = { version, digest }
      const groups: Record<string, ObservedGroup> = { ...observed.groups }
      for (const { group, generation, sets, pins } of plan.groups) {
        const { revision, digest } = generation
        const declared = documents.find(document => document.kind === 'Group' && document.name === group)
        const names = declared?.kind === 'Group' ? declared.sets : (observed.groups[group]?.sets ?? sets)
        const committed = { revision, digest, sets, pins }
        groups[group] = { sets: names, policy: 'strong', committed, lastRevision: revision }
      }
      const again = compilePlan(desired, { ...observed, heads, groups }, entriesOf).plan
      t.deepEqual(again.groups, [])
      t.deepEqual(again.steps, [])
    }),
  )
})

test("a job that changes a group's policy rolls out under the new policy", t => {
  const eventual = resolvePolicy({ name: 'eventual', uses: 'eventual', with: {} })
  const documents = [
    { kind: 'Group', name: 'web', labels: {}, sets: ['/a', '/b'], policy: 'eventual', origin: ORIGIN },
  ] as const
  const { plan } = compilePlan(
    { documents, touched: [], relayered: [], removed: [] },
    {
      heads: { '/a': headAt('/a', 4), '/b': headAt('/b', 4) },
      groups: { web: groupOf(['/a'], [4], true) },
      policies: { ...POLICIES, ...(eventual === undefined ? {} : { eventual }) },
    },
    entriesOf,
  )
  t.is(plan.groups[0]?.policy.name, 'eventual')
})
