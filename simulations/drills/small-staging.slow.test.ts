// The shape that `konor init` writes: one staging node, and production after it without a soak. A wave of one node has
// no other nodes to compare with, so refusals cannot roll it back. They must not reach production either.

import test, { type ExecutionContext } from 'ava'
import { JobProgress } from '../../runtime/cli/output/job-progress.ts'
import { harmfulValue } from '../cluster/behaviour.ts'
import { Cluster } from '../cluster/cluster.ts'
import type { GroupPlan } from '../cluster/topology.ts'
import type { Load } from '../cluster/varied-traffic.ts'
import { World } from '../world/world.ts'
import { IncidentStage, PATH, PRODUCTION, STAGING } from './incidents/incident-stage.ts'

/** The default bake, with time for the delivery. */
const BAKE_S = 320
/** A bake without three successes lasts three minutes longer. */
const BAKE_WITHOUT_SUCCESSES_S = BAKE_S + 180
/** The bake and the default `progressTimeout`. */
const PAUSE_S = BAKE_S + 15 * 60
const PER_SECOND = 2
const ONLY_REFUSALS = { perSecond: 0, refusalsPerSecond: PER_SECOND }
const IDLE = { perSecond: 0, refusalsPerSecond: 0, workPerSecond: 0 }
const HARMLESS = { key: 'harmless' }

const wrongKey = (id: string) => ({ key: harmfulValue(id, 'refuse-requests', ['*']) })

function drill(title: string, script: (t: ExecutionContext, shop: Shop) => Promise<void>, isOrdered = true) {
  test.serial(title, async t => {
    const world = new World(title, { eventsPerSecondMax: 10_000 })
    const common = { sets: [PATH], policy: { uses: 'guarded-strict', with: {} } } as const
    const groups: GroupPlan[] = [
      { ...common, name: STAGING },
      { ...common, name: PRODUCTION, ...(isOrdered && { after: { groups: [STAGING] } }) },
    ]
    const nodes = groups.map(({ name: group }) => ({
      name: `${group}-1`,
      groups: [group],
      processes: [{ name: 'app', group, requestsPerSecond: PER_SECOND, hasVariedTraffic: true } as const],
    }))
    const cluster = new Cluster(world, { groups, nodes })
    let hasEnded = false
    const playing = (async () => {
      await cluster.bootstrap()
      await cluster.admin.wait(200_000)
      await script(t, shopOf(cluster))
    })().finally(() => (hasEnded = true))
    playing.catch(() => undefined)
    t.true(await world.run(3_600_000, () => hasEnded))
    await playing
  })
}

type Shop = ReturnType<typeof shopOf>

function shopOf(cluster: Cluster) {
  const stage = new IncidentStage(cluster)
  const control = () => cluster.central.control as NonNullable<typeof cluster.central.control>
  const hasReached = (set: { readonly key: string }): boolean =>
    cluster.observations.some(
      ({ node, snapshot }) => node === `${PRODUCTION}-1` && snapshot.values['key'] === set.key,
    )
  return {
    stage,
    control,
    /** Whether production loads the value within that time. */
    async reaches(set: { readonly key: string }, withinS: number): Promise<boolean> {
      await stage.wait(withinS, () => hasReached(set))
      return hasReached(set)
    },
    setStagingLoad(load: Partial<Load>): void {
      cluster.loadEffects.clear()
      cluster.loadEffects.add((_, { node }) => (node === `${STAGING}-1` ? load : undefined))
    },
    alerts: (wanted: string): string =>
      control()
        .alerts({ limit: 9 }, { state: 'raised' })
        .items.flatMap(({ kind, summary }) => (kind === wanted ? summary : []))
        .join('\n'),
  }
}

drill(
  'a change that makes staging refuse every request stays there, until a retry accepts that',
  async (t, { stage, control, reaches, alerts }) => {
    const wrong = wrongKey('first')
    const { id } = await stage.write('a wrong key', wrong)
    const why = /app refused [\d.]+% .* A later group waits .* konor rollout retry staging --ignore-requests/
    const log: string[] = []
    const progress = new JobProgress({ watched: false, frame() {}, note: line => log.push(line) })
    for (let poll = 0; poll < 120; poll++) {
      t.false(await reaches(wrong, 5))
      progress.show(control().withProgress([control().job(id)]))
    }
    t.is(control().job(id).state, 'running')
    t.is(log.filter(line => why.test(line)).length, 1, log.join('\n'))
    t.regex(alerts('refused-requests'), /app refused \d+% .* If that is not intended, run konor/)
    t.false(await reaches(wrong, PAUSE_S - 500))
    t.is(control().job(id).state, 'paused')
    t.regex(control().job(id).reason ?? '', why)
    t.regex(alerts('waiting-rollout'), why)
    await stage.request('an abort', (one, caller) => one.rollout(STAGING, 'abort', caller))
    await stage.wait(30)
    const retry = await stage.request('a retry', (one, caller) => one.retryIgnoringRequests(STAGING, caller))
    await stage.wait(BAKE_S)
    t.is(stage.stateOf(retry), 'succeeded')
  },
)

drill(
  'a second wrong value stays in staging too, and a correct one passes',
  async (t, { stage, reaches }) => {
    const values = [wrongKey('first'), wrongKey('second')]
    for (const wrong of values) {
      await stage.write('a wrong key', wrong)
      t.false(await reaches(wrong, 600))
    }
    await stage.write('the correct key', HARMLESS)
    t.true(await reaches(HARMLESS, BAKE_S))
    for (const wrong of values) t.false(await reaches(wrong, 0))
  },
)

