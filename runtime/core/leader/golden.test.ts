import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { type Digest, digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import { FOLD_VERSION } from '../../../actors/vocabulary/fold-version.ts'
import { ownChartNamed } from '../../../policies/kit/policy-chart.ts'
import { createChartRegistry } from '../kernel/machine.ts'
import { Kernel } from '../kernel/kernel.ts'
import { decodeOutputs } from '../kernel/record-codec.ts'
import { encodeState } from '../kernel/state-codec.ts'
import type { ManifestDocument } from '../manifest/manifest-document.ts'
import { ADMIN, declare, SYSTEM, TestEngine } from './engine.test.kit.ts'
import { tellApprovals, tellHistory, tellPeople, tellRequests } from './golden-requests.test.kit.ts'
import { prepareApply, prepareEntries } from './prepare-apply.ts'
import { tellDeliveries } from '../../platform/deployments/controllers/played-deliveries.test.kit.ts'
import {
  tellAdoption,
  tellLooks,
  tellReferences,
} from '../../platform/deployments/controllers/played-platform.test.kit.ts'
import { tellUpgrades } from '../../platform/deployments/controllers/played-upgrades.test.kit.ts'
import { tellStacks } from './stack-story.test.kit.ts'
import { type Deed, PRELUDE, Storyteller } from './story.test.kit.ts'
import { REGISTRY } from '../../modules.ts'

/**
 * A journal as each fold version wrote it: one record a line, payload and outputs in base64, and at the end the hash of
 * the state that they fold to. `KONOR_ACCEPT=1` writes that of a new version, once: it is frozen from then on.
 */
const FOLDER = join('runtime', 'core', 'kernel', 'golden')
/** The oldest that any journal was written as. */
const FIRST_VERSION = 2

interface Line {
  readonly seq: number
  readonly timeline: number
  readonly epoch: number
  readonly timeMs: number
  readonly wallMs: number
  readonly payload: string
  readonly outputs: string
}

for (let version = FIRST_VERSION; version <= FOLD_VERSION; version++) {
  test(`the journal of fold version ${version} folds to what it did`, async t => {
    const path = join(FOLDER, `fold-${version}.jsonl`)
    if (process.env['KONOR_ACCEPT'] === '1' && !existsSync(path)) writeFileSync(path, await written())
    t.true(existsSync(path))
    const lines = readFileSync(path, 'utf8').trimEnd().split('\n')
    const { stateHash } = JSON.parse(lines.pop() ?? '{}') as { stateHash: Digest }
    const kernel = new Kernel(
      createChartRegistry(REGISTRY.statecharts, { chartNamed: ownChartNamed }),
      REGISTRY.handlers,
    )
    // The kernel's own way through the commonest steps must be XState's.
    const unhurried = new Kernel(
      createChartRegistry(REGISTRY.statecharts, { shortcuts: false, chartNamed: ownChartNamed }),
      REGISTRY.handlers,
    )
    const types = new Set<string>()
    for (const line of lines) {
      const record = JSON.parse(line) as Line
      const outputs = Buffer.from(record.outputs, 'base64')
      const foldable = { ...record, payload: Buffer.from(record.payload, 'base64'), outputs }
      kernel.replay(foldable)
      unhurried.replay(foldable)
      for (const { type } of decodeOutputs(outputs)) types.add(type)
    }
    t.is(digestOfBytes(encodeState(kernel.state)), stateHash)
    t.is(digestOfBytes(encodeState(unhurried.state)), stateHash)
    const since3 = version < 3 ? [] : TOLD_SINCE_3
    const since8 = version < 8 ? [] : TOLD_SINCE_8
    const since4 = version < 4 ? [] : TOLD_SINCE_4
    for (const type of [...TOLD, ...since3, ...since4, ...(version < 5 ? [] : TOLD_SINCE_5), ...since8])
      t.true(types.has(type), `the story never came to ${type}`)
  })
}

/** What the story must have come to, or it would guard too little. */
const TOLD = [
  'cluster.frozen',
  'configset.deleted',
  'group.committed',
  'group.deleted',
  'job.ended',
  'node.removed',
  'rollout.paused',
  'rollout.undone',
  'subscription.rejected',
  'token.revoked',
]

const TOLD_SINCE_3 = [
  'key.created',
  'node.undrained',
  'team.declared',
  'subscription.absent',
  'subscription.returned',
]

const TOLD_SINCE_4 = [
  'policy.notified',
  'request.stale',
  'request.published',
  'namespace.declared',
  'person.met',
]

const TOLD_SINCE_8 = ['ready', 'paused', 'unknown', 'stopped', 'drifted', 'failed', 'deleted'].map(
  what => `deployment.${what}`,
)

const TOLD_SINCE_5 = ['cluster.key-rotated']

/** Rollouts that do not go to all at once, by every policy that can do so. */
async function tellSince4(engine: TestEngine): Promise<void> {
  const ends = { settled: { type: 'final', entry: 'finish' }, undone: { type: 'final' } }
  const machine = {
    initial: 'trying',
    states: {
      trying: {
        entry: [
          { type: 'offer', params: { to: { where: { zone: 'a' } } } },
          { type: 'notify', params: { message: 'begins' } },
          'activate',
        ],
        always: { guard: 'offered-applied', target: 'settled', actions: 'commit' },
        on: { ABORT: { target: 'undone', actions: { type: 'rollback', params: { reason: 'aborted' } } } },
        after: { '10m': { target: 'settled', actions: 'commit' } },
      },
      ...ends,
    },
  }
  const waves = { uses: 'gradual', with: { waves: [1, '50%', '100%'], bake: '1m' } }
  const policies = {
    waves,
    birds: { uses: 'canary', with: { cohort: 1, bake: '5m', then: 'waves' } },
    hours: { uses: 'constrained', with: { every: '10m', then: waves } },
    own: { machine },
  }
  for (const [name, spec] of Object.entries(policies)) {
    const policy = JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name }, spec })
    for (const value of ['first', 'second', 'third']) {
      await engine.apply(`${policy}\n---${declare(value, name, `/${name}`, `in-${name}`)}`)
      if (value === 'first') await engine.join(`in-${name}`, 'n1', 'n2', 'n3', 'n4')
      await engine.quiet()
      for (let minute = 0; minute < 15; minute += 2) {
        const { candidate, committed } = engine.group(`in-${name}`)
        const revision = (candidate ?? committed)?.revision ?? 0
        const node = `n${(minute % 4) + 1}`
        if (value === 'third' && minute === 4) await engine.rejected(`in-${name}`, revision, node)
        else await engine.applied(`in-${name}`, revision, node, 'n1')
        engine.clock.advanceBy(121_000)
        await engine.quiet()
      }
    }
  }
}

