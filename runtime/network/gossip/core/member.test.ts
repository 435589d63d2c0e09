import test from 'ava'
import * as fc from 'fast-check'
import type { Member } from './member.ts'
import type { Message, Sender, Update } from './messages.ts'
import type { StepResult } from './step.ts'
import { PRESETS } from './config.ts'
import { addressOf, from, gossip, deliver, ID, memberAmong, PROOF, updateOf } from './member.test.kit.ts'

/** The everyday suite runs a tenth of the inputs, and the full suite all of them. */
const SCALE = process.env['KONOR_TEST'] === 'full' ? 10 : 1

/** Ticks at each requested time until `untilMs`, without any responses. */
function runSilent(member: Member, untilMs: number): StepResult[] {
  const results: StepResult[] = []
  while (member.nextWakeMs <= untilMs)
    results.push(member.step({ kind: 'tick', nowMs: member.nextWakeMs, loopLagMs: 0 }))
  return results
}

function typesOf(results: readonly StepResult[]): string[] {
  return results.flatMap(({ events }) => events.map(({ type }) => type))
}

test('responds to a ping with its own view hash', t => {
  const member = memberAmong([ID.b])
  const { outputs } = deliver(member, from(ID.b), { kind: 'ping', seq: 7, localHealth: 0, updates: [] })
  t.is(outputs.length, 1)
  const [output] = outputs
  t.is(output?.to, addressOf(ID.b))
  t.like(output?.kind === 'datagram' ? output.message : {}, {
    kind: 'ack',
    seq: 7,
    viewHash: member.viewHash,
  })
})

test('suspects a member only after trying indirect probes and a stream', t => {
  const member = memberAmong([ID.b, ID.c, ID.d])
  const kinds: string[] = []
  for (const { outputs, events } of runSilent(member, 2_500)) {
    for (const output of outputs) kinds.push(output.kind === 'datagram' ? output.message.kind : output.kind)
    if (events.some(({ type }) => type === 'MEMBER_SUSPECT')) break
  }
  t.true(kinds.indexOf('ping') < kinds.indexOf('ping-request'))
  t.true(kinds.includes('stream-probe'))
  t.is(kinds.filter(kind => kind === 'ping-request').length, 2)
})

test('refutes an accusation with a higher incarnation and worsens its local health', t => {
  const member = memberAmong([ID.b, ID.c])
  const { events } = deliver(member, from(ID.b), gossip(updateOf('suspect', ID.self, { accusers: [ID.b] })))
  t.deepEqual(events, [{ type: 'SELF_REFUTED', incarnation: 1 }])
  t.is(member.localHealth, 1)
  t.is(member.get(ID.self)?.status, 'alive')
  t.is(member.self.incarnation, 1)
  // A repeat now concerns an old incarnation.
  t.deepEqual(
    deliver(member, from(ID.c), gossip(updateOf('suspect', ID.self, { accusers: [ID.c] }))).events,
    [],
  )
})

test('a dead update with one accuser is a suspicion, and with two is accepted', t => {
  const member = memberAmong([ID.b, ID.c, ID.d])
  deliver(member, from(ID.b), gossip(updateOf('dead', ID.d, { accusers: [ID.b] })))
  t.is(member.get(ID.d)?.status, 'suspect')
  deliver(member, from(ID.b), gossip(updateOf('dead', ID.d, { accusers: [ID.b] })))
  t.is(member.get(ID.d)?.status, 'suspect')
  deliver(member, from(ID.c), gossip(updateOf('dead', ID.d, { accusers: [ID.b, ID.c] })))
  t.is(member.get(ID.d)?.status, 'dead')
})

test('a dead record in a sync counts only as a suspicion', t => {
  const member = memberAmong([ID.b, ID.c, ID.d])
  const records = [updateOf('dead', ID.d, { accusers: [ID.b, ID.c] })]
  deliver(member, from(ID.b), { kind: 'sync', buckets: [], records, wantsAnswer: false })
  t.is(member.get(ID.d)?.status, 'suspect')
})

