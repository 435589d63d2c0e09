import test, { type ExecutionContext } from 'ava'
import { TestFleet } from '../../../core/leader/scenarios/lost-nodes.test.kit.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { REGISTRY } from '../../../modules.ts'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { redactTimeline } from '../../api/redact.ts'
import { createReads } from './create-reads.ts'
import { jobView } from './job-view.ts'
import { rolloutView } from './rollout-view.ts'

const latest = { changed: { total: 50, failed: 5 }, unchanged: { total: 150, failed: 0 } }
const finding = 'app failed 10% of 50 requests with the change, against 0% on nodes without it'

async function guarding(t: ExecutionContext, verdict: string, isUnjudged = false) {
  const fleet = await TestFleet.start({ uses: 'guarded', with: { bake: '1m', progressTimeout: '2m' } })
  const { core } = fleet
  const { leader, journal } = core
  t.teardown(() => core.stop())
  core.verdict = verdict
  core.checkFields = { requests: { latest, finding, isUnjudged } }
  await fleet.load(await fleet.write())
  const reads = createReads({
    registry: REGISTRY,
    leader,
    journal,
    clock: new VirtualClock(),
    clusterId: 'c1',
    version: '1',
  })
  const { job } = fleet.rollout
  return {
    fleet,
    rollout: () => rolloutView(leader.view, core.group('fleet'), { timeMs: 0, wallMs: 0 }, 0),
    timeline: (atSeq?: number) => reads.rolloutTimeline('fleet', 2, { atSeq }),
    note: () => jobView(leader, core.record(jobAddress(job))).note,
  }
}

test('a repeated request check adds a sample, but no event and no new deadline', async t => {
  const { fleet, rollout, timeline } = await guarding(t, 'inconclusive')
  const [first, firstSeq] = [rollout(), fleet.core.leader.position.seq]
  t.deepEqual([first?.requestFinding, (await timeline()).checks], [undefined, []])
  for (let check = 0; check < 4; check++) await fleet.wait(5_000)
  t.deepEqual({ ...rollout(), evidence: first?.evidence }, { ...first, requestFinding: finding })
  // These results have no `judgement`, as in a journal of an earlier release.
  t.like(rollout()?.evidence, { result: 'untested', basis: 'pending' })
  fleet.core.verdict = 'failed'
  await fleet.wait(5_000)
  const ended = await timeline()
  t.deepEqual(
    ended.checks.map(({ verdict }) => verdict),
    ['inconclusive', 'failed'],
  )
  t.like(ended.requests?.[5], { wave: 1, ...latest })
  t.is((await timeline(firstSeq)).requests?.length, 1)
  t.is(redactTimeline({ mayReadText: () => false } as never, ended).requests, undefined)
})

test('an extended bake shows the rates, and its pause has a cause, an alert and advice', async t => {
  const { fleet, rollout } = await guarding(t, 'unknown')
  await fleet.bake()
  t.like(rollout(), { phase: 'confirming.resting', requestFinding: finding })
  await fleet.wait(180_000)
  t.like(rollout(), { state: 'paused', cause: { code: 'requests-unclear' } })
  t.regex(rollout()?.waitsFor ?? '', /A resume repeats the bake/)
  t.regex(fleet.alerts, /10% of 50 .* 0% on nodes without it.*rollout resume fleet.*check the traffic/)
  await fleet.control('resume')
  t.is(rollout()?.requestFinding, finding)
})

test('the job names the waves that uptime decided, and a skipped wave keeps its number', async t => {
  const { fleet, timeline, note } = await guarding(t, 'passed', true)
  t.is(note(), undefined)
  t.is(await fleet.finish(), 'committed')
  t.regex(note() ?? '', /^uptime decided in fleet \(waves 1, 3, 4\)/)
  t.deepEqual(
    (await timeline()).waves.map(({ nodes }) => nodes),
    [1, 0, 1, 2],
  )
})

test('a healthy process is named as a blocker only if its bake ends late', async t => {
  const { fleet } = await guarding(t, 'passed')
  const { core } = fleet
  const waitsFor = (laterMs: number) =>
    rolloutView(
      core.leader.view,
      core.group('fleet'),
      { timeMs: 0, wallMs: core.clock.wallMs() + laterMs },
      0,
    )?.waitsFor ?? ''
  for (let check = 0; check < 12; check++) await fleet.wait(5_000)
  t.is(waitsFor(5_000), 'this wave is finishing its bake')
  t.regex(waitsFor(15_000), /has not reported a full bake/)
  await fleet.report(fleet.offered[0] ?? '', 2, { baking: true, restarts: 1 })
  t.regex(waitsFor(0), /restarted once/)
})

test('the timeline has a warning about refusals, for readers of reasons', async t => {
  const { fleet, timeline } = await guarding(t, 'passed')
  const { seq } = fleet.core.leader.position
  fleet.core.checkFields = { requests: { latest, finding, isUnjudged: false, warning: 'app refused 90%' } }
  await fleet.finish()
  const ended = await timeline()
  t.deepEqual([(await timeline(seq)).refusals, ended.refusals], [undefined, 'app refused 90%'])
  t.is(redactTimeline({ mayReadText: () => false } as never, ended).refusals, undefined)
})

test('the alert about the refusals of a batch names each of its jobs', async t => {
  const { fleet } = await guarding(t, 'passed')
  const { core } = fleet
  for (const key of ['a', 'b']) await core.set({ [key]: 1 }, '/fleet')
  core.checkFields = { requests: { latest, finding, isUnjudged: false, warning: 'app refused 90%' } }
  for (let wave = 0; wave < 6; wave++) await fleet.bake()
  const { job, carries } = core.group('fleet').committed ?? {}
  t.regex(fleet.alerts, new RegExp(`undo ${job}. .* jobs: ${carries?.join()}`))
})
