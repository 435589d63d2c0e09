import test from 'ava'
import * as fc from 'fast-check'
import {
  type LivenessEvidence,
  type GossipEvidence,
  judgeLiveness,
  type LinkEvidence,
} from './judge-liveness.ts'

/** Regular runs use a tenth of the inputs of a full run. */
const MORE = process.env['KONOR_TEST'] === 'full' ? 10 : 1

const OPTIONS = { offlineAfterMs: 10_000, answerMs: 1_000, silenceMs: 6_000 }
const NOW_MS = 100_000

const moment = fc.integer({ min: 0, max: NOW_MS })

const link: fc.Arbitrary<LinkEvidence> = fc.oneof(
  // Connected, either active or silent.
  fc.record({
    welcomedAtMs: moment,
    lastSeenAtMs: fc.oneof(moment, fc.constant(Infinity)),
    missingSinceMs: fc.option(moment, { nil: undefined }),
    gracefulLeave: fc.constant(undefined),
  }),
  // No link: lost, never connected, or left gracefully.
  fc.record({
    welcomedAtMs: fc.constant(undefined),
    lastSeenAtMs: fc.oneof(moment, fc.constant(-Infinity)),
    missingSinceMs: moment,
    gracefulLeave: fc.option(
      fc.record({ epoch: fc.option(fc.integer({ min: 1, max: 3 }), { nil: undefined }) }),
      {
        nil: undefined,
      },
    ),
  }),
)

const gossip: fc.Arbitrary<GossipEvidence> = fc.record({
  status: fc.constantFrom('alive' as const, 'suspect', 'dead', 'left'),
  epoch: fc.integer({ min: 1, max: 3 }),
  suspectedAtMs: moment,
})

const evidence: fc.Arbitrary<LivenessEvidence> = fc.record({
  link,
  gossip: fc.option(gossip, { nil: undefined }),
})

const judge = (one: LivenessEvidence, nowMs = NOW_MS) => judgeLiveness(one, OPTIONS, nowMs)
const isUp = ({ welcomedAtMs, missingSinceMs }: LinkEvidence) =>
  welcomedAtMs !== undefined && missingSinceMs === undefined

test('a node with a link message after the suspicion started is alive', async t => {
  await fc.assert(
    fc.property(link, gossip, (one, seen) => {
      fc.pre(isUp(one) && one.lastSeenAtMs > seen.suspectedAtMs)
      t.is(judge({ link: one, gossip: seen }).to, 'alive')
    }),
    { numRuns: 100 * MORE },
  )
})

test('a graceful leave applies until gossip reports a later epoch, and is then ignored', async t => {
  await fc.assert(
    fc.property(evidence, ({ link: one, gossip: seen }) => {
      fc.pre(one.gracefulLeave !== undefined)
      const verdict = judge({ link: one, gossip: seen })
      const { epoch = 0 } = one.gracefulLeave ?? {}
      const isBack = seen !== undefined && seen.status !== 'left' && seen.epoch > epoch
      if (isBack) t.deepEqual(verdict, judge({ link: { ...one, gracefulLeave: undefined }, gossip: seen }))
      else t.is(verdict.to, 'left')
    }),
    { numRuns: 100 * MORE },
  )
})

test('only the link decides for a node that gossip does not know', async t => {
  const lost = { welcomedAtMs: undefined, lastSeenAtMs: 0, missingSinceMs: 0, gracefulLeave: undefined }
  t.is(judge({ link: lost, gossip: undefined }, OPTIONS.offlineAfterMs - 1).to, 'suspect')
  t.is(judge({ link: lost, gossip: undefined }, OPTIONS.offlineAfterMs).to, 'offline')
  await fc.assert(
    fc.property(link, one => {
      const { to } = judge({ link: { ...one, gracefulLeave: undefined }, gossip: undefined })
      const missingMs = one.missingSinceMs === undefined ? undefined : NOW_MS - one.missingSinceMs
      t.is(to === 'alive', missingMs === undefined)
      t.is(to === 'offline', missingMs !== undefined && missingMs >= OPTIONS.offlineAfterMs)
    }),
    { numRuns: 100 * MORE },
  )
})

test('a lost link does not override an alive status from gossip', async t => {
  await fc.assert(
    fc.property(link, gossip, (one, seen) => {
      const verdict = judge({
        link: { ...one, gracefulLeave: undefined },
        gossip: { ...seen, status: 'alive' },
      })
      t.deepEqual(verdict, { to: 'alive', isDisputed: false, isPending: false })
    }),
  )
})