test('only a direct response or a signed record revives a dead member, not gossip', t => {
  for (const sealed of [false, true]) {
    const member = memberAmong([ID.b, ID.c, ID.d], sealed)
    deliver(member, from(ID.b), gossip(updateOf('dead', ID.d, { accusers: [ID.b, ID.c], incarnation: 3 })))
    const risen = updateOf('alive', ID.d, { incarnation: 4, address: addressOf(ID.d) })
    deliver(member, from(ID.b), gossip(risen))
    t.is(member.get(ID.d)?.status, 'candidate')
    // A message from an older incarnation cannot revive it.
    deliver(member, from(ID.d, 3), { kind: 'ack', seq: 99, viewHash: 0, loopLagMs: 0, updates: [] })
    t.is(member.get(ID.d)?.status, 'candidate')
    if (sealed) deliver(member, from(ID.b), gossip({ ...risen, signature: PROOF }))
    else deliver(member, from(ID.d, 4), { kind: 'ack', seq: 99, viewHash: 0, loopLagMs: 0, updates: [] })
    t.is(member.get(ID.d)?.status, 'alive')
  }
})

test('pings a candidate and drops it if it never responds', t => {
  const member = memberAmong([ID.b])
  deliver(member, from(ID.b), gossip(updateOf('alive', ID.e, { address: addressOf(ID.e) })))
  t.is(member.get(ID.e)?.status, 'candidate')
  t.is(member.liveCount, 2)
  const pinged = runSilent(member, 8_000).flatMap(({ outputs }) =>
    outputs.filter(({ kind, to }) => kind === 'datagram' && to === addressOf(ID.e)),
  )
  t.is(pinged.length, 3)
  t.is(member.get(ID.e), undefined)
})

test('a forged record changes nothing and is reported', t => {
  const member = memberAmong([ID.b, ID.c], true)
  const before = member.viewHash
  const forged = updateOf('alive', ID.c, {
    incarnation: 5,
    address: 'evil:1',
    signature: new Uint8Array([9]),
  })
  const { events } = deliver(member, from(ID.b), gossip(forged))
  t.is(member.viewHash, before)
  t.deepEqual(events, [{ type: 'MEMBER_CONFLICT', id: ID.c, reason: 'forged' }])
  // An unsigned leave for another member is ignored too.
  deliver(member, from(ID.b), gossip(updateOf('left', ID.c)))
  t.is(member.get(ID.c)?.status, 'alive')
})

test('accuses no member for a full period after a pause', t => {
  const member = memberAmong([ID.b, ID.c, ID.d])
  runSilent(member, 1_050)
  const stalled = member.step({ kind: 'tick', nowMs: 4_000, loopLagMs: 2_900 })
  t.deepEqual(
    stalled.events.map(({ type }) => type),
    ['SELF_STALLED'],
  )
  t.is(member.localHealth, 3)
  t.false(typesOf(runSilent(member, 5_000)).includes('MEMBER_SUSPECT'))
})

test('a member with frequent small delays still detects deaths and reports no stall', t => {
  const member = memberAmong([ID.b, ID.c, ID.d])
  const period = PRESETS.lan.probeIntervalMs
  const types: string[] = []
  // 200 ms late, twice per period.
  for (let nowMs = period; nowMs < 60 * period && member.get(ID.b)?.status !== 'dead'; nowMs += period / 2) {
    types.push(...typesOf(runSilent(member, nowMs - 200)))
    types.push(...typesOf([member.step({ kind: 'tick', nowMs, loopLagMs: 200 })]))
  }
  t.is(member.get(ID.b)?.status, 'dead')
  t.false(types.includes('SELF_STALLED'))
})

