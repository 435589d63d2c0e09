import test from 'ava'
import type { GroupProgress, JobView } from '../../core/contract/job-views.ts'
import { jobColumns } from './columns.ts'
import { groupLines, JobProgress } from './job-progress.ts'
import { renderTable } from './print.ts'

function jobAt(progress: GroupProgress): JobView {
  const step = { id: '', kind: 'rollout', state: 'running', attempts: 1 } as const
  return {
    id: 'j1',
    kind: 'apply',
    state: 'running',
    message: 'Raise the limit\n\nDetails',
    by: 'ana',
    index: '1-1',
    createdAt: '1970-01-01T00:00:00Z',
    plan: {
      digest: null,
      steps: [
        { ...step, target: 'group/prod', after: { groups: ['staging'], soakMs: 0 } },
        { ...step, target: 'group/staging' },
      ],
    },
    groups: [
      { group: 'prod', revision: null, outcome: 'pending', progress },
      { group: 'staging', revision: 2, outcome: 'committed' },
    ],
  }
}

function wave(step: number, delivered: number, waitsFor: string): GroupProgress {
  return { phase: 'rolling', wave: { index: 1, of: 2 }, step, nodes: { total: 9, delivered }, waitsFor }
}

/** Polls every six seconds. */
function logOf(...polls: readonly GroupProgress[]): readonly string[] {
  const lines: string[] = []
  const progress = new JobProgress({ watched: false, frame() {}, note: line => lines.push(line) })
  for (const [at, poll] of polls.entries()) progress.show([jobAt(poll)], at * 6_000)
  return lines
}

test('a log gets one line for each step, whatever the counts and times do', t => {
  const soak = {
    phase: 'soaking',
    waitsFor: 'soaking for 30m in staging',
    soakEndsAt: '1970-01-01T00:30:00Z',
    earliestEndAt: '1970-01-01T00:40:00Z',
  } as const
  t.deepEqual(
    logOf(soak, soak, wave(1, 0, 'applied on 0'), wave(1, 1, 'applied on 1'), wave(2, 2, 'baking')),
    [
      'job/j1  Raise the limit',
      '  staging  committed',
      '  prod     soaking for 30m in staging, until 00:30:00 UTC (in 30m); earliest finish 00:40:00 UTC (in 40m)',
      '  prod     wave 1 of 2, on 0 of 9 nodes: applied on 0',
      '  prod     wave 1 of 2, on 2 of 9 nodes: baking',
    ],
  )
})

test('a log names a lasting blocker once, on one line', t => {
  const start = wave(1, 0, 'applying')
  const blocked = { ...wave(1, 1, 'n1 is\nunhealthy'), waitsForNodes: true as const }
  t.deepEqual(logOf(blocked, blocked, start).slice(2), [
    '  prod     wave 1 of 2, on 1 of 9 nodes: waiting for nodes',
  ])
  t.deepEqual(logOf(start, blocked, blocked, blocked, blocked, start).slice(3), [
    '  prod     wave 1 of 2, on 1 of 9 nodes: n1 is | unhealthy',
  ])
})

test('a wide job keeps the line of its open group', t => {
  const job = jobAt(wave(1, 0, 'applying'))
  const done = Array.from({ length: 100 }, (_, at) => ({
    group: `g${at}`,
    revision: 1,
    outcome: 'committed' as const,
  }))
  const lines = groupLines({ ...job, groups: [...done, ...job.groups] }).map(({ text }) => text)
  t.deepEqual(lines.slice(19), [
    'prod  wave 1 of 2, on 0 of 9 nodes: applying',
    'and 82 more: konor describe job j1',
  ])
})

test('a list shows the wave and the message, and marks an empty job', t => {
  const job = jobAt(wave(1, 0, ''))
  const table = renderTable([job, { ...job, groups: [], summary: 'no changes' }], jobColumns, false)
  t.regex(table, /prod:wave-1\/2,staging:committed +Raise the limit .*\n.* no changes: Raise the limit /)
})
