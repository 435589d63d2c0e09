import test from 'ava'
import { silentLogger } from '../../lib/ports/logger.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import type { RehearsalOutcome, Rehearser } from './rehearsal-outcome.ts'
import type { RehearsalTopology } from './rehearsal-spec.ts'
import { CENTRAL_SEEDS_MAX, REHEARSAL_WALL_MS_MAX, Rehearsals, REHEARSALS_KEPT_MAX } from './rehearsals.ts'
import { SCOPE_NAMES_MAX } from './rehearsal-report.ts'

const TOPOLOGY: RehearsalTopology = {
  policies: [],
  groups: [{ name: 'web', sets: ['/web'], policy: 'eventual' }],
  nodes: [{ name: 'n1', liveness: 'alive', groups: { web: 1 } }],
}

function committed(seed: number): RehearsalOutcome {
  const end = { end: 'committed', reason: null, because: null, commitMs: 5, endMs: 5 } as const
  return { seed, ...end, blastRadius: 0, rejected: null, faults: 0, story: [] }
}

/** A fake rehearser that completes seeds on demand. */
function manualRehearser() {
  let complete: (seed: number) => void = () => {}
  let finish: () => void = () => {}
  let fail: (error: Error) => void = () => {}
  const rehearser: Rehearser = {
    run: (_, _seeds, { signal, onOutcome }) =>
      new Promise((resolve, reject) => {
        complete = seed => onOutcome(committed(seed))
        finish = resolve
        fail = reject
        signal.addEventListener('abort', () => resolve(), { once: true })
      }),
  }
  return {
    rehearser,
    complete: (seed: number) => complete(seed),
    finish: () => finish(),
    fail: (error: Error) => fail(error),
  }
}

function rehearsalsWith(rehearser: Rehearser, clock = new VirtualClock(), topology = TOPOLOGY) {
  let ids = 0
  const change = { policies: [], groups: [], paths: ['/web'] }
  return new Rehearsals({
    rehearser,
    // `key/ana-ci` is Ana's second key.
    callerOf: principal => ({
      identity: principal.replace('-ci', ''),
      isOperator: principal === 'key/admin',
    }),
    setupOf: async () => ({ topology, change, notes: ['web is rolling'] }),
    newId: () => `r${++ids}`,
    clock,
    logger: silentLogger,
    version: '0',
  })
}

/** Resolves when the rehearsal has ended. */
async function ended(rehearsals: Rehearsals, id: string): Promise<void> {
  await new Promise<void>(resolve => {
    const check = (): void => {
      if (rehearsals.get(id, 'key/admin').state !== 'running') resolve()
    }
    rehearsals.watch(id, check)
    check()
  })
}

test('a rehearsal reports progress while it runs and has a report at the end', async t => {
  const manual = manualRehearser()
  const rehearsals = rehearsalsWith(manual.rehearser)
  const started = await rehearsals.start([], { seeds: 2, limits: { maxRollback: 0 } }, 'key/admin')
  t.like(started, { id: 'r1', state: 'running', wanted: 2, runs: 0, notes: ['web is rolling'] })
  let moves = 0
  rehearsals.watch('r1', () => moves++)
  manual.complete(1)
  t.like(rehearsals.get('r1', 'key/admin'), { runs: 1, ends: { committed: 1 } })
  manual.complete(2)
  manual.finish()
  await ended(rehearsals, 'r1')
  t.like(rehearsals.get('r1', 'key/admin'), { state: 'done', report: { runs: 2, exceeded: false } })
  t.is(moves, 3)
})

test("a caller's second rehearsal is rejected until the first ends or is canceled", async t => {
  const manual = manualRehearser()
  const rehearsals = rehearsalsWith(manual.rehearser)
  const racing = await Promise.allSettled([1, 2].map(() => rehearsals.start([], {}, 'key/admin')))
  t.deepEqual(
    racing.map(({ status }) => status),
    ['fulfilled', 'rejected'],
  )
  await t.throwsAsync(rehearsals.start([], {}, 'key/admin'), { code: 'KONOR_REHEARSAL_BUSY' })
  manual.complete(1)
  t.like(await rehearsals.cancel('r1', 'key/admin'), { state: 'cancelled', runs: 1, report: { runs: 1 } })
  t.is((await rehearsals.start([], {}, 'key/admin')).state, 'running')
  await rehearsals.close()
})

test('seeds, time and memory are bounded', async t => {
  const clock = new VirtualClock()
  const rehearsals = rehearsalsWith(manualRehearser().rehearser, clock)
  const seeds = CENTRAL_SEEDS_MAX + 1
  const large = rehearsals.start([], { seeds }, 'key/admin')
  await t.throwsAsync(large, { code: 'KONOR_REHEARSAL_TOO_LARGE' })
  for (let index = 0; index < REHEARSALS_KEPT_MAX + 2; index++) {
    const { id } = await rehearsals.start([], {}, 'key/admin')
    clock.advanceBy(REHEARSAL_WALL_MS_MAX)
    await ended(rehearsals, id)
    t.is(rehearsals.get(id, 'key/admin').state, 'cancelled')
  }
  t.is(rehearsals.list('key/admin').length, REHEARSALS_KEPT_MAX)
  t.throws(() => rehearsals.get('r1', 'key/admin'), { code: 'KONOR_ENGINE_NOT_FOUND' })
})

