import test from 'ava'
import fc from 'fast-check'
import {
  type LivenessEvidence,
  type GossipEvidence,
  judgeLiveness,
  type LinkEvidence,
} from './judge-liveness.ts'

/** Every day a tenth of the inputs; the long sweeps try them all. */
const MORE = process.env['KONOR_TEST'] === 'full' ? 10 : 1

const OPTIONS = { offlineAfterMs: 10_000, answerMs: 1_000, silenceMs: 6_000 }
const NOW_MS = 100_000

const moment = fc.integer({ min: 0, max: NOW_MS })

const link: fc.Arbitrary<LinkEvidence> = fc.oneof(
  // Up, and heard lately or silent.
  fc.record({
    welcomedAtMs: moment,
    heardAtMs: fc.oneof(moment, fc.constant(Infinity)),
    missingSinceMs: fc.option(moment, { nil: undefined }),
    farewell: fc.constant(undefined),
  }),
  // None: lost, never there, or taken leave of.
  fc.record({
    welcomedAtMs: fc.constant(undefined),
    heardAtMs: fc.oneof(moment, fc.constant(-Infinity)),
    missingSinceMs: moment,
    farewell: fc.option(fc.record({ epoch: fc.option(fc.integer({ min: 1, max: 3 }), { nil: undefined }) }), {
      nil: undefined,
    }),
  }),
)

const gossip: fc.Arbitrary<GossipEvidence> = fc.record({
  status: fc.constantFrom('alive' as const, 'suspect', 'dead', 'left'),
  epoch: fc.integer({ min: 1, max: 3 }),
  doubtedAtMs: moment,
})

const evidence: fc.Arbitrary<LivenessEvidence> = fc.record({
  link,
  gossip: fc.option(gossip, { nil: undefined }),
})

const judge = (one: LivenessEvidence, nowMs = NOW_MS) => judgeLiveness(one, OPTIONS, nowMs)
const isUp = ({ welcomedAtMs, missingSinceMs }: LinkEvidence) =>
  welcomedAtMs !== undefined && missingSinceMs === undefined

test('a node that was heard on its link since the doubt began is alive', t => {
  fc.assert(
    fc.property(link, gossip, (one, seen) => {
      fc.pre(isUp(one) && one.heardAtMs > seen.doubtedAtMs)
      t.is(judge({ link: one, gossip: seen }).to, 'alive')
    }),
    { numRuns: 100 * MORE },
  )
})

test('a farewell holds until gossip knows a later life, and means nothing from then on', t => {
  fc.assert(
    fc.property(evidence, ({ link: one, gossip: seen }) => {
      fc.pre(one.farewell !== undefined)
      const verdict = judge({ link: one, gossip: seen })
      const { epoch = 0 } = one.farewell ?? {}
      const isBack = seen !== undefined && seen.status !== 'left' && seen.epoch > epoch
      if (isBack) t.deepEqual(verdict, judge({ link: { ...one, farewell: undefined }, gossip: seen }))
      else t.is(verdict.to, 'left')
    }),
    { numRuns: 100 * MORE },
  )
})

test('of a node that gossip does not know the link alone decides', t => {
  const lost = { welcomedAtMs: undefined, heardAtMs: 0, missingSinceMs: 0, farewell: undefined }
  t.is(judge({ link: lost, gossip: undefined }, OPTIONS.offlineAfterMs - 1).to, 'suspect')
  t.is(judge({ link: lost, gossip: undefined }, OPTIONS.offlineAfterMs).to, 'offline')
  fc.assert(
    fc.property(link, one => {
      const { to } = judge({ link: { ...one, farewell: undefined }, gossip: undefined })
      const missingMs = one.missingSinceMs === undefined ? undefined : NOW_MS - one.missingSinceMs
      t.is(to === 'alive', missingMs === undefined)
      t.is(to === 'offline', missingMs !== undefined && missingMs >= OPTIONS.offlineAfterMs)
    }),
    { numRuns: 100 * MORE },
  )
})

test('a lost link alone accuses nobody whom gossip calls alive', t => {
  fc.assert(
    fc.property(link, gossip, (one, seen) => {
      const verdict = judge({ link: { ...one, farewell: undefined }, gossip: { ...seen, status: 'alive' } })
      t.deepEqual(verdict, { to: 'alive', isDisputed: false, isPending: false })
    }),
  )
})

