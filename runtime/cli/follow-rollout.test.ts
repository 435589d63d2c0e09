import test from 'ava'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { GroupView, RevisionView } from '../core/contract/views.ts'
import type { CliIo } from './cli-io.ts'
import { followRollout } from './follow-rollout.ts'
import { causeField } from '../core/contract/cause.ts'
import { parseCause } from '../core/leader/parse-cause.ts'

const steady: GroupView = {
  name: 'payments',
  sets: ['/teams/payments'],
  policy: 'eventual',
  labels: {},
  state: 'steady',
  committed: null,
  held: [],
  counts: { nodes: 4, live: 4, has: 4, applied: 4, programs: 4 },
}

const DIGEST = digestOfBytes(Buffer.from('values'))

const revision = (number: number, outcome: string, reason?: string): RevisionView => ({
  revision: number,
  digest: DIGEST,
  at: '2026-01-01T12:00:00.000Z',
  pins: {},
  outcome,
  ...(reason === undefined ? {} : { reason }),
})

const rolling = (committed: number, rolls: number): GroupView => ({
  ...steady,
  state: 'rolling',
  committed: revision(committed, 'committed'),
  ...(committed === rolls ? {} : { candidate: revision(rolls, 'pending') }),
  rollout: {
    revision: rolls,
    state: 'rolling',
    policy: 'eventual',
    by: 'programs',
    phase: 'applying',
    job: 'j',
    counts: {},
    startedAt: '2026-01-01T12:00:00.000Z',
  },
})

const harmed = { result: 'harmed', basis: 'failed-requests', nodes: { reached: 1, total: 4 } } as const

function jobAt(route: string): object {
  if (route.endsWith('/expired')) throw new KonorError('KONOR_ENGINE_NOT_FOUND', 'job not found')
  return { groups: route.endsWith('/typo') ? [{ group: 'payments', evidence: harmed }] : [] }
}

function setUp(...answers: readonly GroupView[]) {
  return setUpWith([], ...answers)
}

function setUpWith(revisions: readonly RevisionView[], ...answers: readonly GroupView[]) {
  const notes: string[] = []
  const io: CliIo = {
    out() {},
    outWithBackpressure: () => Promise.resolve(),
    note: text => void notes.push(text),
    detail() {},
    progress() {},
    frame() {},
    watched: false,
    redacts: false,
    masksDiffs: true,
    paint: (_style, text) => text,
  }
  let asked = 0
  const client = {
    get: async <Answer>(route: string) =>
      (route.includes('/jobs/') ? jobAt(route) : answers[Math.min(asked++, answers.length - 1)]) as Answer,
    list: async <Item>(route: string) => (route.endsWith('/revisions') ? [...revisions] : []) as Item[],
  }
  const follow = (timeoutMs: number) =>
    followRollout({ io, timeoutMs, print: () => Promise.resolve() }, client, 'payments', {
      follow: true,
    })
  return { notes, follow, client }
}

test('prints the resume hint for a paused rollout once, and again in the timeout error', async t => {
  const candidate = { ...revision(2, 'pending'), kind: 'apply', job: 'j' }
  const statuses = [
    { subject: 'rollout', phase: 'paused', job: 'j', actions: ['resume', 'undo', 'abort'] },
  ] as const
  const paused: GroupView = { ...steady, state: 'paused', reason: 'paused by an admin', candidate, statuses }
  const resumed = setUp(paused, paused, { ...steady, committed: candidate })
  await resumed.follow(60_000)
  t.deepEqual(resumed.notes, [
    'paused: paused by an admin',
    'continue with: konor rollout resume payments; or roll back with: konor job undo j',
  ])
  const late = setUp(paused)
  await t.throwsAsync(late.follow(-1), {
    code: 'KONOR_CLI_TIMED_OUT',
    message: /still paused; continue with: konor rollout resume payments/,
  })
})

test('a steady group that is failing is no success', async t => {
  const { follow } = setUp({ ...steady, failure: { summary: 'run konor job undo j' } })
  await t.throwsAsync(follow(60_000), {
    code: 'KONOR_CLI_ROLLOUT_FAILED',
    message: 'payments: the group is failing: run konor job undo j',
  })
})