test('a crashed thread fails its rehearsal with a reason, and the next one can start', async t => {
  const manual = manualRehearser()
  const rehearsals = rehearsalsWith(manual.rehearser)
  await rehearsals.start([], {}, 'key/admin')
  manual.fail(new Error('out of memory'))
  await ended(rehearsals, 'r1')
  t.like(rehearsals.get('r1', 'key/admin'), { state: 'failed', error: { message: 'out of memory' } })
  await t.notThrowsAsync(rehearsals.start([], {}, 'key/admin'))
  await rehearsals.close()
})

test('--reject and --slow require a process, and nodes without one get a note', async t => {
  const nodes = [1, 0].map((processes, index) => {
    return { name: `n${index}`, liveness: 'alive' as const, groups: { web: processes } }
  })
  const [one, none] = [0, 1].map(from => ({ ...TOPOLOGY, nodes: nodes.slice(from) }))
  const manual = manualRehearser()
  const refused = rehearsalsWith(manual.rehearser, new VirtualClock(), none)
  for (const request of [{ rejectShare: 0.1 }, { slowP99Ms: 5_000 }])
    await t.throwsAsync(refused.start([], request, 'key/admin'), { code: 'KONOR_REHEARSAL_NO_PROCESS' })
  const { notes } = await refused.start([], {}, 'key/admin')
  t.deepEqual(notes.slice(1), ['no process reports in web: --reject and --slow have no effect there'])
  const some = rehearsalsWith(manual.rehearser, new VirtualClock(), one)
  const started = await some.start([], { rejectShare: 0.1 }, 'key/admin')
  t.regex(started.notes[1] ?? '', /^no process reports on 1 of 2 nodes of web: --reject/)
  await refused.close()
  await some.close()
})

test('a report lists changed resources and unavailable nodes, with a limit on names', async t => {
  const manual = manualRehearser()
  const away = Array.from({ length: SCOPE_NAMES_MAX + 5 }, (_, index) => {
    return { name: `lost${index}`, liveness: 'offline' as const, groups: { web: 1 } }
  })
  const nodes = [...TOPOLOGY.nodes, ...away]
  const still = { name: 'mail', sets: ['/mail'], policy: 'eventual' }
  const topology = { ...TOPOLOGY, groups: [...TOPOLOGY.groups, still], nodes }
  const rehearsals = rehearsalsWith(manual.rehearser, new VirtualClock(), topology)
  await rehearsals.start([], { seeds: 2 }, 'key/admin')
  manual.complete(1)
  const { report } = await rehearsals.cancel('r1', 'key/admin')
  t.like(report, { runs: 1, wanted: 2, notes: ['web is rolling'] })
  t.deepEqual(report?.scene.groups, { names: ['web'], count: 1 })
  t.deepEqual(report?.scene.paths, { names: ['/web'], count: 1 })
  t.is(report?.scene.away.count, SCOPE_NAMES_MAX + 5)
  t.is(report?.scene.away.names.length, SCOPE_NAMES_MAX)
})

test('only the owner and operators can read or cancel a rehearsal', async t => {
  const rehearsals = rehearsalsWith(manualRehearser().rehearser)
  const { id } = await rehearsals.start([], {}, 'key/ana')
  t.deepEqual(rehearsals.list('key/bo'), [])
  t.throws(() => rehearsals.get(id, 'key/bo'), { code: 'KONOR_ENGINE_NOT_FOUND' })
  await t.throwsAsync(rehearsals.cancel(id, 'key/bo'), { code: 'KONOR_ENGINE_NOT_FOUND' })
  t.is(rehearsals.get(id, 'key/admin').state, 'running')
  t.is((await rehearsals.cancel(id, 'key/ana-ci')).state, 'cancelled')
})

test("each user can run one rehearsal, and the busy error does not name another user's", async t => {
  const rehearsals = rehearsalsWith(manualRehearser().rehearser)
  await rehearsals.start([], {}, 'key/ana')
  await t.throwsAsync(rehearsals.start([], {}, 'key/ana-ci'), { code: 'KONOR_REHEARSAL_BUSY', message: /r1/ })
  for (const by of ['key/bo', 'key/cy']) await rehearsals.start([], {}, by)
  await t.throwsAsync(rehearsals.start([], {}, 'key/di'), { message: /^other callers are running 3/ })
  await rehearsals.close()
})

test("one user's rehearsals do not evict another user's reports", async t => {
  const rehearsals = rehearsalsWith(manualRehearser().rehearser)
  for (const by of ['key/bo', ...Array.from({ length: REHEARSALS_KEPT_MAX + 5 }, () => 'key/ana')])
    await rehearsals.cancel((await rehearsals.start([], {}, by)).id, by)
  t.is(rehearsals.list('key/bo').length, 1)
  t.is(rehearsals.list('key/ana').length, REHEARSALS_KEPT_MAX)
})
