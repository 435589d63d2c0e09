import test from 'ava'
import { SETTLE_MS } from '../../agent/sdk/connect.ts'
import { gossipDetectionBoundMs } from '../../runtime/server/central/membership/detection-bound.ts'
import { type PresetName, PRESETS } from '../../runtime/network/gossip/core/config.ts'
import type { RehearsalOutcome } from '../../runtime/core/rehearsals/rehearsal-outcome.ts'
import type {
  PolicyShape,
  RehearsalSpec,
  RehearsalTopology,
  InjectedFault,
} from '../../runtime/core/rehearsals/rehearsal-spec.ts'
import { loopingPolicy } from '../../runtime/core/leader/scenarios/looping-policy.test.kit.ts'
import { buildBaseCluster } from './base-cluster.ts'
import { rehearse, traceLine } from './rehearse.ts'

interface Case {
  readonly uses: string
  readonly options?: PolicyShape['with']
  readonly offline?: readonly string[]
  readonly nodes?: number
}

function topologyOf({ uses, options = {}, offline = [], nodes = 9 }: Case): RehearsalTopology {
  return {
    policies: [{ name: 'careful', uses, with: options }],
    groups: [{ name: 'web', sets: ['/shared', '/web'], policy: 'careful' }],
    nodes: Array.from({ length: nodes }, (_, index) => `n${index + 1}`).map(name => ({
      name,
      liveness: offline.includes(name) ? 'offline' : 'alive',
      groups: { web: 1 },
      labels: { zone: name === 'n1' ? 'a' : 'b' },
    })),
  }
}

/** Returns the outcomes of seeds 1 to `runs`. */
async function play(what: Case, given: Partial<RehearsalSpec> = {}, runs = 1): Promise<RehearsalOutcome[]> {
  const { topology = topologyOf(what) } = given
  const spec: RehearsalSpec = {
    topology,
    change: { policies: [], groups: [], paths: ['/web'] },
    faults: 'none',
    rejectShare: 0,
    slowP99Ms: 500,
    horizonMs: 3_600_000,
    ...given,
  }
  const base = await buildBaseCluster(topology)
  const outcomes: RehearsalOutcome[] = []
  for (let seed = 1; seed <= runs; seed++) outcomes.push(await rehearse(base, spec, seed))
  return outcomes
}

test('an accepted change commits, and the time to commit depends on process speed', async t => {
  const [quick] = await play({ uses: 'eventual' }, { slowP99Ms: 100 })
  const [slow] = await play({ uses: 'eventual' }, { slowP99Ms: 100_000 })
  t.like(quick, { end: 'committed', reason: null, blastRadius: 0, faults: 0 })
  t.true((quick?.commitMs ?? Infinity) * 10 < (slow?.commitMs ?? 0))
})

test('an ordered change takes its soak time, and a rejection upstream keeps it from later groups', async t => {
  const topology: RehearsalTopology = {
    policies: [],
    groups: [
      { name: 'staging', sets: ['/web'], policy: 'eventual' },
      { name: 'prod', sets: ['/web'], policy: 'eventual', after: { groups: ['staging'], soak: '2h' } },
    ],
    nodes: ['staging', 'prod'].map(name => ({ name, liveness: 'alive', groups: { [name]: 1 } })),
  }
  const [good] = await play({ uses: 'eventual' }, { topology })
  t.is(good?.end, 'committed')
  t.is(Math.round((good?.commitMs ?? 0) / 60_000), 120)
  const [bad] = await play({ uses: 'eventual' }, { topology, rejectShare: 1 })
  t.is(bad?.end, 'rolled-back')
  t.notRegex(String(bad?.story), /revision \d+ of prod/)
})

test('a strong group with an offline node rolls back and names the node', async t => {
  const [outcome] = await play({ uses: 'strong', options: { stageTimeout: '3m' }, offline: ['n7'] })
  t.like(outcome, { end: 'rolled-back', reason: 'stage-timeout', because: 'n7 is offline', blastRadius: 0 })
  t.is(Math.round((outcome?.endMs ?? 0) / 1_000), 180)
})