test('a probe that spans a short pause is extended by twice the pause', t => {
  const member = memberAmong([ID.b])
  runSilent(member, 1_050)
  const dueMs = member.nextWakeMs
  const { events } = member.step({ kind: 'tick', nowMs: dueMs + 300, loopLagMs: 300 })
  t.deepEqual(events, [])
  t.false(typesOf(runSilent(member, dueMs + 300 + 590)).includes('MEMBER_SUSPECT'))
  t.true(typesOf(runSilent(member, dueMs + 300 + 1_500)).includes('MEMBER_SUSPECT'))
})

test('a suspicion that would expire right after a pause waits a full period', t => {
  const member = memberAmong([ID.b, ID.c, ID.d, ID.e])
  deliver(member, from(ID.b), gossip(updateOf('suspect', ID.e, { accusers: [ID.b, ID.c, ID.d] })))
  runSilent(member, 2_800)
  const nowMs = member.nextWakeMs + 3_000
  member.step({ kind: 'tick', nowMs, loopLagMs: 3_000 })
  runSilent(member, nowMs + PRESETS.lan.probeIntervalMs - 50)
  t.is(member.get(ID.e)?.status, 'suspect')
  runSilent(member, nowMs + PRESETS.lan.probeIntervalMs + 50)
  t.is(member.get(ID.e)?.status, 'dead')
})

test('messages that are read first do not hide a late tick', t => {
  const member = memberAmong([ID.b, ID.c])
  runSilent(member, 1_050)
  deliver(member, from(ID.b), gossip(), 9_000)
  const { events } = member.step({ kind: 'tick', nowMs: 9_000, loopLagMs: 0 })
  t.is(events[0]?.type, 'SELF_STALLED')
})

test('two ids at one address stay distinct, and a response from the wrong one is reported', t => {
  const member = memberAmong([ID.b])
  let probe: Message | undefined
  for (const { outputs } of runSilent(member, 1_000))
    for (const output of outputs) if (output.kind === 'datagram') probe ??= output.message
  if (probe?.kind !== 'ping') return t.fail()
  const impostor: Sender = { ...from(ID.c), address: addressOf(ID.b) }
  const ack: Message = { kind: 'ack', seq: probe.seq, viewHash: 0, loopLagMs: 0, updates: [] }
  const { events } = deliver(member, impostor, ack, 1_001)
  t.true(events.some(event => event.type === 'MEMBER_CONFLICT' && event.reason === 'address-reused'))
  t.is(member.get(ID.b)?.status, 'alive')
  t.is(member.get(ID.c)?.address, addressOf(ID.b))
  t.true(typesOf(runSilent(member, 5_000)).includes('MEMBER_SUSPECT'))
})

test('an id seen at two addresses keeps its announced one', t => {
  const member = memberAmong([ID.b])
  const { events } = deliver(member, { ...from(ID.b), address: 'elsewhere:1' }, gossip())
  t.is(member.get(ID.b)?.address, addressOf(ID.b))
  t.like(events[0] ?? {}, { type: 'MEMBER_CONFLICT', reason: 'address-differs' })
})

test('a graceful leave ends the epoch, and the next epoch is accepted', t => {
  const member = memberAmong([ID.b, ID.c])
  deliver(member, from(ID.c), gossip(updateOf('left', ID.c)))
  t.is(member.get(ID.c)?.status, 'left')
  deliver(
    member,
    from(ID.c, 7),
    gossip(updateOf('alive', ID.c, { incarnation: 7, address: addressOf(ID.c) })),
  )
  t.is(member.get(ID.c)?.status, 'left')
  const { events } = deliver(member, from(ID.c, 0, 2), gossip())
  t.is(member.get(ID.c)?.status, 'alive')
  t.is(events[0]?.type, 'MEMBER_ALIVE')
})

