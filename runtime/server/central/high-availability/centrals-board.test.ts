import test from 'ava'
import { MemoryLog, MemoryLogService } from '../../../journal/stream/memory-log-service.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { CentralsBoard, FORGOTTEN_AFTER_MS, type CentralStatus } from './centrals-board.ts'

const SECRET = new Uint8Array(32).fill(1)

function status(name: string, differences: Partial<CentralStatus> = {}): CentralStatus {
  const link = `${name}:7601`
  const url = `http://${name}:7600`
  return { name, role: 'following', epoch: 3, seq: 10, url, link, sinceMs: 0, ...differences }
}

function open(
  log: MemoryLog,
  clock: VirtualClock,
  own: CentralStatus | undefined,
  secret = SECRET,
): CentralsBoard {
  return new CentralsBoard({ service: new MemoryLogService({ log }), secret, clock, own: () => own })
}

test('each knows where the others stand, and forgets who falls silent', t => {
  const [log, clock] = [new MemoryLog(), new VirtualClock()]
  const one = open(log, clock, status('a'))
  const two = open(log, clock, status('b', { role: 'leading', epoch: 4 }))
  const old = open(log, clock, status('c', { role: 'leading' }))
  t.deepEqual(
    one.list().map(({ name }) => name),
    ['a', 'b', 'c'],
  )
  t.is(one.leader()?.name, 'b', 'of two that say so, the one of the later epoch')
  two.stop()
  old.stop()
  clock.advanceBy(FORGOTTEN_AFTER_MS + 1)
  t.is(one.leader(), undefined)
  t.is(one.linkAddresses('a:7601'), 'a:7601,b:7601,c:7601', 'tokens name who is away, too')
  one.stop()
  t.is(clock.pending, 0)
})

test('a central that has just led passes agents on to nobody, and so not to itself', t => {
  const [log, clock] = [new MemoryLog(), new VirtualClock()]
  let own: CentralStatus | undefined = status('a', { role: 'leading' })
  const service = new MemoryLogService({ log })
  const board = new CentralsBoard({ service, secret: SECRET, clock, own: () => own })
  t.is(board.leaderLinkFor({ name: 'a', link: 'a:7601' }), undefined)
  own = undefined
  t.is(board.leader()?.name, 'a', 'its own word is heard still')
  t.is(board.leaderLinkFor({ name: 'a', link: 'a:7601' }), undefined)
  const next = open(log, clock, status('b', { role: 'leading', epoch: 4 }))
  t.is(board.leaderLinkFor({ name: 'a', link: 'a:7601' }), 'b:7601')
  for (const one of [board, next]) one.stop()
})

test('agents of a name that the centrals share are passed on to the leader itself', t => {
  const [log, clock] = [new MemoryLog(), new VirtualClock()]
  const link = 'konor.example:7601'
  const board = open(log, clock, status('a', { link }))
  const leader = open(log, clock, status('b', { role: 'leading', link, ownLink: 'konor-2:7601' }))
  t.is(board.leaderLinkFor({ name: 'a', link }), 'konor-2:7601')
  t.is(board.linkAddresses(link), link)
  for (const one of [board, leader]) one.stop()
})

test('a program without the key of the cluster cannot name a leader', t => {
  const [log, clock] = [new MemoryLog(), new VirtualClock()]
  const board = open(log, clock, status('a'))
  const liar = open(log, clock, status('x', { role: 'leading', epoch: 99 }), new Uint8Array(32).fill(2))
  t.is(board.leader(), undefined)
  for (const one of [board, liar]) one.stop()
})
