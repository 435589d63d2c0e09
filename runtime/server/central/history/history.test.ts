import test from 'ava'
import { digestOfBytes } from '../../../../actors/vocabulary/canonical/digest.ts'
import { encodeCanonical } from '../../../../actors/vocabulary/canonical/encode-canonical.ts'
import { CLAIMS_KEPT_MAX, holdsMark } from '../../../../actors/vocabulary/history.ts'
import { declare, SYSTEM, TestEngine } from '../../../core/leader/engine.test.kit.ts'
import { createCommittedSigner } from '../../../network/links/committed-proof.ts'
import type { AgentHello } from '../../../network/links/protocol.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { keyPairOf } from '../link-host/link-host.test.kit.ts'
import type { Surveyed } from '../link-host/survey.ts'
import { Adoption } from './adoption.ts'
import { fleetDiff } from './fleet-look.ts'
import { claimsOf, historyField, holdsAllOf } from '../../../core/leader/own-history.ts'
import { MET_ALERT_MS, SecondCentrals } from './second-centrals.ts'

/** A central that has taken over with `web` at revision 1, on three nodes. */
async function takenOver() {
  const engine = await TestEngine.start()
  await engine.apply(declare('restored', 'strong'))
  await engine.join('web', 'n1', 'n2', 'n3')
  await engine.submit(SYSTEM, 'claim', { role: 'take-over' })
  const { leader, clock } = engine
  const signer = { clusterId: 'c1', publicKey: keyPairOf('central').publicKey }
  const adoption = new Adoption({
    ...signer,
    leader,
    clock,
    random: new SeededRandom('adoption'),
    logger: silentLogger,
  })
  const comes = async (node: string, revision: number, signedBy = 'central', bytes?: Uint8Array) => {
    const surveyed = running(revision, signedBy, bytes)
    await adoption.adopt(node, surveyed)
    await engine.quiet()
    return surveyed.runs[0]?.proof?.digest
  }
  return { engine, comes }
}

function running(revision: number, signedBy: string, bytes = encodeCanonical({ lost: revision })): Surveyed {
  const signed = { timeline: 1, epoch: 1, revision, digest: digestOfBytes(bytes), sizeBytes: bytes.length }
  const signature = createCommittedSigner(keyPairOf(signedBy).secretKey)({
    cluster: 'c1',
    group: 'web',
    ...signed,
  })
  const run = { group: 'web', active: signed.digest, highest: revision, proof: { ...signed, signature } }
  return { runs: [run], fetch: async () => bytes }
}

test('the newest revision that a central signed is adopted, whichever node comes first', async t => {
  const { engine, comes } = await takenOver()
  const restored = engine.group('web').committed?.digest
  await comes('n1', 30, 'the node itself')
  t.like(engine.group('web'), { committed: { digest: restored }, candidate: null })
  await comes('n1', 5)
  const newest = await comes('n2', 9)
  await comes('n3', 7)
  await engine.applied('web', engine.group('web').committed?.revision ?? 0, 'n1', 'n2', 'n3')
  await engine.quiet()
  t.like(engine.group('web'), {
    committed: { digest: newest, kind: 'adopted' },
    candidate: { digest: restored },
  })
  t.true((engine.group('web').committed?.revision ?? 0) > 9)
  t.like(
    (await fleetDiff(engine.leader)).groups[0]?.changes?.find(({ key }) => key === 'lost'),
    { before: 9 },
  )
  await engine.stop()
})

test('a node that comes after the group has decided follows that decision', async t => {
  const { engine, comes } = await takenOver()
  await comes('n1', 5)
  const { revision = 0, digest } = engine.group('web').candidate ?? {}
  await engine.staged('web', revision, 'n1', 'n2', 'n3')
  await engine.applied('web', revision, 'n1', 'n2', 'n3')
  await comes('n2', 9)
  t.like(engine.group('web'), { committed: { revision, digest }, candidate: null })
  t.false((await fleetDiff(engine.leader)).changed)
  await engine.stop()
})

test('a revision that the lost history took back is not adopted from a node that comes late', async t => {
  const { engine, comes } = await takenOver()
  const { committed } = engine.group('web')
  await comes(
    'n1',
    3,
    'central',
    await engine.leader.getBlob(committed?.digest ?? digestOfBytes(Buffer.of())),
  )
  await comes('n2', 2)
  t.like(engine.group('web'), { committed: { digest: committed?.digest }, candidate: null })
  await engine.stop()
})

test('a rollout of the backup that ends by itself after the take-over decides nothing for newer nodes', async t => {
  const { engine, comes } = await takenOver()
  await engine.apply(declare('under way', 'strong'))
  await engine.submit(SYSTEM, 'claim', { role: 'take-over' })
  await engine.staged('web', 2, 'n1', 'n2', 'n3')
  await engine.applied('web', 2, 'n1', 'n2', 'n3')
  const newest = await comes('n1', 3)
  t.like(engine.group('web'), { committed: { digest: newest, kind: 'adopted' } })
  await engine.stop()
})

test('a journal does not hold a node that took a later revision from a peer', async t => {
  const { engine } = await takenOver()
  const { leader } = engine
  const { revision = 0, digest = digestOfBytes(Buffer.of()) } = engine.group('web').committed ?? {}
  const holds = (borrowed: number) =>
    holdsAllOf(leader, {
      ...leader.position,
      ...historyField(leader),
      borrowed: [{ group: 'web', revision: borrowed, digest }],
    } as unknown as AgentHello)
  t.deepEqual([holds(revision), holds(revision + 1)], [true, false])
  await engine.stop()
})

test('one stray node is an alert, and only most of them make a central step back', async t => {
  const { engine } = await takenOver()
  const { leader, clock } = engine
  let outrun = 0
  const seconds = new SecondCentrals({ leader, clock, logger: silentLogger, onOutrun: () => outrun++ })
  const subjects = () => seconds.look()?.map(({ subject }) => subject)
  for (const _ of [1, 2, 3]) seconds.followsAnother('n1')
  t.deepEqual([outrun, subjects()?.length], [0, 1])
  for (const claim of claimsOf(leader.view))
    seconds.followsThis('n1', { address: 'own:1', claim, isLooking: true })
  seconds.followsThis('n1', { address: 'other:1', claim: { seq: 1, wallMs: 1 }, isLooking: true })
  t.deepEqual(subjects(), ['central/other:1'])
  clock.advanceBy(MET_ALERT_MS + 1)
  t.deepEqual(subjects(), [])
  for (const node of ['n1', 'n2', 'n3']) seconds.followsAnother(node)
  t.is(outrun, 1)
  await engine.stop()
})

test('a journal that was copied while its central ran lacks what that one said afterwards', t => {
  const [shared, own] = [
    { seq: 1, wallMs: 10 },
    { seq: 101, wallMs: 20 },
  ]
  const holds = (claim: typeof own, seq: number) => holdsMark([shared, own], 150, { timeline: 1, claim, seq })
  t.deepEqual([holds(shared, 100), holds(shared, 101)], [true, false])
  t.deepEqual([holds(own, 150), holds(own, 151), holds({ ...own, wallMs: 21 }, 102)], [true, false, false])
  const many = Array.from({ length: CLAIMS_KEPT_MAX }, (_, place) => ({ seq: 200 + place, wallMs: 30 }))
  t.true(holdsMark(many, 500, { timeline: 1, claim: shared, seq: 100 }))
})
