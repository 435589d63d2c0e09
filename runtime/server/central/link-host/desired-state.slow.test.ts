import test from 'ava'
import * as fc from 'fast-check'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import type { DesiredState } from '../../../../actors/domain/desired-state.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import { ADMIN, declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import type { SentCandidate } from '../../../core/leader/candidate-for.ts'
import { desiredStateOf, groupsOf } from './desired-state.ts'

function wanted(core: TestCore, node: string, sent: SentCandidate | null = null): DesiredState {
  return desiredStateOf(core.leader.view, core.leader.position, 'web', node, sent)
}

async function engineWith(policy: string, ...nodes: readonly string[]): Promise<TestCore> {
  const core = await TestCore.start()
  await core.apply(declare('one', policy))
  await core.join('web', ...nodes)
  await core.applied('web', 1, ...nodes)
  return core
}

const control = (core: TestCore, action: string) => core.submit(ADMIN, 'control', { group: 'web', action })

test('a node must drop a group that it is not in or that was deleted', async t => {
  const core = await engineWith('eventual', 'a', 'b')
  t.true(wanted(core, 'c').removed)
  t.like(wanted(core, 'a'), { removed: false, candidate: null })
  t.deepEqual(groupsOf(core.leader.view, 'a'), ['web'])
  t.deepEqual(groupsOf(core.leader.view, 'c'), [])
  await core.submit(ADMIN, 'remove-node', { node: 'b', idempotency: null })
  t.true(wanted(core, 'b').removed)
  t.deepEqual(groupsOf(core.leader.view, 'b'), [])
  t.true(desiredStateOf(core.leader.view, core.leader.position, 'no-such', 'a').removed)
  await core.stop()
})

test('strong: all nodes stage, central commits, and nodes activate the committed revision', async t => {
  const core = await engineWith('strong', 'a', 'b')
  await core.apply(declare('two', 'strong'))
  t.like(wanted(core, 'a').candidate, { revision: 2, activate: false, prepareTimeoutMs: 30_000 })
  await core.staged('web', 2, 'a')
  t.is(wanted(core, 'b').committed?.revision, 1)
  await core.staged('web', 2, 'b')
  t.is(wanted(core, 'a').committed?.revision, 2)
  t.is(wanted(core, 'a').candidate, null)
  await core.stop()
})

test('paused: nodes that run the candidate keep it, staged nodes wait, and others do not get it', async t => {
  const core = await engineWith('eventual', 'a', 'b', 'c', 'd')
  await core.apply(declare('two'))
  const offered = wanted(core, 'c').candidate
  if (offered === null) return t.fail()
  t.true(offered.activate)
  await core.report('a', 'web', { revision: 2, phase: 'activated' }, 2)
  await core.report('b', 'web', { revision: 2, phase: 'staged' }, 1)
  await core.report('d', 'web', { revision: 2, phase: 'staging' }, 1)
  await control(core, 'pause')
  t.is(wanted(core, 'a').candidate?.activate, true)
  t.is(wanted(core, 'b').candidate?.activate, false)
  t.is(wanted(core, 'c').candidate, null)
  t.is(wanted(core, 'd').candidate, null)
  t.is(
    wanted(core, 'c', { candidate: offered, whileHeld: false }).candidate?.activate,
    true,
    'it was sent on this link, so the node may already run it',
  )
  const staging = { candidate: { ...offered, activate: false }, whileHeld: false }
  t.is(wanted(core, 'd', staging).candidate, null)
  t.is(
    wanted(core, 'd', { ...staging, whileHeld: true }).candidate?.revision,
    2,
    'the node reported that it had started',
  )
  await control(core, 'resume')
  t.is(wanted(core, 'c').candidate?.activate, true)
  await core.stop()
})

test('frozen: no node starts, and nodes that started continue', async t => {
  const core = await engineWith('eventual', 'a', 'b', 'c')
  await core.apply(declare('two'))
  await core.report('a', 'web', { revision: 2, phase: 'staged' }, 1)
  await core.submit(ADMIN, 'freeze', { reason: null, idempotency: null })
  t.is(wanted(core, 'a').candidate?.activate, true)
  t.is(wanted(core, 'b').candidate, null)
  await core.submit(ADMIN, 'thaw', { idempotency: null })
  t.is(wanted(core, 'b').candidate?.revision, 2)
  await core.stop()
})

test('a draining node stays on its revision unless that was rolled back', async t => {
  const core = await engineWith('eventual', 'a', 'b', 'c')
  await core.submit(ADMIN, 'drain-node', { node: 'c', idempotency: null })
  await core.apply(declare('two'))
  t.like(wanted(core, 'c'), { candidate: null, removed: false })
  await core.applied('web', 2, 'a', 'b')
  t.is(wanted(core, 'a').committed?.revision, 2)
  t.is(wanted(core, 'c').committed?.revision, 1)
  await core.apply(declare('three'))
  await core.report('b', 'web', { revision: 3, phase: 'activated' }, 3)
  await core.submit(ADMIN, 'drain-node', { node: 'b', idempotency: null })
  t.like(wanted(core, 'b').candidate, { revision: 3, activate: true })
  await control(core, 'abort')
  t.is(core.group('web').committed?.restores, 2)
  t.is(wanted(core, 'b').committed?.revision, 4, 'the rollback reaches every node that started')
  t.is(wanted(core, 'c').committed?.revision, 1)
  await core.stop()
})

