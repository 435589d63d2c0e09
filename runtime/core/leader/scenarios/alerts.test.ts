import { derivedRing } from '../../../lib/sealing/key-ring.ts'
import { Seals } from '../../../lib/sealing/seals.ts'
import test from 'ava'
import type { Delivery } from '../../../../actors/alert/statechart.ts'
import { alertAddress } from '../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { contextOf, stateValueOf } from '../../kernel/actor-record.ts'
import { decodeOutputs } from '../../kernel/record-codec.ts'
import { encodeState } from '../../kernel/state-codec.ts'
import { MemoryJournal } from '../../../journal/memory-journal.ts'
import { noFaults } from '../../../lib/ports/fault-points.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { createLeader } from '../create-leader.ts'
import { openKernel } from '../open-kernel.ts'
import { DELIVERIES_WAITING_MAX } from '../commands/alerts.ts'
import { REGISTRY } from '../../../modules.ts'

const SUBJECT = 'node/n1'
const ADDRESS = alertAddress('flapping', SUBJECT)

/** Starts a leader without an effect runner, so that effects stay in the outbox for inspection. */
async function startLeader(journal = new MemoryJournal()) {
  const { kernel } = await openKernel(REGISTRY, journal)
  const leader = createLeader({
    registry: REGISTRY,
    seals: new Seals(derivedRing(new Uint8Array(32))),
    kernel,
    journal,
    clock: new VirtualClock(),
    random: new SeededRandom('alerts'),
    logger: silentLogger,
    faults: noFaults,
    timeline: kernel.position.timeline,
    epoch: kernel.position.epoch + 1,
    holdDeadlinesMs: 0,
    onDeposed(cause) {
      throw cause
    },
  })
  const system = { by: 'system', scopes: ['system'] }
  const submit = (route: string, body: object) =>
    leader.submitFact({ route, ...system, body: body as CborValue })
  await submit('claim', {})
  return {
    kernel,
    leader,
    journal,
    raise: (targets: readonly string[], subject = SUBJECT, kind = 'flapping') =>
      submit('alert', {
        change: 'raise',
        kind,
        subject,
        severity: 'warning',
        summary: 'it comes and goes',
        evidence: { changes: 6 },
        targets,
      }),
    clear: (targets: readonly string[]) =>
      submit('alert', { change: 'clear', kind: 'flapping', subject: SUBJECT, reason: 'calm', targets }),
    settle: (key: string, event: object) => submit('effect', { key, event }),
    owed: () => [...leader.view.effects().values()],
    state: () => stateValueOf(leader.view.get(ADDRESS) ?? missing()),
    context: () => contextOf(leader.view.get(ADDRESS) ?? missing()),
    async outputTypes() {
      const types: string[] = []
      for await (const { outputs } of journal.read(1))
        types.push(
          ...decodeOutputs(outputs)
            .map(({ type }) => type)
            .filter(type => type !== 'leader.claimed'),
        )
      return types
    },
  }
}

function missing(): never {
  throw new Error('there is no alert')
}

test('a duplicate raise creates one alert and one delivery per webhook', async t => {
  const core = await startLeader()
  await Promise.all([core.raise(['a', 'b']), core.raise(['a', 'b'])])
  t.deepEqual(await core.outputTypes(), ['audit', 'alert.raised'])
  t.deepEqual(
    core.owed().map(({ data }) => (data as unknown as Delivery).target),
    ['a', 'b'],
  )
  t.is(core.state(), 'raised')
})

test('a cleared alert finishes once every delivery has succeeded or failed', async t => {
  const core = await startLeader()
  await core.raise(['a'])
  await core.clear(['a'])
  t.is(core.state(), 'clearing')
  const [raised, cleared] = core.owed().map(({ key }) => key)
  await core.settle(raised ?? '', { type: 'DELIVERED' })
  t.is(core.state(), 'clearing')
  await core.settle(cleared ?? '', { type: 'UNDELIVERED', reason: 'away' })
  t.is(core.state(), 'cleared')
  t.like(core.context(), { delivered: 1, undelivered: 1, pending: [], reason: 'calm' })
  t.deepEqual(await core.outputTypes(), [
    'audit',
    'alert.raised',
    'audit',
    'alert.cleared',
    'alert.undelivered',
  ])
})

test('an alert raised again with pending deliveries is the same occurrence, and otherwise a new one', async t => {
  const core = await startLeader()
  await core.raise(['a'])
  await core.clear(['a'])
  await core.raise(['a'])
  t.is(core.state(), 'raised')
  t.is(new Set(core.owed().map(({ key }) => key)).size, 3)
  const first = core.context().raisedSeq
  for (const { key } of core.owed()) await core.settle(key, { type: 'DELIVERED' })
  await core.clear([])
  t.is(core.state(), 'cleared')
  await core.raise([])
  t.true(core.context().raisedSeq > first)
  t.is(core.leader.view.ended('alert').length, 0)
})

test('above the delivery limit, alerts are still raised and reported as undelivered', async t => {
  const core = await startLeader()
  const targets = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
  const alerts = DELIVERIES_WAITING_MAX / targets.length
  const raised = Array.from({ length: alerts + 1 }, (_, index) => core.raise(targets, `node/m${index}`))
  await Promise.all(raised)
  t.is(core.owed().length, DELIVERIES_WAITING_MAX)
  t.is((await core.outputTypes()).filter(type => type === 'alert.undelivered').length, targets.length)
  await core.raise(targets, 'group/web', 'degraded-group')
  t.is(core.owed().length, DELIVERIES_WAITING_MAX + targets.length, 'another kind is still delivered')
})

test('only the leader can raise an alert, and replay reproduces the state and outbox', async t => {
  const core = await startLeader()
  const body = { change: 'raise', kind: 'flapping', subject: SUBJECT, targets: [] }
  await t.throwsAsync(core.leader.submitFact({ route: 'alert', by: 'key/x', scopes: ['admin'], body }), {
    code: 'KONOR_ENGINE_DENIED',
  })
  await core.raise(['a'])
  await core.clear(['a', 'b'])
  const again = REGISTRY.createKernel()
  for await (const record of core.journal.read(1)) again.replay(record)
  t.deepEqual(encodeState(again.state), encodeState(core.kernel.state))
  t.is(again.state.effectCount(), 3)
})