drill(
  'a change that had no success stays when its users give up',
  async (t, { stage, reaches, setStagingLoad }) => {
    const wrong = wrongKey('first')
    await stage.write('a wrong key', wrong)
    await stage.wait(BAKE_WITHOUT_SUCCESSES_S)
    setStagingLoad(IDLE)
    t.false(await reaches(wrong, 300))
  },
)

for (const [name, load, afterS] of [
  ['keeps a public page', { perSecond: PER_SECOND / 10, refusalsPerSecond: PER_SECOND }, 400],
  [
    'keeps a public page, and is paused',
    { perSecond: PER_SECOND / 10, refusalsPerSecond: PER_SECOND },
    PAUSE_S,
  ],
  ['is quiet', { perSecond: 0, refusalsPerSecond: 0.1 }, 600],
] as const)
  drill(
    `a refused change stays when its users give up, if staging ${name}`,
    async (t, { stage, reaches, setStagingLoad }) => {
      if (name === 'is quiet') setStagingLoad({ perSecond: 0.1 })
      await stage.wait(200)
      await stage.write('a write', HARMLESS)
      setStagingLoad(load)
      t.false(await reaches(HARMLESS, afterS))
      setStagingLoad(IDLE)
      t.false(await reaches(HARMLESS, 600))
      setStagingLoad({})
      t.true(await reaches(HARMLESS, 200 + BAKE_S))
    },
  )

for (const [onset, healthyS] of Object.entries({ 'at once': 0, later: 120 }))
  drill(
    `a restart of the agents does not end the hold of refusals that began ${onset}`,
    async (t, { stage, reaches, setStagingLoad }) => {
      await stage.write('a write', HARMLESS)
      await stage.wait(healthyS)
      setStagingLoad(ONLY_REFUSALS)
      t.false(await reaches(HARMLESS, 400))
      for (const agent of stage.cluster.agents.values()) {
        await agent.stop()
        agent.start()
      }
      t.false(await reaches(HARMLESS, 600))
      setStagingLoad({})
      t.true(await reaches(HARMLESS, 60 + BAKE_S))
    },
  )

drill('mitigations pass a change that staging refuses', async (t, { stage, reaches, alerts }) => {
  const wrong = wrongKey('first')
  const { id } = await stage.write('a wrong key', wrong)
  t.false(await reaches(wrong, 600))
  await stage.request('an undo', (control, caller) => control.undoJob(id, caller))
  await stage.wait(30)
  t.is(alerts('refused-requests'), '')
  t.true(stage.stagingServices.every(one => stage.runs(one, { key: undefined })))
  const closed = wrongKey('closed on purpose')
  const urgent = await stage.write('a kill switch', closed, { urgent: true })
  t.true(await reaches(closed, 10))
  await stage.wait(60)
  t.is(stage.stateOf(urgent), 'succeeded')
})

drill('a scanner in staging delays nothing', async (t, { stage, reaches, setStagingLoad }) => {
  await stage.write('a write', HARMLESS)
  setStagingLoad({ refusalsPerSecond: 10 * PER_SECOND })
  t.true(await reaches(HARMLESS, BAKE_S))
})

for (const [after, load] of Object.entries({ successes: {}, 'no requests': IDLE }))
  drill(
    `negative tests at the end of the bake only delay a change, if ${after} follow them`,
    async (t, { stage, reaches, setStagingLoad }) => {
      // This staging serves only its test runs.
      setStagingLoad(IDLE)
      await stage.wait(300)
      setStagingLoad({})
      await stage.wait(60)
      await stage.write('a write', HARMLESS)
      await stage.wait(240)
      setStagingLoad(ONLY_REFUSALS)
      await stage.wait(120)
      setStagingLoad(load)
      t.true(await reaches(HARMLESS, 200))
    },
  )

drill(
  'a change continues automatically after a long outage of the login service',
  async (t, { stage, reaches, setStagingLoad, alerts }) => {
    await stage.write('a write', HARMLESS)
    setStagingLoad(ONLY_REFUSALS)
    t.false(await reaches(HARMLESS, PAUSE_S + 100))
    setStagingLoad({})
    t.true(await reaches(HARMLESS, 60 + BAKE_S))
    t.is(alerts('waiting-rollout'), '')
  },
)

for (const [state, load] of Object.entries({ idle: IDLE, 'already refusing': ONLY_REFUSALS }))
  drill(`an ${state} staging holds no change`, async (t, { stage, reaches, setStagingLoad }) => {
    setStagingLoad(load)
    await stage.wait(300)
    await stage.write('a write', HARMLESS)
    t.true(await reaches(HARMLESS, BAKE_S))
  })

drill('a stopped staging holds no change', async (t, { stage, reaches }) => {
  stage.startOutage('stopped', stage.stagingServices)
  await stage.wait(300)
  await stage.write('a write', HARMLESS)
  t.true(await reaches(HARMLESS, BAKE_S))
})

drill(
  'a group that no other waits for still commits with a warning',
  async (t, { stage, alerts }) => {
    const job = await stage.write('a wrong key', wrongKey('first'))
    await stage.wait(BAKE_WITHOUT_SUCCESSES_S)
    t.is(stage.stateOf(job), 'succeeded')
    t.regex(alerts('refused-requests'), /of staging/)
  },
  false,
)