test('a leaving member gossips its leave up to the retransmit limit and then stops', t => {
  const member = memberAmong([ID.b, ID.c])
  const results = [member.step({ kind: 'leave', nowMs: 5 }), ...runSilent(member, 10_000)]
  const leaveMessages = results.flatMap(({ outputs }) =>
    outputs.filter(
      output =>
        output.kind === 'datagram' &&
        output.message.kind === 'gossip' &&
        output.message.updates.some(({ state }) => state === 'left'),
    ),
  )
  t.is(leaveMessages.length, 4)
  t.deepEqual(typesOf(results), ['SELF_LEFT'])
  t.is(member.nextWakeMs, Infinity)
})

/** Found by `konor simulate --seed 386`. */
test('a member that is paused for its whole leave period still announces the leave', t => {
  const member = memberAmong([ID.b, ID.c])
  member.step({ kind: 'leave', nowMs: 5 })
  // Messages that arrived meanwhile are read before any timer fires.
  t.deepEqual(typesOf([deliver(member, from(ID.b), gossip(), 60_000)]), [])
  const results = [
    member.step({ kind: 'tick', nowMs: 60_000, loopLagMs: 55_000 }),
    ...runSilent(member, 70_000),
  ]
  t.true(results.some(({ outputs }) => outputs.some(({ kind }) => kind === 'datagram')))
  t.true(typesOf(results).includes('SELF_LEFT'))
})

test('a leave that is past its deadline does not wait for updates about other members', t => {
  const member = memberAmong([ID.b, ID.c, ID.d])
  member.step({ kind: 'leave', nowMs: 5 })
  deliver(member, from(ID.b), { kind: 'ping', seq: 1, localHealth: 0, updates: [] })
  const news = gossip(updateOf('suspect', ID.d, { accusers: [ID.b] }))
  t.true(typesOf([deliver(member, from(ID.b), news, 60_000)]).includes('SELF_LEFT'))
})

test('delivers each application event once', t => {
  const member = memberAmong([ID.b])
  const payload = new Uint8Array([1, 2])
  const event: Message = { kind: 'event', lamport: 3, author: ID.b, name: 'deploy', payload }
  t.is(deliver(member, from(ID.b), event).events.length, 1)
  t.is(deliver(member, from(ID.b), event).events.length, 0)
})

/** Arbitrary updates about two other members. Every accused incarnation also gets an `alive` update at some point. */
const updateLists: fc.Arbitrary<readonly Update[]> = fc
  .record({
    state: fc.constantFrom('alive' as const, 'suspect' as const, 'dead' as const, 'left' as const),
    id: fc.constantFrom(ID.b, ID.c),
    epoch: fc.integer({ min: 1, max: 2 }),
    incarnation: fc.nat(2),
    accuser: fc.constantFrom(ID.d, ID.e, 'ff'.repeat(16)),
  })
  .map(({ accuser, state, ...version }) => {
    const alive: Update = { state: 'alive', ...version, signature: PROOF, address: addressOf(version.id) }
    if (state === 'alive') return [alive]
    if (state === 'left') return [{ state, ...version, signature: PROOF }]
    return [alive, { state, ...version, accusers: [accuser] }]
  })

function viewAfter(list: readonly Update[]): unknown {
  const member = memberAmong([ID.b, ID.c, ID.d, ID.e], true)
  for (const update of list) deliver(member, from(ID.d), gossip(update))
  return [ID.b, ID.c].map(id => {
    const { status, epoch, incarnation, accusers = [] } = member.get(id) ?? {}
    // Ignore the incarnation of a member that left, and the accusers of a dead one.
    return [status, epoch, status === 'left' ? 0 : incarnation, status === 'suspect' ? accusers : []]
  })
}

test('merging is commutative, associative and idempotent', async t => {
  const scenarios = fc
    .array(updateLists, { maxLength: 6 })
    .map(results => results.flat())
    .chain(list =>
      fc.tuple(fc.constant(list), fc.shuffledSubarray([...list, ...list], { minLength: list.length * 2 })),
    )
  await t.notThrowsAsync(
    fc.assert(
      fc.property(scenarios, ([list, shuffled]) => {
        const known = viewAfter(list)
        return JSON.stringify(known) === JSON.stringify(viewAfter(shuffled))
      }),
      { numRuns: 300 * SCALE },
    ),
  )
})