test('reports the held paths of a steady group', async t => {
  const { notes, follow } = setUp({
    ...steady,
    statuses: [{ subject: 'held', phase: 'held', actions: ['retry', 'keep'] }],
    held: [
      { path: '/teams/payments', pinned: 2, head: 3 },
      { path: '/teams/new', pinned: null, head: 1 },
    ],
  })
  await follow(60_000)
  t.deepEqual(notes, [
    'version 3 of /teams/payments was rolled back; nodes run version 2 (held)',
    'version 1 of /teams/new was rolled back; nodes run without this path (held)',
    'set a new value, or run one of: konor rollout retry payments, konor rollout keep payments',
  ])
})

test('reports a rolled-back change even though the rollback was committed as a new revision', async t => {
  const revisions = [
    revision(3, 'committed'),
    revision(2, 'rolled-back', 'rejected: n1: no'),
    revision(1, 'committed'),
  ]
  const restored = { ...steady, committed: revision(3, 'committed') }
  const { follow } = setUpWith(revisions, rolling(1, 2), rolling(3, 3), restored)
  await t.throwsAsync(follow(60_000), {
    code: 'KONOR_CLI_ROLLOUT_FAILED',
    message: 'payments: revision 2 was not committed: rejected: n1: no',
  })
  const newer = setUpWith([revision(3, 'committed'), revision(2, 'committed')], rolling(1, 2), restored)
  await t.notThrowsAsync(newer.follow(60_000), 'it was committed, and another one came soon after')
})

test('waits for a queued change, and reports a rollback that finished between polls', async t => {
  const held = { path: '/teams/payments', pinned: 1, head: 2 }
  const coming = { ...steady, held: [{ ...held, job: 'j2' }] }
  const rolledBack = { job: 'j2', outcome: 'rolled-back', revision: 2, reason: 'rejected: n1: no' } as const
  const { notes, follow } = setUp(coming, { ...steady, held: [held], rolledBack })
  await t.throwsAsync(follow(60_000), {
    code: 'KONOR_CLI_ROLLOUT_FAILED',
    message: 'payments: the latest change (revision 2) was rolled back: rejected: n1: no',
  })
  t.is(notes[0], 'waiting for job j2 to start')
})

async function helpFor(reason: string): Promise<string> {
  const why = { reason, ...causeField(parseCause(reason)) }
  const { follow } = setUp({
    ...steady,
    rolledBack: { job: 'j', outcome: 'rolled-back', revision: 2, ...why },
  })
  return (await follow(60_000).catch((error: KonorError) => error.help)) ?? ''
}

test('the advice for a hung process is to restart it', async t => {
  t.regex(await helpFor('rejected: n1: shop did not acknowledge in time'), /Restart it/)
})

test('a rejection that only sounds like a hung process gets the advice to fix the value', async t => {
  const reason = 'rejected: n1: app: the broker did not acknowledge the new topic'
  t.regex(await helpFor(reason), /Fix the value .* `konor rollout retry payments`/)
})

test('does not advise a new value for held outputs', async t => {
  const { notes, follow } = setUp({
    ...steady,
    state: 'degraded',
    statuses: [{ subject: 'held', phase: 'held', holdsOutputs: true, actions: ['retry'] }],
  })
  t.regex((await t.throwsAsync<KonorError>(follow(60_000))).help ?? '', /Fix the processes or the deployment/)
  t.deepEqual(notes, ['run: konor rollout retry payments'])
})

test('offline nodes without the committed revision are named, and fail nothing', async t => {
  const counts = { ...steady.counts, live: 1 }
  const { follow, client, notes } = setUp({ ...steady, committed: revision(2, 'committed'), counts })
  const nodes = [2, 1, null].map((active, index) => ({ node: `n${index}`, liveness: 'offline', active }))
  client.list = <Item>() => Promise.resolve(nodes as Item[])
  await follow(60_000)
  t.deepEqual(notes, ['payments: 2 offline nodes have not confirmed the committed revision: n1, n2'])
})

test('the status gives the evidence of the last change, while its job is retained', async t => {
  const evidenceAfter = async (job: string): Promise<readonly string[]> => {
    const { notes, follow } = setUp({ ...steady, rolledBack: { job, outcome: 'rolled-back' } })
    await t.throwsAsync(follow(1_000), { code: 'KONOR_CLI_ROLLOUT_FAILED' })
    return notes.filter(line => line.includes('evidence'))
  }
  t.deepEqual(await evidenceAfter('typo'), ['payments: evidence: harmed (failed-requests)'])
  t.deepEqual(await evidenceAfter('expired'), [])
})