test('the rehearsal reports a pause if the policy pauses on a stage timeout', async t => {
  const options = { stageTimeout: '3m', onStageTimeout: 'pause' } as const
  const [outcome] = await play({ uses: 'strong', options, offline: ['n7', 'n8'] })
  t.like(outcome, { end: 'paused', reason: 'stage-timeout', because: 'n7, n8 are offline' })
})

test('calendars are open, waves select nodes by label, and manual waves are promoted', async t => {
  const waves = [{ where: { zone: 'a' } }, '100%']
  const options = {
    windows: [{ from: '10:00', to: '11:00' }],
    then: { uses: 'gradual', with: { waves, bake: '1m', promote: 'manual' } },
  } as const
  const [outcome] = await play({ uses: 'constrained', options })
  t.like(outcome, { end: 'committed', reason: null })
  const lineIndexOf = (what: string) => outcome?.story.findIndex(line => line.includes(what)) ?? -1
  t.true(lineIndexOf('runs revision 2 of web (1 of 9 nodes)') < lineIndexOf('promotes web'))
  t.true(lineIndexOf('promotes web') < lineIndexOf('runs revision 2 of web (9 of 9 nodes)'))
})

test('an eventual group commits without its offline nodes', async t => {
  const [outcome] = await play({ uses: 'eventual', offline: ['n1', 'n2', 'n3'] })
  t.is(outcome?.end, 'committed')
})

test('a rejected change rolls back on every node that ran it', async t => {
  const [eventual] = await play({ uses: 'eventual' }, { rejectShare: 1 })
  t.like(eventual, { end: 'rolled-back', reason: 'rejected', blastRadius: 1 })
  t.regex(eventual?.because ?? '', /^n\d: process-1: rejected in rehearsal/)
  const [strong] = await play({ uses: 'strong' }, { rejectShare: 1 })
  // The change was committed before the processes saw it. The rollback takes precedence over the commit.
  t.like(strong, { end: 'rolled-back', blastRadius: 1 })
})

test('rejecting nodes are counted even if the run commits by quorum', async t => {
  const overrides = { rejectShare: 0.2, slowP99Ms: 100 }
  const [outcome] = await play({ uses: 'eventual', options: { quorum: '60%' }, nodes: 40 }, overrides)
  t.like(outcome, { end: 'committed', blastRadius: 0, rejected: { group: 'web', of: 40 } })
  t.true((outcome?.rejected?.nodes ?? 0) > 0)
  const [all] = await play({ uses: 'eventual' }, { rejectShare: 1 })
  t.true((all?.rejected?.nodes ?? 0) > 1)
  const [none] = await play({ uses: 'eventual' }, { faults: 'heavy' })
  t.is(none?.rejected, null)
})

test('the same seed gives the same trace, and another seed a different one', async t => {
  const overrides = { faults: 'heavy', rejectShare: 0.1 } as const
  const once = await play({ uses: 'eventual' }, overrides, 3)
  t.deepEqual(await play({ uses: 'eventual' }, overrides, 3), once)
  t.is(new Set(once.map(({ story }) => story.join('\n'))).size, 3)
})

test('under any faults a change ends, with a reason if it does not commit', async t => {
  for (const uses of ['eventual', 'strong']) {
    const outcomes = await play({ uses, nodes: 12 }, { faults: 'swarm', rejectShare: 0.02 }, 15)
    for (const { seed, end, reason } of outcomes) {
      t.not(end, 'failed', `${uses}, seed ${seed}`)
      t.is(end === 'committed', reason === null, `${uses}, seed ${seed}`)
    }
    t.true(outcomes.some(({ end }) => end === 'committed'))
    t.true(outcomes.some(({ faults }) => faults > 0))
  }
})

