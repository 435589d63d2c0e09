import test from 'ava'
import type { EnvelopeStore } from '../../runtime/network/gossip/udp/envelope-exchange.ts'
import { createKeyring } from '../../runtime/network/gossip/wire/keyring.ts'
import { envelopeLabelOf, sealKeyEnvelope } from '../../runtime/network/links/key-envelope.ts'
import type { GossipInvitation, KeyIssue } from '../../runtime/network/links/protocol.ts'
import { type Logger, silentLogger } from '../../runtime/lib/ports/logger.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import type { GossipHost } from './gossip-host.ts'
import { GossipKeyRecovery, ENVELOPE_BACKOFF } from './gossip-key-recovery.ts'

const keyOf = (n: number): Uint8Array => new Uint8Array(32).fill(n)
const [OLD, NEW, ENVELOPE_KEY] = [keyOf(1), keyOf(2), keyOf(3)]
const [MET, UNMET] = ['10.0.0.2:7602', '10.0.0.3:7602']
const NO_ENVELOPE = new Uint8Array()

/** Creates a node without central, whose members respond with `world.answer`. */
function rejoiningNode(met: readonly string[]) {
  const clock = new VirtualClock()
  const world = {
    answer: undefined as Uint8Array | undefined,
    asked: new Set<string>(),
    warned: [] as unknown[],
  }
  let keeper: EnvelopeStore | undefined
  const host = {
    address: '10.0.0.1:7602',
    keyring: createKeyring([OLD]),
    member: { records: () => met.map(address => ({ address, status: 'alive' })), liveCount: met.length + 1 },
    serveEnvelopes: (given: EnvelopeStore) => (keeper = given),
    requestEnvelope: (to: string, label: Uint8Array) => {
      world.asked.add(to)
      if (world.answer !== undefined) keeper?.onAnswer({ label, keyId: 'ffffffff', bytes: world.answer }, to)
    },
  } as unknown as GossipHost
  const post = { key: ENVELOPE_KEY, issue: { epoch: 5, stage: 7 }, parcels: [] }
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
  const missed = new GossipKeyRecovery({ membership, clock, logger })
  missed.linkDown()
  const respondWith = (answer: Uint8Array | undefined): void => {
    world.answer = answer
    clock.advanceBy(3 * ENVELOPE_BACKOFF.maxMs)
  }
  return { world, membership, missed, hear: respondWith }
}

const envelopeOf = (issue: KeyIssue, key = ENVELOPE_KEY): Uint8Array =>
  sealKeyEnvelope(key, { issue, keys: [NEW] }).bytes

test("a node that sees only members with its old key queries the rest and accepts only central's later keys", t => {
  const { world, membership, hear: respondWith } = rejoiningNode([MET])
  for (const issue of [
    { epoch: 5, stage: 7 },
    { epoch: 5, stage: 6 },
    { epoch: 4, stage: 99 },
  ])
    respondWith(envelopeOf(issue))
  respondWith(envelopeOf({ epoch: 5, stage: 11 }, envelopeLabelOf(ENVELOPE_KEY)))
  t.deepEqual(membership.invitation.keys, [OLD])
  respondWith(envelopeOf({ epoch: 5, stage: 11 }))
  t.deepEqual(membership.invitation.keys, [NEW])
  t.deepEqual([...world.asked], [UNMET])
  t.deepEqual(world.warned, [])
})

test('an isolated node logs each blocker once, and sends no requests while central is reachable', t => {
  const { world, missed, hear: respondWith } = rejoiningNode([])
  respondWith(undefined)
  t.deepEqual(world.warned, ['silence'])
  respondWith(NO_ENVELOPE)
  t.deepEqual(world.warned, ['silence', 'other-key'])
  missed.linkUp()
  world.asked.clear()
  respondWith(NO_ENVELOPE)
  t.is(world.asked.size, 0)
})