test('only gossip or a long absence makes a node offline, and never while its link is active', async t => {
  await fc.assert(
    fc.property(evidence, one => {
      if (judge(one).to !== 'offline') return
      t.true(!isUp(one.link) || one.link.lastSeenAtMs <= (one.gossip?.suspectedAtMs ?? Infinity))
      t.true(one.gossip === undefined || one.gossip.status === 'dead')
    }),
    { numRuns: 100 * MORE },
  )
})

test('a verdict that is not pending does not change without new evidence', async t => {
  await fc.assert(
    fc.property(evidence, fc.integer({ min: 0, max: 1_000_000 }), (one, laterMs) => {
      const now = judge(one)
      if (!now.isPending) t.is(judge(one, NOW_MS + laterMs).to, now.to)
    }),
    { numRuns: 100 * MORE },
  )
})

test('a dead member with an active link is disputed until the link falls silent', t => {
  const dead: GossipEvidence = { status: 'dead', epoch: 1, suspectedAtMs: 90_000 }
  const speaks = {
    welcomedAtMs: 1_000,
    lastSeenAtMs: 95_000,
    missingSinceMs: undefined,
    gracefulLeave: undefined,
  }
  t.like(judge({ link: speaks, gossip: dead }), { to: 'alive', isDisputed: true, isPending: true })
  t.like(judge({ link: { ...speaks, missingSinceMs: 99_000 }, gossip: dead }), {
    to: 'offline',
    isDisputed: false,
  })
  t.like(judge({ link: speaks, gossip: { ...dead, status: 'suspect' } }), { to: 'alive', isDisputed: false })
})

test('a suspected node stays alive while its link still has time to respond', t => {
  const link = {
    welcomedAtMs: 1_000,
    lastSeenAtMs: 90_000,
    missingSinceMs: undefined,
    gracefulLeave: undefined,
  }
  const gossip: GossipEvidence = { status: 'suspect', epoch: 1, suspectedAtMs: 95_000 }
  t.is(judge({ link, gossip }, 95_000 + OPTIONS.answerMs - 1).to, 'alive')
  t.is(judge({ link, gossip }, 95_000 + OPTIONS.answerMs).to, 'suspect')
})

test('a dead member that just lost an active link is suspect until the silence timeout', t => {
  const link = {
    welcomedAtMs: undefined,
    lastSeenAtMs: 95_000,
    missingSinceMs: 96_000,
    gracefulLeave: undefined,
  }
  const gossip: GossipEvidence = { status: 'dead', epoch: 1, suspectedAtMs: 94_000 }
  t.is(judge({ link, gossip }, 95_000 + OPTIONS.silenceMs - 1).to, 'suspect')
  t.is(judge({ link, gossip }, 95_000 + OPTIONS.silenceMs).to, 'offline')
  t.is(judge({ link: { ...link, lastSeenAtMs: 93_000 }, gossip }, 96_000).to, 'offline')
})

test('the verdict stays pending for a node that is dead in gossip when its link is welcomed', t => {
  const gossip: GossipEvidence = { status: 'dead', epoch: 1, suspectedAtMs: 90_000 }
  const link = {
    welcomedAtMs: 90_000,
    lastSeenAtMs: 90_000,
    missingSinceMs: undefined,
    gracefulLeave: undefined,
  }
  t.like(judge({ link, gossip }), { to: 'offline', isPending: true })
})

test('a node that left gracefully stays left until a later epoch', t => {
  const gone = {
    welcomedAtMs: undefined,
    lastSeenAtMs: -Infinity,
    missingSinceMs: 1_000,
    gracefulLeave: { epoch: 2 },
  }
  const seen = (status: GossipEvidence['status'], epoch: number) =>
    judge({ link: gone, gossip: { status, epoch, suspectedAtMs: 2_000 } }).to
  t.is(seen('alive', 2), 'left')
  t.is(seen('dead', 2), 'left')
  t.is(seen('alive', 3), 'alive')
  t.is(seen('dead', 3), 'offline')
  t.is(judge({ link: gone, gossip: undefined }).to, 'left')
  // The node sent a message just before it left for the second time.
  const recentlyActive = { ...gone, lastSeenAtMs: NOW_MS - 1 }
  t.is(judge({ link: recentlyActive, gossip: { status: 'left', epoch: 3, suspectedAtMs: 2_000 } }).to, 'left')
})