/** Time that stands still, and groups that stay what they are. */
async function tellSince5(engine: TestEngine): Promise<void> {
  const waves = { uses: 'gradual', with: { waves: [1, '100%'], bake: '2m', progressTimeout: '10m' } }
  const policy = { apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'calm' }, spec: waves }
  const publish = (value: string) =>
    engine.apply(`${JSON.stringify(policy)}\n---${declare(value, 'calm', '/calm', 'calm')}`)
  await publish('first')
  await engine.join('calm', 'n1', 'n2')
  await engine.applied('calm', 1, 'n1', 'n2')
  await publish('second')
  await engine.submit(ADMIN, 'freeze', {})
  engine.clock.advanceBy(700_000)
  await engine.applied('calm', 2, 'n1', 'n2')
  await engine.submit(ADMIN, 'thaw', {})
  await engine.quiet()
  engine.clock.advanceBy(121_000)
  await engine.quiet()
  await engine.apply(declare('first', 'strong', '/torn', 'torn'))
  await engine.join('torn', 'n1', 'n2')
  await engine.applied('torn', 1, 'n1')
  await engine.rejected('torn', 1, 'n2')
  await engine.apply(declare('second', 'strong', '/torn', 'torn'))
  await engine.rejected('torn', 2, 'n1')
  await engine.quiet()
  await tellGoingBack(engine)
  await tellSideBySide(engine)
  await engine.apply(declare('one', 'eventual', '/closed', 'closed'))
}

