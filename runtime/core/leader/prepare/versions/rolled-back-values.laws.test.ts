import test from 'ava'
import * as fc from 'fast-check'
import { groupAddress, jobAddress } from '../../../../../actors/domain/addresses.ts'
import { isKonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import { contextOf, isDone, isInState } from '../../../kernel/actor-record.ts'
import { mapInBlob } from '../../../manifest/canonical-entries.ts'
import { ADMIN, TestCore } from '../../core.test.kit.ts'
import { prepareEntries } from '../prepare-apply.ts'

const PATH = '/a'
const KEYS = ['x', 'y', 'z'] as const
const GROUPS = ['web', 'api', 'late'] as const
const RUNS = process.env['KONOR_TEST'] === 'full' ? 3_000 : 25

const operation = fc.oneof(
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
type Operation = typeof operation extends fc.Arbitrary<infer One> ? One : never

test('a value that every group has dropped reappears only on explicit request', async t => {
  await t.notThrowsAsync(
    fc.assert(
      fc.property(fc.array(operation, { maxLength: 30 }), async operations => {
        const { core, carryOut: perform } = await start()
        const left = new Set<string>()
        const seen = await valuesOf(core)
        const jobOf = new Map<string, string | undefined>()
        for (const [index, one] of operations.entries()) {
          const jobsBefore = openJobs(core)
          await perform(one, index)
          const [now, queued] = [await valuesOf(core), queuedJobs(core)]
          const newJob = openJobs(core).find(job => !jobsBefore.includes(job))
          if (one.do === 'edit') jobOf.set(`${one.key}-${index}`, newJob)
          // A value is not dropped while its job still awaits a complete attempt of its own.
          const untried = [...queued, ...jobsWithoutVerdict(core)]
          for (const value of seen)
            if (!now.has(value) && !untried.some(job => job === jobOf.get(value))) left.add(value)
          // An undo explicitly requests every value that it restores.
          if (one.do === 'undo') for (const value of now) left.delete(value)
          const returned = [...now].filter(value => left.has(value))
          if (returned.length > 0)
            throw new Error(`after operation ${index}, these values returned: ${returned.join(', ')}`)
          for (const value of now) seen.add(value)
        }
        await core.stop()
      }),
      { numRuns: RUNS, seed: Number(process.env['KONOR_SEED'] ?? 1) },
    ),
  )
})

/** Starts a cluster with one path in two groups. Each edit sets a value that was never used before. */
async function start() {
  const core = await TestCore.start()
  await core.apply([set({ x: 'x-first', y: 'y-first' }), groupOf('web'), groupOf('api')].join('\n---\n'))
  for (const group of ['web', 'api']) await core.join(group, `node-${group}`)
  await respond(core, 'web', 'applied')
  await respond(core, 'api', 'applied')

  let joined = false
  async function perform(one: Operation, index: number): Promise<void> {
    try {
      if (one.do === 'edit') await edit(core, { [one.key]: `${one.key}-${index}` }, [])
      else if (one.do === 'remove') await edit(core, {}, [one.key])
      else if (one.do === 'apply') await respond(core, one.group, 'applied')
      else if (one.do === 'reject') await respond(core, one.group, 'rejected')
      else if (one.do === 'undo') await core.rollback(one.group)
      else if (one.do === 'abort') await core.submit(ADMIN, 'control', { group: one.group, action: 'abort' })
      else {
        await core.apply(groupOf(one.group))
        if (!joined) await core.join(one.group, `node-${one.group}`)
        joined = true
      }
    } catch (thrown) {
      if (!isKonorError(thrown) || thrown.code.startsWith('KONOR_KERNEL')) throw thrown
    }
    await core.quiet()
  }
  return { core, carryOut: perform }
}

function openJobs(core: TestCore): string[] {
  return [...core.leader.view.list('job')]
    .filter(job => !isDone(job) && !isInState(job, 'following'))
    .map(job => job.address)
}

/** Returns the open jobs whose newest revision in some group was a rejected batch, or was interrupted. */
function jobsWithoutVerdict(core: TestCore): string[] {
  const groups = [...core.leader.view.list('group')].filter(group => !isDone(group))
  return openJobs(core).filter(job =>
    groups.some(group => {
      const { revisions } = contextOf(group)
      const newest = revisions.find(one => jobAddress(one.job) === job && one.kind !== 'restore')
      return newest?.batch === 'split' || newest?.isWithdrawn === true
    }),
  )
}

function queuedJobs(core: TestCore): string[] {
  return [...core.leader.view.list('job')].filter(job => isInState(job, 'locking')).map(job => job.address)
}

function edit(core: TestCore, values: Readonly<Record<string, string>>, remove: readonly string[]) {
  const request = core.request('config.change')
  return core.leader.submit(preparation =>
    prepareEntries(preparation, request, { path: PATH, set: values, remove }),
  )
}

/** Makes the group's node apply or reject the current revision. */
async function respond(core: TestCore, group: string, phase: 'applied' | 'rejected'): Promise<void> {
  const record = core.leader.view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return
  const { candidate, committed } = contextOf(record)
  const revision = (candidate ?? committed)?.revision
  if (revision === undefined) return
  const reason = phase === 'rejected' ? { reason: 'no' } : {}
  await core.report(`node-${group}`, group, { revision, phase, ...reason }, revision)
  await core.quiet()
}

/** Returns every value in a committed or candidate revision of any group. */
async function valuesOf(core: TestCore): Promise<Set<string>> {
  const values = new Set<string>()
  for (const record of core.leader.view.list('group')) {
    if (isDone(record)) continue
    const { committed, candidate } = contextOf(record)
    for (const one of [committed, candidate]) {
      const bytes = one === null ? undefined : await core.leader.getBlob(one.digest)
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
