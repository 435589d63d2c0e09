import test from 'ava'
import type { GroupNodeView, GroupView, JobView, StepView } from '../../core/contract/views.ts'
import { awaitedNodes, hintOf } from './waiting-text.ts'
import { progressText } from './rollout-progress.ts'

const AT = '2026-01-01T12:00:00.000Z'

const node = (name: string, liveness: GroupNodeView['liveness'], phase?: string): GroupNodeView => ({
  node: name,
  liveness,
  staged: 1,
  active: 1,
  digest: null,
  activation: 1,
  stale: false,
  processes: [],
  programs: 'running',
  ...(phase === undefined ? {} : { progress: { revision: 2, phase } }),
  since: AT,
})

const group = (phase: string): GroupView => ({
  name: 'web',
  sets: [],
  policy: 'strong',
  labels: {},
  state: 'rolling',
  committed: null,
  held: [],
  rollout: {
    revision: 2,
    state: 'rolling',
    policy: 'strong',
    by: 'programs',
    phase,
    job: 'j',
    counts: {},
    startedAt: AT,
    deadlineAt: AT,
  },
  counts: { nodes: 3, live: 2, has: 1, applied: 1, programs: 1 },
})

test('names the awaited nodes, live nodes first', async t => {
  const namesOf = async (phase: string, ...nodes: readonly GroupNodeView[]) => {
    const client = {
      get: async <Answer>() => ({ since: AT }) as Answer,
      list: async <Item>() => [...nodes] as Item[],
    }
    return (await awaitedNodes(client, group(phase))).names
  }
  const web = { process: 'web', instance: '1', revision: 2, state: 'running', since: AT } as const
  const acknowledged: GroupNodeView = {
    ...node('n1', 'alive', 'applied'),
    processes: [{ ...web, unhealthy: true }],
  }
  t.is(await namesOf('applying', acknowledged, node('n2', 'alive', 'activated')), 'n2')
  const offline = node('n3', 'offline')
  t.is(await namesOf('staging', node('n1', 'alive', 'staged'), node('n2', 'alive', 'staging'), offline), 'n2')
  t.is(await namesOf('staging', node('n1', 'alive', 'staged'), offline), 'n3 (offline since 12:00:00 UTC)')
  t.is(
    await namesOf(
      'applying',
      ...['n1', 'n2', 'n3', 'n4', 'n5'].map(name => node(name, 'alive', 'activated')),
    ),
    'n1, n2, n3, 2 more',
  )
  t.is(await namesOf('applying', node('n1', 'alive', 'applied')), '')
})

test('a rollout whose window is closed shows the window, and waits for no node', async t => {
  const nodes = [node('n1', 'alive')]
  const client = { get: async <Answer>() => ({}) as Answer, list: async <Item>() => nodes as Item[] }
  const { rollout, ...rest } = group('closed')
  const closed = { ...rest, rollout: { ...rollout, waitsFor: 'the window is closed' } } as GroupView
  t.regex(
    progressText(closed, await awaitedNodes(client, closed)),
    /\d {2}the window is closed \(until 12:00:00 UTC\)$/,
  )
})

test('a paused job shows how to continue each of its paused groups', t => {
  const job = (...states: readonly StepView['state'][]): JobView => ({
    id: 'j',
    kind: 'apply',
    state: 'paused',
    plan: {
      digest: null,
      steps: states.map((state, index) => ({
        id: `${index}`,
        kind: 'rollout',
        target: `group/g${index}`,
        state,
        attempts: 1,
      })),
    },
    groups: [],
    createdAt: AT,
    by: 'key/admin',
    index: '1-1',
  })
  t.is(
    hintOf(job('running', 'paused')),
    'continue with: konor rollout resume g1; or roll back with: konor job undo j',
  )
  t.regex(hintOf({ ...job('paused'), kind: 'rollback' }), /konor rollout abort g0$/)
  t.is(hintOf(job('running', 'running')), '')
})

test('a process that the rollout already names is not described a second time', async t => {
  const shop = { process: 'shop', instance: '7', revision: null, state: 'gone', since: AT } as const
  const nodes = [{ ...node('n3', 'alive', 'applied'), processes: [shop] }]
  const client = { get: async <Answer>() => ({}) as Answer, list: async <Item>() => nodes as Item[] }
  const baking = group('rebaking')
  const waitCause = { code: 'blocked', processes: [{ node: 'n3', process: 'shop' }] }
  const rollout = { ...baking.rollout, waitCause }
  t.regex((await awaitedNodes(client, baking)).names, /^n3 \(shop [a-z ]+\)$/)
  t.deepEqual(await awaitedNodes(client, { ...baking, rollout } as GroupView), {
    names: 'n3',
    isRoutine: false,
  })
})