/** A canary that fails in a freeze, and older content that a node rejects after the next change was taken back. */
async function tellGoingBack(engine: TestEngine): Promise<void> {
  const spec = { uses: 'canary', with: { cohort: 1, bake: '5m', checkEvery: '1m' } }
  const policy = { apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'watched' }, spec }
  const publish = (value: string) =>
    engine.apply(`${JSON.stringify(policy)}\n---${declare(value, 'watched', '/watched', 'watched')}`)
  await publish('first')
  await engine.join('watched', 'n1', 'n2')
  await engine.applied('watched', 1, 'n1', 'n2')
  await publish('second')
  await engine.quiet()
  await engine.applied('watched', 2, 'n1', 'n2')
  await engine.submit(ADMIN, 'freeze', {})
  engine.verdict = 'failed'
  engine.clock.advanceBy(61_000)
  await engine.quiet()
  await engine.submit(SYSTEM, 'claim', {})
  await engine.submit(ADMIN, 'thaw', {})
  engine.verdict = 'passed'
  await engine.apply(declare('third', 'strong', '/torn', 'torn'))
  await engine.staged('torn', 3, 'n1', 'n2')
  await engine.applied('torn', 3, 'n1', 'n2')
  await engine.rollback('torn')
  await engine.apply(declare('fourth', 'strong', '/torn', 'torn'))
  await engine.rejected('torn', 5, 'n1')
  await engine.rejected('torn', 4, 'n1')
  await engine.applied('torn', 4, 'n2')
  await engine.quiet()
}

/** A group that is done gets its next change while the job before goes on in another group. */
async function tellSideBySide(engine: TestEngine): Promise<void> {
  const documents = (value: string) =>
    ['left', 'right'].map(name => declare(value, 'eventual', `/${name}`, name)).join('\n---\n')
  await engine.apply(documents('first'))
  for (const name of ['left', 'right']) await engine.join(name, `in-${name}`)
  await engine.apply(documents('second'))
  await engine.applied('left', 2, 'in-left')
  await engine.apply(declare('third', 'eventual', '/left', 'left'))
  await engine.applied('left', 3, 'in-left')
  await engine.applied('right', 2, 'in-right')
}

/** What there was no word for before. */
async function tellSince3(engine: TestEngine): Promise<void> {
  const team: ManifestDocument = {
    kind: 'Plain',
    of: 'team',
    name: 'payments',
    labels: {},
    spec: { members: ['ana'] },
    references: [],
    origin: { file: 'test.yaml', line: 1 },
  }
  const request = engine.request('apply')
  await engine.leader.submit(preparation => prepareApply(preparation, request, [team]))
  const born = { name: 'ana', serial: '1', digest: digestOfBytes(Buffer.from('ana')), teams: ['payments'] }
  const key = { ...born, readOnly: false, expiresAtMs: null, idempotency: null }
  await engine.submit(ADMIN, 'create-key', key)
  await engine.submit(ADMIN, 'undrain-node', { node: 'n3' })
  // An edit that waited for one that is taken back is declared again without it.
  await engine.apply(declare('one', 'eventual', '/again', 'again'))
  await engine.join('again', 'n1')
  await engine.applied('again', 1, 'n1')
  for (const name of ['bad', 'good']) {
    const edit = engine.request('entries')
    const change = { path: '/again', set: { [name]: 1 }, remove: [] }
    await engine.leader.submit(preparation => prepareEntries(preparation, edit, change))
  }
  await engine.rejected('again', 2, 'n1')
  await engine.applied('again', 3, 'n1')
  await engine.quiet()
}