test('only gossip or a long absence makes offline, and never while the link speaks', t => {
  fc.assert(
    fc.property(evidence, one => {
      if (judge(one).to !== 'offline') return
      t.true(!isUp(one.link) || one.link.heardAtMs <= (one.gossip?.doubtedAtMs ?? Infinity))
      t.true(one.gossip === undefined || one.gossip.status === 'dead')
    }),
    { numRuns: 100 * MORE },
  )
})

test('a verdict that is not pending stays as it is while nothing is heard', t => {
  fc.assert(
    fc.property(evidence, fc.integer({ min: 0, max: 1_000_000 }), (one, laterMs) => {
      const now = judge(one)
      if (!now.isPending) t.is(judge(one, NOW_MS + laterMs).to, now.to)
    }),
    { numRuns: 100 * MORE },
  )
})

test('a dispute is a dead member whose link speaks, and ends when that falls silent', t => {
  const dead: GossipEvidence = { status: 'dead', epoch: 1, doubtedAtMs: 90_000 }
  const speaks = {
    welcomedAtMs: 1_000,
    heardAtMs: 95_000,
    missingSinceMs: undefined,
    farewell: undefined,
  }
  t.like(judge({ link: speaks, gossip: dead }), { to: 'alive', isDisputed: true, isPending: true })
  t.like(judge({ link: { ...speaks, missingSinceMs: 99_000 }, gossip: dead }), {
    to: 'offline',
    isDisputed: false,
  })
  t.like(judge({ link: speaks, gossip: { ...dead, status: 'suspect' } }), { to: 'alive', isDisputed: false })
})

test('a node whose link has a moment to answer a doubt is alive until then', t => {
  const link = { welcomedAtMs: 1_000, heardAtMs: 90_000, missingSinceMs: undefined, farewell: undefined }
  const gossip: GossipEvidence = { status: 'suspect', epoch: 1, doubtedAtMs: 95_000 }
  t.is(judge({ link, gossip }, 95_000 + OPTIONS.answerMs - 1).to, 'alive')
  t.is(judge({ link, gossip }, 95_000 + OPTIONS.answerMs).to, 'suspect')
})

test('a dead member that has just lost the link on which it spoke is suspect until the silence counts', t => {
  const link = { welcomedAtMs: undefined, heardAtMs: 95_000, missingSinceMs: 96_000, farewell: undefined }
  const gossip: GossipEvidence = { status: 'dead', epoch: 1, doubtedAtMs: 94_000 }
  t.is(judge({ link, gossip }, 95_000 + OPTIONS.silenceMs - 1).to, 'suspect')
  t.is(judge({ link, gossip }, 95_000 + OPTIONS.silenceMs).to, 'offline')
  t.is(judge({ link: { ...link, heardAtMs: 93_000 }, gossip }, 96_000).to, 'offline')
})

test('a node that gossip calls dead when its link is welcomed is looked at again: the link may speak', t => {
  const gossip: GossipEvidence = { status: 'dead', epoch: 1, doubtedAtMs: 90_000 }
  const link = { welcomedAtMs: 90_000, heardAtMs: 90_000, missingSinceMs: undefined, farewell: undefined }
  t.like(judge({ link, gossip }), { to: 'offline', isPending: true })
})

test('a node that said farewell stays away until a later life', t => {
  const gone = {
    welcomedAtMs: undefined,
    heardAtMs: -Infinity,
    missingSinceMs: 1_000,
    farewell: { epoch: 2 },
  }
  const seen = (status: GossipEvidence['status'], epoch: number) =>
    judge({ link: gone, gossip: { status, epoch, doubtedAtMs: 2_000 } }).to
  t.is(seen('alive', 2), 'left')
  t.is(seen('dead', 2), 'left')
  t.is(seen('alive', 3), 'alive')
  t.is(seen('dead', 3), 'offline')
  t.is(judge({ link: gone, gossip: undefined }).to, 'left')
  // It was heard just before it left for the second time.
  const heard = { ...gone, heardAtMs: NOW_MS - 1 }
  t.is(judge({ link: heard, gossip: { status: 'left', epoch: 3, doubtedAtMs: 2_000 } }).to, 'left')
})