test('the apply timeout comes from the whole policy chain, also for committed or restored content', async t => {
  const core = await TestCore.start()
  const slow = { uses: 'strong', with: { applyTimeout: '5m' } }
  const specs = {
    slow,
    calendar: { uses: 'constrained', with: { then: slow } },
    careful: { uses: 'canary', with: { applyTimeout: '2m', then: 'calendar' } },
    quick: { uses: 'constrained', with: { then: { uses: 'eventual', with: { applyTimeout: '9s' } } } },
    open: { uses: 'constrained', with: {} },
  }
  const policies = Object.entries(specs).map(([name, spec]) =>
    JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name }, spec }),
  )
  await core.apply([...policies, declare('one', 'slow')].join('\n---\n'))
  await core.join('web', 'a')
  await core.staged('web', 1, 'a')
  const times = { slow: 300_000, calendar: 300_000, careful: 300_000, quick: 9_000, open: 60_000 }
  for (const [policy, timeMs] of Object.entries(times)) {
    await core.apply(declare('one', policy))
    t.is(wanted(core, 'a').applyTimeoutMs, timeMs, policy)
  }
  await core.stop()
})

test("a retry increments the counter, and the epoch is the leader's", async t => {
  const core = await engineWith('eventual', 'a')
  const before = wanted(core, 'a')
  await core.retry('web')
  t.is(wanted(core, 'a').retry, before.retry + 1)
  t.is(before.epoch, core.leader.position.epoch)
  await core.stop()
})

const NODES = ['a', 'b', 'c'] as const
const nodes = fc.constantFrom(...NODES)
const action = fc.oneof(
  fc.record({ do: fc.constant('apply'), value: fc.string({ maxLength: 3 }) }),
  fc.record({ do: fc.constantFrom('pause', 'resume', 'abort', 'freeze', 'thaw', 'rollback', 'retry') }),
  fc.record({
    do: fc.constant('report'),
    node: nodes,
    phase: fc.constantFrom('staged', 'activated', 'applied', 'rejected'),
  }),
)

test('on one link, a desired state never withdraws a revision that the node may already run', async t => {
  await t.notThrowsAsync(
    fc.assert(
      fc.property(
        fc.constantFrom('eventual', 'strong'),
        fc.array(action, { minLength: 4, maxLength: 25 }),
        async (policy, actions) => {
          const core = await engineWith(policy, ...NODES)
          const sent = new Map<string, DesiredState>()
          for (const one of actions) {
            await act(core, policy, one as Action, sent)
            for (const node of NODES) {
              const before = sent.get(node)
              const candidate = before?.candidate ?? null
              const now = wanted(core, node, candidate && { candidate, whileHeld: false })
              if (before !== undefined) holds(core, before, now)
              sent.set(node, now)
            }
          }
          await core.stop()
        },
      ),
      { numRuns: 60 },
    ),
  )
})

type Action = {
  readonly do: string
  readonly value?: string
  readonly node?: string
  readonly phase?: string
}

async function act(core: TestCore, policy: string, one: Action, sent: ReadonlyMap<string, DesiredState>) {
  const { node = 'a' } = one
  const desire = sent.get(node)
  const revision = desire?.candidate?.revision ?? desire?.committed?.revision ?? 1
  const active = one.phase === 'staged' ? null : revision
  const acts: Readonly<Record<string, () => Promise<unknown>>> = {
    apply: () => core.apply(declare(JSON.stringify(one.value).slice(1, -1), policy)),
    rollback: () => core.rollback('web'),
    retry: () => core.retry('web'),
    freeze: () => core.submit(ADMIN, 'freeze', { reason: null, idempotency: null }),
    thaw: () => core.submit(ADMIN, 'thaw', { idempotency: null }),
    report: () => core.report(node, 'web', { revision, phase: one.phase as 'staged' }, active),
  }
  // An action that is invalid in the current state is rejected and changes nothing.
  await (acts[one.do] ?? (() => control(core, one.do)))().catch(() => undefined)
}

function holds(core: TestCore, before: DesiredState, now: DesiredState): void {
  const record = core.leader.view.get(groupAddress('web'))
  const { candidate } = record === undefined ? { candidate: null } : contextOf(record)
  const fail = (law: string): never => {
    throw new Error(`${law}: ${JSON.stringify({ before, now })}`)
  }
  if ((now.committed?.revision ?? 0) < (before.committed?.revision ?? 0)) fail('committed decreased')
  if (now.retry < before.retry) fail('retry decreased')
  if (now.candidate !== null && now.candidate.revision <= (now.committed?.revision ?? 0))
    fail('a candidate is not newer than what is committed')
  if (before.candidate?.activate !== true || before.candidate.revision !== candidate?.revision) return
  if (now.candidate?.revision !== candidate.revision || !now.candidate.activate)
    fail('an activation was withdrawn')
}

for (const [uses, onTimeout, urgent, leaseMs] of [
  ['gradual', 'rollback', false, 420_000],
  ['canary', 'rollback', false, 420_000],
  ['gradual', 'pause', false, undefined],
  ['gradual', 'rollback', true, undefined],
  ['eventual', 'rollback', false, undefined],
] as const)
  test(`the lease under ${uses} with onTimeout ${onTimeout} is ${leaseMs} (urgent: ${urgent})`, async t => {
    const core = await engineWith('eventual', 'a', 'b', 'c')
    const spec = { uses, with: { onTimeout, progressTimeout: '7m' } }
    await core.apply(
      JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'p' }, spec }),
    )
    await core.apply(declare('two', 'p'), { urgent }, { ...ADMIN, message: 'why' })
    await core.quiet()
    const [offered] = ['a', 'b', 'c'].flatMap(node => wanted(core, node).candidate ?? [])
    t.like(offered, { revision: 2, leaseMs })
    await core.stop()
  })