/** The same story every time: clock, randomness and order are given. */
async function written(): Promise<string> {
  const engine = await TestEngine.start()
  const teller = new Storyteller(engine)
  await teller.tell(PRELUDE)
  const all = ['n1', 'n2', 'n3', 'n4', 'n5']
  const reports = (
    group: string,
    phase: 'staged' | 'applied' | 'rejected',
    of: 'candidate' | 'committed',
  ): Deed[] =>
    all.map(node => ({
      do: 'report',
      node,
      group,
      phase,
      of,
      active: of === 'candidate' && phase !== 'staged' ? 'candidate' : 'committed',
    }))
  const steps: readonly (readonly Deed[])[] = [
    reports('web', 'applied', 'committed'),
    [
      { do: 'edit', path: '/a', value: 1 },
      { do: 'edit', path: '/shared/c', value: 1, ifMatch: 1 },
    ],
    reports('web', 'staged', 'candidate'),
    reports('web', 'applied', 'committed'),
    [
      { do: 'liveness', nodes: ['n1', 'n2'], to: 'offline' },
      { do: 'liveness', nodes: ['n3'], to: 'suspect' },
    ],
    [{ do: 'absent', group: 'web', nodes: ['n1', 'n2'] }],
    reports('api', 'applied', 'candidate'),
    [
      { do: 'control', group: 'db', action: 'pause' },
      { do: 'advance', ms: 601_000 },
    ],
    [{ do: 'control', group: 'db', action: 'resume' }],
    reports('db', 'rejected', 'candidate'),
    reports('db', 'applied', 'committed'),
    [{ do: 'liveness', nodes: all, to: 'alive' }],
    [
      { do: 'freeze' },
      {
        do: 'apply',
        group: 'api',
        sets: ['/a', '/b'],
        policy: 'patient',
        value: 2,
        onFailure: 'rollback-all',
        key: 1,
      },
    ],
    [{ do: 'rollback', group: 'web', back: null }, { do: 'thaw' }],
    reports('web', 'applied', 'committed'),
    [
      { do: 'advance', ms: 31_000 },
      { do: 'retry', group: 'web' },
    ],
    reports('api', 'applied', 'candidate'),
    [{ do: 'report', node: 'n4', group: 'api', phase: 'applied', of: 'ahead', active: 'candidate' }],
    reports('api', 'applied', 'committed'),
    [
      { do: 'join', group: 'web', nodes: ['n4'] },
      { do: 'revoke', group: 'web' },
      { do: 'drain', node: 'n3' },
    ],
    [
      { do: 'remove', node: 'n5' },
      { do: 'delete-set', path: '/shared/c' },
    ],
    [
      { do: 'delete-group', group: 'db' },
      { do: 'cancel', job: 9, mode: 'abort-and-observe' },
    ],
  ]
  await teller.tell(steps)
  await teller.heal()
  await tellSince3(engine)
  await tellSince4(engine)
  await tellPeople(engine)
  await tellSince5(engine)
  await tellStacks(engine)
  await tellRequests(engine)
  await tellHistory(engine)
  await tellApprovals(engine)
  await tellReferences(engine)
  await tellLooks(engine)
  await tellAdoption(engine)
  await tellUpgrades(engine)
  await tellDeliveries(engine)
  // Since then only the leads change anything of that group.
  const labelled = { kind: 'Group', metadata: { name: 'closed', labels: { tier: 'one' } } }
  const spec = { sets: ['/closed'], policy: 'eventual' }
  const relabel = engine.apply(JSON.stringify({ apiVersion: 'konorkestra/v1', ...labelled, spec }))
  await relabel.catch(() => undefined)
  await engine.apply(declare('last', 'strong', '/last', 'last'))
  await engine.quiet()
  await engine.stop()
  const lines: string[] = []
  for await (const record of engine.journal.read(1)) {
    const { seq, timeline, epoch, timeMs, wallMs, payload, outputs } = record
    const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString('base64')
    lines.push(
      JSON.stringify({
        seq,
        timeline,
        epoch,
        timeMs,
        wallMs,
        payload: base64(payload),
        outputs: base64(outputs),
      }),
    )
  }
  lines.push(JSON.stringify({ stateHash: digestOfBytes(encodeState(engine.kernel.state)) }))
  return `${lines.join('\n')}\n`
}