test('a strong group waits for its nodes and commits if all faults end before the timeout', async t => {
  const outcomes = await play({ uses: 'strong', nodes: 20 }, { faults: 'swarm' }, 25)
  const others = outcomes.filter(({ end }) => end !== 'committed')
  t.deepEqual(others, [])
})

const injectedFault = (
  kind: InjectedFault['kind'],
  node: string,
  atMs: number,
  forMs: number,
): InjectedFault => ({
  kind,
  node,
  atMs,
  forMs,
})

test('an injected fault occurs in every run, and the rollout waits until it ends', async t => {
  const outcomes = await play(
    { uses: 'strong' },
    { strikes: [injectedFault('partition', 'n2', 0, 90_000)] },
    3,
  )
  for (const { end, faults, endMs } of outcomes) {
    t.deepEqual({ end, faults }, { end: 'committed', faults: 1 })
    t.true(endMs > 90_000 && endMs < 100_000)
  }
})

test('a missing process pauses a rollout that needs it, and the outcome names its node', async t => {
  const whole = topologyOf({ uses: 'eventual', options: { quorum: '100%' } })
  const nodes = whole.nodes.map(node =>
    node.name === 'n3'
      ? { ...node, groups: { web: 0 }, processes: { web: [{ process: 'app', fault: 'missing' as const }] } }
      : node,
  )
  const [outcome] = await play({ uses: 'eventual' }, { topology: { ...whole, nodes } })
  t.like(outcome, { end: 'paused', because: 'a process is missing on n3' })
})

test('a restarted central holds deadlines for the gossip detection bound', async t => {
  const whole = topologyOf({ uses: 'strong', options: { stageTimeout: '5s' }, offline: ['n7'] })
  const strikes = [{ kind: 'central-crash', atMs: 1_000, forMs: 1_000 } as const]
  for (const gossip of ['lan', 'wan'] as const) {
    const [outcome] = await play({ uses: 'strong' }, { topology: { ...whole, gossip }, strikes })
    const heldMs = (outcome?.endMs ?? 0) - 2_000 - gossipDetectionBoundMs(PRESETS[gossip], 10)
    t.true(heldMs >= 0 && heldMs < 5_000, `${gossip}: ${heldMs}`)
  }
})

test('nodes that the change does not affect count toward the detection bound', async t => {
  const affected = topologyOf({ uses: 'strong', options: { stageTimeout: '5s' }, nodes: 2, offline: ['n2'] })
  const strikes = [{ kind: 'central-crash', atMs: 1_000, forMs: 1_000 } as const]
  const [outcome] = await play({ uses: 'strong' }, { topology: { ...affected, clusterNodes: 999 }, strikes })
  t.true((outcome?.endMs ?? 0) > gossipDetectionBoundMs(PRESETS.lan, 1_000))
})

test('a killed agent becomes offline after the detection time of its gossip preset', async t => {
  const whole = topologyOf({ uses: 'strong', options: { stageTimeout: '3m' } })
  const offlineAfterS = async (gossip: PresetName): Promise<number> => {
    const strikes = [injectedFault('agent-restart', 'n2', 0, 600_000)]
    const [outcome] = await play({ uses: 'strong' }, { topology: { ...whole, gossip }, strikes })
    return Number.parseFloat(outcome?.story.find(line => line.includes('marks n2 as offline')) ?? '')
  }
  t.true((await offlineAfterS('fast')) < 6)
  t.true((await offlineAfterS('wan')) > 30)
})

test('a restarted process counts as applied only after its settle time', async t => {
  const strikes = [injectedFault('process-crash', 'n1', 0, 5_000)]
  const [outcome] = await play({ uses: 'eventual', nodes: 1 }, { strikes, slowP99Ms: 10 })
  t.is(Math.round((outcome?.commitMs ?? 0) / 1_000), (5_000 + SETTLE_MS) / 1_000)
})

