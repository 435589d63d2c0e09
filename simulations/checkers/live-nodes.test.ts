import test from 'ava'
import type { GossipObservation, MemberLifetime } from '../cluster/gossip-log.ts'
import type { Fault } from '../faults/fault.ts'
import type { ProgramLifetime } from '../world/program.ts'
import { liveNodes, publishedBoundMs } from './live-nodes.ts'
import { evidenceOf, journalOf } from './evidence.test.kit.ts'
import type { Evidence } from './evidence.ts'

const TOPOLOGY = { groups: [], nodes: [], gossip: 'lan' } as const
const BOUND_MS = publishedBoundMs('lan', 3)
const PARTITION: Fault = { id: 'f1', atMs: 0, kind: 'partition', machines: ['n2'], stops: 'both', forMs: 1 }

function lifeOf(machine: string, program: Partial<ProgramLifetime> = {}): MemberLifetime {
  const name = machine === 'central' ? machine : `${machine}/agent`
  const whole = { name, machine, fromMs: 0, toMs: undefined, end: undefined, suspensions: [], ...program }
  const member = {} as MemberLifetime['member']
  return { id: machine, epoch: 1, machine, program: whole, atMs: 1, silentSinceMs: undefined, member }
}

function sightingOf(
  atMs: number,
  observer: MemberLifetime,
  type: GossipObservation['type'],
  subject: string,
) {
  return { atMs, observer, type, subject, epoch: 1 }
}

/** Runs the checker on three members that know each other, followed by the given sightings. */
function violationsOf(
  lifetimes: readonly MemberLifetime[],
  later: readonly GossipObservation[],
  given: Partial<Evidence> = {},
) {
  const joined = lifetimes.flatMap(observer =>
    lifetimes.filter(one => one !== observer).map(({ id }) => sightingOf(2, observer, 'MEMBER_JOINED', id)),
  )
  const gossip = { lifetimes, observations: [...joined, ...later] }
  const programs = lifetimes.map(({ program }) => program)
  const evidence = evidenceOf({ topology: TOPOLOGY, gossip, programs, endMs: 500_000, ...given })
  return liveNodes(evidence).map(({ what }) => what)
}

test('detects a healthy member that is declared dead, unless a fault explains it', t => {
  const [central, n1, n2] = [lifeOf('central'), lifeOf('n1'), lifeOf('n2')]
  const lifetimes = [central, n1, n2]
  const death = [sightingOf(100_000, n1, 'MEMBER_DEAD', 'n2')]
  t.regex(violationsOf(lifetimes, death)[0] ?? '', /n1 declared the healthy node n2 dead at 100\.000 s/)
  const spanOf = (fromMs: number, toMs: number) => [{ fault: PARTITION, fromMs, toMs }]
  t.is(violationsOf(lifetimes, death, { spans: spanOf(80_000, 81_000) }).length, 0)
  t.is(violationsOf(lifetimes, death, { spans: spanOf(10_000, 11_000) }).length, 1)
  const paused = lifeOf('n2', { suspensions: [{ fromMs: 95_000, toMs: 99_000 }] })
  t.is(violationsOf([central, n1, paused], death).length, 0)
})

test('every live member must detect a dead member within the bound', t => {
  const [central, n1] = [lifeOf('central'), lifeOf('n1')]
  const n2 = lifeOf('n2', { toMs: 100_000, end: 'power' })
  const lifetimes = [central, n1, n2]
  const inTime = sightingOf(100_000 + BOUND_MS, central, 'MEMBER_DEAD', 'n2')
  const soon = sightingOf(105_000, n1, 'MEMBER_DEAD', 'n2')
  const late = sightingOf(100_001 + BOUND_MS, n1, 'MEMBER_DEAD', 'n2')
  t.deepEqual(violationsOf(lifetimes, [inTime, soon]), [])
  t.is(violationsOf(lifetimes, [inTime, late]).length, 1)
  t.is(violationsOf(lifetimes, []).length, 2)
  const spans = [{ fault: PARTITION, fromMs: 101_000, toMs: 102_000 }]
  t.is(violationsOf(lifetimes, [], { spans }).length, 0)
  t.is(violationsOf([central, n1, { ...n2, silentSinceMs: 99_000 }], []).length, 0)
})

test('detects a journal record that marks a reachable node offline', t => {
  const change = { changes: [{ node: 'n2', to: 'offline' }] }
  const [record] = journalOf([[['liveness', change]], []])
  const lifetimes = [lifeOf('central'), lifeOf('n1'), lifeOf('n2')]
  const records = record === undefined ? [] : [{ ...record, atMs: 100_000 }]
  t.regex(violationsOf(lifetimes, [], { records })[0] ?? '', /n2 was recorded as offline/)
  const young = { ...lifeOf('n2'), atMs: 90_000 }
  t.is(violationsOf([lifeOf('central'), lifeOf('n1'), young], [], { records }).length, 0)
})
