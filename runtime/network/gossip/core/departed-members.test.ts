import test from 'ava'
import type { Member } from './member.ts'
import { addressOf, deliver, from, gossip, ID, memberAmong, PROOF, updateOf } from './member.test.kit.ts'
import { DIGEST_BUCKETS, type Message, type Update } from './messages.ts'

const TOMBSTONES = [
  updateOf('left', ID.d, { signature: PROOF }),
  updateOf('dead', ID.e, { accusers: [ID.b, ID.c] }),
]

function sync(records: readonly Update[]): Message {
  return { kind: 'sync', buckets: [], records, wantsAnswer: false }
}

function aliveUpdate(id: string): Update {
  return updateOf('alive', id, { address: addressOf(id), signature: PROOF })
}

/** Returns the records with which a member that saw both departures responds. */
function responseOfWitness(message: Message): readonly Update[] {
  const witness = memberAmong([ID.b, ID.c, ID.d, ID.e], true)
  deliver(witness, from(ID.b), gossip(...TOMBSTONES))
  return deliver(witness, from(ID.c), message).outputs.flatMap(output =>
    output.kind === 'stream' && 'records' in output.message ? output.message.records : [],
  )
}

function statusesOfDeparted(member: Member): (string | undefined)[] {
  return TOMBSTONES.map(({ id }) => member.get(id)?.status)
}

for (const message of [sync(TOMBSTONES), { kind: 'welcome', records: TOMBSTONES } as const])
  test(`a ${message.kind} adds no tombstone of an unknown member`, t => {
    const member = memberAmong([ID.b], true)
    deliver(member, from(ID.b), message)
    t.deepEqual(statusesOfDeparted(member), [undefined, undefined])
  })

test('a welcome contains only live members', t => {
  const records = responseOfWitness({ kind: 'join', record: aliveUpdate(ID.c) })
  t.deepEqual(new Set(records.map(({ state }) => state)), new Set(['alive']))
})

test('a comparison corrects a newcomer that learned of departed members from a stale peer', t => {
  const newcomer = memberAmong([ID.b, ID.c], true)
  deliver(newcomer, from(ID.c), sync([ID.d, ID.e].map(aliveUpdate)))
  t.deepEqual(statusesOfDeparted(newcomer), ['alive', 'alive'])
  const buckets = Array.from<number>({ length: DIGEST_BUCKETS }).fill(1)
  deliver(newcomer, from(ID.b), sync(responseOfWitness({ kind: 'digest', viewHash: 0, buckets })))
  t.deepEqual(statusesOfDeparted(newcomer), ['left', 'suspect'])
})

test('a member refutes its own tombstone in a sync', t => {
  const tombstone = updateOf('dead', ID.self, { accusers: [ID.b, ID.c] })
  const { events } = deliver(memberAmong([ID.b], true), from(ID.b), sync([tombstone]))
  t.deepEqual(events, [{ type: 'SELF_REFUTED', incarnation: 1 }])
})