test('a change that switches policy rolls out under the new policy', async t => {
  const strict = { name: 'strict', uses: 'strong', with: { stageTimeout: '1m' } }
  const group = { name: 'web', sets: ['/shared', '/web'], policy: 'strict' }
  const change = { policies: [strict], groups: [group], paths: ['/web'] }
  const [outcome] = await play({ uses: 'eventual', offline: ['n7'] }, { change })
  t.like(outcome, { end: 'rolled-back', reason: 'stage-timeout', because: 'n7 is offline' })
  t.is(Math.round((outcome?.endMs ?? 0) / 1_000), 60)
})

test('a custom statechart policy runs as written', async t => {
  const begin = [{ type: 'offer', params: { to: '100%' } }, 'activate'] as const
  const commit = { target: 'settled', actions: 'commit' } as const
  const always = [
    { guard: 'no-nodes', ...commit },
    { guard: 'offered-applied', ...commit },
  ] as const
  const states = { all: { entry: begin, always }, settled: { type: 'final', entry: 'finish' } } as const
  const policies = [{ name: 'careful', uses: 'machine', with: {}, machine: { initial: 'all', states } }]
  const topology = { ...topologyOf({ uses: 'machine' }), policies }
  const [outcome] = await play({ uses: 'eventual' }, { topology })
  t.is(outcome?.end, 'committed')
  t.true(outcome?.story.some(line => line.includes('roll out revision 2 of web with policy careful')))
})

test('every node of a large cluster is simulated', async t => {
  const nodes = process.env['KONOR_TEST'] === 'full' ? 10_000 : 200
  const [outcome] = await play({ uses: 'eventual', nodes })
  t.is(outcome?.end, 'committed')
  t.true(outcome?.story.some(line => line.includes(`runs revision 2 of web (${nodes} of ${nodes} nodes)`)))
})

test('a change that central rejects fails with the rejection message', async t => {
  const group = { name: 'web', sets: ['/web'], policy: 'nobody-declared-it' }
  const [outcome] = await play({ uses: 'eventual' }, { change: { policies: [], groups: [group], paths: [] } })
  t.is(outcome?.end, 'failed')
  t.regex(outcome?.reason ?? '', /nobody-declared-it/)
})

for (const [kind, end] of [
  ['crash-loop', 'rolled-back'],
  ['restart-loop', 'paused'],
] as const)
  test(`a ${kind} that is slower than the boot-loop guard ends ${end} after the first wave`, async t => {
    const options = { waves: [1, '100%'], bake: '2m' }
    const [outcome] = await play(
      { uses: 'gradual', options },
      { strikes: [{ kind, atMs: 40_000, forMs: 10_000 }] },
    )
    t.like(outcome, { end, blastRadius: 1 / 9 })
    t.regex(outcome?.because ?? '', /crashed 2 times|did not stay up/)
    t.notRegex(outcome?.story.join('\n') ?? '', /starts wave 2/)
  })

test('one crash during the bake delays the commit by the lost time without failing it', async t => {
  const what = { uses: 'gradual', options: { waves: ['100%'], bake: '2m' } }
  const strikes = [{ kind: 'process-crash', node: 'n1', atMs: 100_000, forMs: 10_000 }] as const
  const [outcome] = await play(what, { strikes })
  t.like(outcome, { end: 'committed' })
  t.is(Math.floor((outcome?.commitMs ?? 0) / 10_000), 23)
})

const BAKED = { uses: 'gradual', options: { waves: [1, '100%'], bake: '1m' }, nodes: 3 }

test('a process that stays unhealthy fails the first wave, even if its agent restarts', async t => {
  const unhealthy = { kind: 'unhealthy', atMs: 20_000, forMs: 600_000 } as const
  const restarts = ['n1', 'n2', 'n3'].map(node => injectedFault('agent-restart', node, 30_000, 1_000))
  for (const strikes of [[unhealthy], [unhealthy, ...restarts]]) {
    const [outcome] = await play(BAKED, { strikes })
    t.like(outcome, { end: 'rolled-back', blastRadius: 1 / 3 })
    t.regex(outcome?.because ?? '', /healthy.*injected in rehearsal/)
    t.notRegex(String(outcome?.story), /rejected revision [13]/)
  }
})

