import test from 'ava'
import { MemoryLog, MemoryLogService } from '../../../journal/stream/memory-log-service.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import {
  CentralsRegistry,
  centralViews,
  FORGOTTEN_AFTER_MS,
  type CentralStatus,
} from './centrals-registry.ts'

const SECRET = new Uint8Array(32).fill(1)

function status(name: string, differences: Partial<CentralStatus> = {}): CentralStatus {
  const link = `${name}:7601`
  const url = `http://${name}:7600`
  return {
    name,
    role: 'following',
    epoch: 3,
    seq: 10,
    url,
    link,
    ownLink: link,
    sinceMs: 0,
    isLeaving: false,
    ...differences,
  }
}

function open(
  log: MemoryLog,
  clock: VirtualClock,
  own: CentralStatus | undefined,
  secret = SECRET,
): CentralsRegistry {
  return new CentralsRegistry({ service: new MemoryLogService({ log }), secret, clock, own: () => own })
}

test('each central lists the status of the others and forgets silent ones', t => {
  const [log, clock] = [new MemoryLog(), new VirtualClock()]
  const one = open(log, clock, status('a'))
  const two = open(log, clock, status('b', { role: 'leading', epoch: 4 }))
  const old = open(log, clock, status('c', { role: 'leading' }))
  t.deepEqual(
    one.list().map(({ name }) => name),
    ['a', 'b', 'c'],
  )
  t.is(one.leader()?.name, 'b', 'of two that claim leadership, the later epoch wins')
  two.stop()
  old.stop()
  clock.advanceBy(FORGOTTEN_AFTER_MS + 1)
  t.is(one.leader(), undefined)
  t.is(one.linkAddresses('a:7601'), 'a:7601,b:7601,c:7601', 'tokens also list unreachable centrals')
  one.stop()
  t.is(clock.pending, 0)
})

test('a central that has just stepped down does not relay agents to itself', t => {
  const [log, clock] = [new MemoryLog(), new VirtualClock()]
  let own: CentralStatus | undefined = status('a', { role: 'leading' })
  const service = new MemoryLogService({ log })
  const registry = new CentralsRegistry({ service, secret: SECRET, clock, own: () => own })
  t.is(registry.leaderLinkFor({ name: 'a', link: 'a:7601' }), undefined)
  own = undefined
  t.is(registry.leader()?.name, 'a', 'its own announcement still counts')
  t.is(registry.leaderLinkFor({ name: 'a', link: 'a:7601' }), undefined)
  const next = open(log, clock, status('b', { role: 'leading', epoch: 4 }))
  t.is(registry.leaderLinkFor({ name: 'a', link: 'a:7601' }), 'b:7601')
  for (const one of [registry, next]) one.stop()
})

test("if centrals share a link name, agents are relayed to the leader's own address", t => {
  const [log, clock] = [new MemoryLog(), new VirtualClock()]
  const link = 'konor.example:7601'
  const registry = open(log, clock, status('a', { link }))
  const leader = open(log, clock, status('b', { role: 'leading', link, ownLink: 'konor-2:7601' }))
  t.is(registry.leaderLinkFor({ name: 'a', link }), 'konor-2:7601')
  t.is(registry.linkAddresses(link), link)
  for (const one of [registry, leader]) one.stop()
})

test('a process without the cluster secret cannot claim leadership', t => {
  const [log, clock] = [new MemoryLog(), new VirtualClock()]
  const registry = open(log, clock, status('a'))
  const liar = open(log, clock, status('x', { role: 'leading', epoch: 99 }), new Uint8Array(32).fill(2))
  t.is(registry.leader(), undefined)
  for (const one of [registry, liar]) one.stop()
})

test('a leader that was replaced while it was paused stays stale, and is not listed as leading', t => {
  const [log, clock] = [new MemoryLog(), new VirtualClock()]
  const paused = open(log, clock, status('a', { role: 'leading' }))
  const next = open(log, clock, status('b', { role: 'leading', epoch: 4, seq: 20 }))
  clock.advanceBy(10_000)
  t.not(paused.staleMs, undefined)
  t.deepEqual(
    centralViews(paused.list(), paused.leader()).map(({ role }) => role),
    ['following', 'leading'],
  )
  for (const one of [paused, next]) one.stop()
})