test("no member can advance another's epoch or exhaust its incarnations", t => {
  const far = [{ epoch: 2 ** 50 }, { incarnation: 2 ** 52 }]
  for (const version of far) {
    const member = memberAmong([ID.b, ID.c, ID.d], true)
    const accusers = [ID.b, ID.c]
    deliver(member, from(ID.b), gossip(updateOf('dead', ID.d, { ...version, accusers })))
    deliver(member, from(ID.b), gossip(updateOf('suspect', ID.d, { ...version, accusers })))
    deliver(member, from(ID.b), gossip(updateOf('alive', ID.d, { ...version, address: 'evil:1' })))
    deliver(member, { ...from(ID.d), ...version }, gossip())
    t.like(member.get(ID.d), { status: 'alive', epoch: 1, incarnation: 0, address: addressOf(ID.d) })
    // Updates about this member do not advance it either.
    for (const state of ['dead', 'suspect', 'alive', 'left'] as const)
      deliver(member, from(ID.b), gossip(updateOf(state, ID.self, { ...version, accusers })))
    t.is(member.self.incarnation, 0)
    // It dies at its known version, and returns only with its own signed record.
    deliver(member, from(ID.b), gossip(updateOf('dead', ID.d, { accusers })))
    deliver(member, from(ID.b), gossip(updateOf('dead', ID.d, { ...version, accusers })))
    t.like(member.get(ID.d), { status: 'dead', epoch: 1, incarnation: 0 })
    const back = updateOf('alive', ID.d, { epoch: 2, address: addressOf(ID.d), signature: PROOF })
    deliver(member, from(ID.b), gossip(back))
    t.like(member.get(ID.d), { status: 'alive', epoch: 2 })
  }
})

test("with signing, a member's own packet changes its record only with a signature", t => {
  const member = memberAmong([ID.b, ID.d], true)
  deliver(member, from(ID.d), gossip(updateOf('left', ID.d)))
  deliver(member, from(ID.d), gossip(updateOf('alive', ID.d, { incarnation: 9, address: 'evil:1' })))
  deliver(member, from(ID.d), {
    kind: 'join',
    record: updateOf('alive', ID.d, { epoch: 9, address: 'evil:1' }),
  })
  t.like(member.get(ID.d), { status: 'alive', epoch: 1, incarnation: 0, address: addressOf(ID.d) })
  deliver(member, from(ID.d), gossip(updateOf('left', ID.d, { signature: PROOF })))
  t.is(member.get(ID.d)?.status, 'left')
})

test('an accusation that arrives before its epoch applies once the subject starts that epoch', t => {
  const member = memberAmong([ID.b, ID.c, ID.d], true)
  deliver(member, from(ID.b), gossip(updateOf('suspect', ID.d, { epoch: 2, accusers: [ID.b] })))
  deliver(member, from(ID.c), gossip(updateOf('suspect', ID.d, { epoch: 2, accusers: [ID.c] })))
  t.like(member.get(ID.d), { status: 'alive', epoch: 1 })
  deliver(
    member,
    from(ID.b),
    gossip(updateOf('alive', ID.d, { epoch: 2, address: 'dd:1', signature: PROOF })),
  )
  t.like(member.get(ID.d), { status: 'suspect', epoch: 2, accusers: [ID.b, ID.c] })
})

test('a packet from a later epoch triggers a request for the signed record', t => {
  const member = memberAmong([ID.b, ID.d], true)
  const { outputs } = deliver(member, from(ID.d, 0, 2), gossip())
  t.like(member.get(ID.d), { epoch: 1 })
  const kinds = outputs.map(output => (output.kind === 'datagram' ? output.message.kind : output.kind))
  t.deepEqual(kinds, ['digest'])
})