test('overlapping unhealthy periods on one node extend its bake by their union', async t => {
  const strikes = [10_000, 20_000].map(atMs => injectedFault('unhealthy', 'n2', atMs, 20_000))
  const [outcome] = await play(BAKED, { strikes })
  t.like(outcome, { end: 'committed', faults: 2 })
  t.is(Math.floor((outcome?.commitMs ?? 0) / 10_000), 15)
})

const ORDERED: RehearsalTopology = {
  policies: [],
  groups: [
    { name: 'staging', sets: ['/web'], policy: 'eventual' },
    { name: 'prod', sets: ['/web'], policy: 'eventual', after: { groups: ['staging'], soak: '1m' } },
  ],
  nodes: ['staging', 'prod'].map(name => ({ name, liveness: 'alive', groups: { [name]: 1 } })),
}

test("an unhealthy upstream process stalls the soak after the agent's report delay", async t => {
  const strikes = [injectedFault('unhealthy', 'staging', 10_000, 600_000)]
  const [outcome] = await play({ uses: 'eventual' }, { topology: ORDERED, strikes })
  t.like(outcome, { end: 'paused', reason: 'prod waits, because no upstream process runs the change' })
  t.is(Math.round((outcome?.endMs ?? 0) / 1_000), 10 + 1 + 60)
})

test('a soak stalls if most upstream nodes are unhealthy, although one runs the change', async t => {
  const more = ['s2', 's3'].map(name => ({ name, liveness: 'alive' as const, groups: { staging: 1 } }))
  const topology = { ...ORDERED, nodes: [...ORDERED.nodes, ...more] }
  const strikes = more.map(({ name }) => injectedFault('unhealthy', name, 10_000, 600_000))
  t.like(await play({ uses: 'eventual' }, { topology, strikes }), [
    { end: 'paused', reason: 'prod waits, because fewer than half of the upstream nodes run the change' },
  ])
})

test('the budget tolerates one stopped service, but neither two nor a rare process', async t => {
  const what = { uses: 'guarded', options: { waves: ['100%'], bake: '1m', failureBudget: 1 } } as const
  const { groups, nodes, policies } = topologyOf(what)
  const topology = {
    policies,
    groups: groups.map(group => ({ ...group, processes: ['process-1'] })),
    nodes: nodes.map(node => (node.name === 'n9' ? { ...node, groups: { web: 2 } } : node)),
  }
  const stop = (kind: InjectedFault['kind'], ...names: string[]) =>
    play(what, { topology, strikes: names.map(name => injectedFault(kind, name, 5_000, 3_600_000)) })
  t.like(await stop('restart-loop', 'n1'), [{ end: 'committed', because: 'the failure budget tolerated n1' }])
  t.like(await stop('restart-loop', 'n1', 'n2'), [
    { end: 'rolled-back', because: 'a process did not stay up for the bake on n1, n2' },
  ])
  t.like(await stop('process-crash', 'n9'), [
    { end: 'rolled-back', because: 'a process did not stay up for the bake on n9' },
  ])
})

test('a soak resumes only with the report that follows the acknowledgement of a restarted process', async t => {
  const strikes = [injectedFault('restart-loop', 'staging', 40_000, 7_000)]
  const [outcome] = await play({ uses: 'eventual' }, { topology: ORDERED, strikes, slowP99Ms: 10 })
  t.is(Math.round((outcome?.commitMs ?? 0) / 1_000), 60 + 7 + SETTLE_MS / 1_000)
})

test('crashes during a soak stop the change, and only the cause names the node', async t => {
  const strikes = [injectedFault('crash-loop', 'staging', 15_000, 2_000)]
  const [outcome] = await play({ uses: 'eventual' }, { topology: ORDERED, strikes })
  t.like(outcome, { end: 'failed', reason: 'the change was stopped before prod' })
  t.regex(outcome?.because ?? '', /^process-1 on staging crashed 2 times/)
})

