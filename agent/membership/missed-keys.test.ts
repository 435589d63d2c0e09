import test from 'ava'
import type { ParcelKeeper } from '../../runtime/network/gossip/udp/parcel-desk.ts'
import { createKeyring } from '../../runtime/network/gossip/wire/keyring.ts'
import { parcelLabelOf, sealKeyParcel } from '../../runtime/network/links/key-parcel.ts'
import type { GossipInvitation, KeyIssue } from '../../runtime/network/links/protocol.ts'
import { type Logger, silentLogger } from '../../runtime/lib/ports/logger.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import type { GossipHost } from './gossip-host.ts'
import { MissedKeys, PARCEL_ROUNDS } from './missed-keys.ts'

const keyOf = (n: number): Uint8Array => new Uint8Array(32).fill(n)
const [OLD, NEW, PARCEL_KEY] = [keyOf(1), keyOf(2), keyOf(3)]
const [MET, UNMET] = ['10.0.0.2:7602', '10.0.0.3:7602']
const NO_PARCEL = new Uint8Array()

/** A node without central, whose members answer what `world.answer` holds. */
function returned(met: readonly string[]) {
  const clock = new VirtualClock()
  const world = {
    answer: undefined as Uint8Array | undefined,
    asked: new Set<string>(),
    warned: [] as unknown[],
  }
  let keeper: ParcelKeeper | undefined
  const host = {
    address: '10.0.0.1:7602',
    keyring: createKeyring([OLD]),
    member: { records: () => met.map(address => ({ address, status: 'alive' })), liveCount: met.length + 1 },
    keepParcels: (given: ParcelKeeper) => (keeper = given),
    askForParcel: (to: string, label: Uint8Array) => {
      world.asked.add(to)
      if (world.answer !== undefined) keeper?.onAnswer({ label, keyId: 'ffffffff', bytes: world.answer }, to)
    },
  } as unknown as GossipHost
  const post = { key: PARCEL_KEY, issue: { epoch: 5, stage: 7 }, parcels: [] }
  const membership = {
    host,
    invitation: { preset: 'lan', keys: [OLD], seeds: [], post } as GossipInvitation,
    knownAddresses: [MET, UNMET],
    invited: (invitation: GossipInvitation) => void (membership.invitation = invitation),
    onHost: (listener: (host: GossipHost) => void) => listener(host),
  }
  const logger: Logger = {
    ...silentLogger,
    warn: fields => void world.warned.push((fields as { reason?: string }).reason),
  }
  const missed = new MissedKeys({ membership, clock, logger })
  missed.linkDown()
  const hear = (answer: Uint8Array | undefined): void => {
    world.answer = answer
    clock.advanceBy(3 * PARCEL_ROUNDS.maxMs)
  }
  return { world, membership, missed, hear }
}

const parcelOf = (issue: KeyIssue, key = PARCEL_KEY): Uint8Array =>
  sealKeyParcel(key, { issue, keys: [NEW] }).bytes

test('a node that meets only others with its old key asks the rest, and takes later keys of central alone', t => {
  const { world, membership, hear } = returned([MET])
  for (const issue of [
    { epoch: 5, stage: 7 },
    { epoch: 5, stage: 6 },
    { epoch: 4, stage: 99 },
  ])
    hear(parcelOf(issue))
  hear(parcelOf({ epoch: 5, stage: 11 }, parcelLabelOf(PARCEL_KEY)))
  t.deepEqual(membership.invitation.keys, [OLD])
  hear(parcelOf({ epoch: 5, stage: 11 }))
  t.deepEqual(membership.invitation.keys, [NEW])
  t.deepEqual([...world.asked], [UNMET])
  t.deepEqual(world.warned, [])
})

test('a node that stays alone says once what keeps it out, and asks nobody while central is there', t => {
  const { world, missed, hear } = returned([])
  hear(undefined)
  t.deepEqual(world.warned, ['silence'])
  hear(NO_PARCEL)
  t.deepEqual(world.warned, ['silence', 'other-key'])
  missed.linkUp()
  world.asked.clear()
  hear(NO_PARCEL)
  t.is(world.asked.size, 0)
})