test('the total of a custom loop includes the offer after it', async t => {
  const what = { uses: 'eventual', nodes: 3 }
  const policy = {
    name: 'careful',
    uses: 'custom',
    ...loopingPolicy({ to: { where: { zone: 'b' }, step: 1 } }),
  }
  const [outcome] = await play(what, { topology: { ...topologyOf(what), policies: [policy] } })
  t.regex(String(outcome?.story), /wave 1 of 3 .*wave 2 of 3 .*wave 3 of 3 /)
})

test("a custom policy's wave omits the total if it exceeds it", t => {
  t.is(traceLine('rollout.wave', { group: 'web', wave: 2, of: 1 }), 'starts wave 2 in web')
  t.is(traceLine('rollout.wave', { group: 'web', wave: 2, of: 2 }), 'starts wave 2 of 2 in web')
})

for (const uses of ['gradual', 'canary'])
  for (const [kind, atMs] of [
    ['node-lost', 0],
    ['partition', 5_000],
  ] as const)
    test(`a change that causes ${kind} reaches one node under ${uses}, and the report names it`, async t => {
      const options = { bake: '30s', progressTimeout: '2m' }
      const strikes = [{ kind, atMs, forMs: 3_600_000 }]
      const [outcome] = await play({ uses, options, offline: ['n9'] }, { strikes })
      t.like(outcome, { end: 'paused', blastRadius: 1 / 9, faults: 1 })
      t.regex(outcome?.because ?? '', /^n[1-8] was lost after the change was offered$/)
    })

test('a change that reboots its host after each load rolls back, and one reboot does not stop a change', async t => {
  const policy = { uses: 'gradual', options: { waves: [{ where: { zone: 'a' } }, '100%'], bake: '1m' } }
  const reboot = { kind: 'node-lost', atMs: 0, forMs: 30_000 } as const
  const [always] = await play(policy, { strikes: [reboot] })
  t.like(always, { end: 'rolled-back', blastRadius: 1 / 9 })
  const [once] = await play(policy, { strikes: [{ ...reboot, atMs: 3_000, node: 'n1' }] })
  t.like(once, { end: 'committed', faults: 1 })
})

test('a rollout that paused for a lost node commits when the node returns', async t => {
  const options = { waves: [{ where: { zone: 'a' } }, '100%'], bake: '10s', progressTimeout: '1m' }
  const [outcome] = await play(
    { uses: 'gradual', options },
    { strikes: [injectedFault('node-lost', 'n1', 3_000, 180_000)] },
  )
  t.like(outcome, { end: 'committed', blastRadius: 0 })
  t.regex(String(outcome?.story), /pauses web.*resumes web/)
})

const LARGE_FLEET = { uses: 'gradual', options: { bake: '30s' }, nodes: 1_000 }
/** Returns the `turn`th hundredth of the large fleet. */
const hundredth = (turn: number): string[] =>
  Array.from({ length: 10 }, (_, index) => `n${index * 100 + turn + 1}`)

test('a change commits on 1,000 nodes of which the same 1% are always unreachable', async t => {
  const [outcome] = await play({ ...LARGE_FLEET, offline: hundredth(0) })
  t.like(outcome, { end: 'committed' })
})

test('a change commits on 1,000 nodes of which another 1% are unreachable each minute', async t => {
  const strikes = Array.from({ length: 60 }, (_, turn) =>
    hundredth(turn).map(node => injectedFault('node-lost', node, turn * 60_000, 60_000)),
  ).flat()
  const [outcome] = await play(LARGE_FLEET, { strikes })
  t.like(outcome, { end: 'committed' })
})

test('a rehearsal blames the empty wave, and not the nodes that were never offered the change', async t => {
  const options = { waves: [{ where: { zone: 'none' } }, '100%'], progressTimeout: '1m' }
  const [outcome] = await play({ uses: 'gradual', options })
  t.like(outcome, { end: 'paused', because: 'no node is available for wave 1' })
})
