import { existsSync, writeFileSync } from 'node:fs'
import { recordLivingFleet } from './scenarios/living-fleet.test.kit.ts'
import { recordLostNodes } from './scenarios/lost-nodes.test.kit.ts'
import test from 'ava'
import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { FOLD_VERSION } from '../../../actors/domain/fold-version.ts'
import { encodeState } from '../kernel/state-codec.ts'
import type { ManifestDocument } from '../manifest/manifest-document.ts'
import { ADMIN, declare, SYSTEM, TestCore } from './core.test.kit.ts'
import { recordApprovals, recordHistory, recordUsers, recordRequests } from './golden-requests.test.kit.ts'
import { prepareApply, prepareEntries } from './prepare/prepare-apply.ts'
import { runDeliveryScenario } from '../../platform/deployments/controllers/delivery-scenario.test.kit.ts'
import {
  recordBatches,
  recordEnvironments,
  recordKeptLayers,
  recordLinkFaults,
  recordStops,
} from './golden-environments.test.kit.ts'
import {
  runAdoptionScenario,
  runDriftCheckScenario,
  runReferenceScenario,
} from '../../platform/deployments/controllers/fake-platform.test.kit.ts'
import { runUpgradeScenario } from '../../platform/deployments/controllers/fake-upgrades.test.kit.ts'
import { recordStacks } from './stack-scenario.test.kit.ts'
import { type ClusterAction, PRELUDE, ScenarioRunner } from './scenario.test.kit.ts'
import { goldenPath, RELEASED_VERSIONS, replaysIdentically } from './golden-journal.test.kit.ts'

for (const version of new Set([...RELEASED_VERSIONS, FOLD_VERSION]))
  test(`the golden journal of fold version ${version} replays identically`, async t => {
    const path = goldenPath(version)
    if (process.env['KONOR_ACCEPT'] === '1' && version === FOLD_VERSION && !existsSync(path))
      writeFileSync(path, await generateJournal())
    replaysIdentically(t, version)
  })

/** Records partial rollouts under every policy that supports them. */
async function recordSince4(core: TestCore): Promise<void> {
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
      await core.apply(`${policy}\n---${declare(value, name, `/${name}`, `in-${name}`)}`)
      if (value === 'first') await core.join(`in-${name}`, 'n1', 'n2', 'n3', 'n4')
      await core.quiet()
      for (let minute = 0; minute < 15; minute += 2) {
        const { candidate, committed } = core.group(`in-${name}`)
        const revision = (candidate ?? committed)?.revision ?? 0
        const node = `n${(minute % 4) + 1}`
        if (value === 'third' && minute === 4) await core.rejected(`in-${name}`, revision, node)
        else await core.applied(`in-${name}`, revision, node, 'n1')
        core.clock.advanceBy(121_000)
        await core.quiet()
      }
    }
  }
}

/** Records freezes that stop deadlines, and groups that keep their status. */
async function recordSince5(core: TestCore): Promise<void> {
  const waves = { uses: 'gradual', with: { waves: [1, '100%'], bake: '2m', progressTimeout: '10m' } }
  const policy = { apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'calm' }, spec: waves }
  const publish = (value: string) =>
    core.apply(`${JSON.stringify(policy)}\n---${declare(value, 'calm', '/calm', 'calm')}`)
  await publish('first')
  await core.join('calm', 'n1', 'n2')
  await core.applied('calm', 1, 'n1', 'n2')
  await publish('second')
  await core.submit(ADMIN, 'freeze', {})
  core.clock.advanceBy(700_000)
  await core.applied('calm', 2, 'n1', 'n2')
  await core.submit(ADMIN, 'thaw', {})
  await core.quiet()
  core.clock.advanceBy(121_000)
  await core.quiet()
  await core.apply(declare('first', 'strong', '/torn', 'torn'))
  await core.join('torn', 'n1', 'n2')
  await core.applied('torn', 1, 'n1')
  await core.rejected('torn', 1, 'n2')
  await core.apply(declare('second', 'strong', '/torn', 'torn'))
  await core.rejected('torn', 2, 'n1')
  await core.quiet()
  await recordRollbacks(core)
  await recordConcurrentJobs(core)
  await core.apply(declare('one', 'eventual', '/closed', 'closed'))
}

/**
 * Records a canary that fails during a freeze, and a rejection of earlier content after the next change rolled back.
 */
async function recordRollbacks(core: TestCore): Promise<void> {
  const spec = { uses: 'canary', with: { cohort: 1, bake: '5m', checkEvery: '1m' } }
  const policy = { apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'watched' }, spec }
  const publish = (value: string) =>
    core.apply(`${JSON.stringify(policy)}\n---${declare(value, 'watched', '/watched', 'watched')}`)
  await publish('first')
  await core.join('watched', 'n1', 'n2')
  await core.applied('watched', 1, 'n1', 'n2')
  await publish('second')
  await core.quiet()
  await core.applied('watched', 2, 'n1', 'n2')
  await core.submit(ADMIN, 'freeze', {})
  core.verdict = 'failed'
  core.clock.advanceBy(61_000)
  await core.quiet()
  await core.submit(SYSTEM, 'claim', {})
  await core.submit(ADMIN, 'thaw', {})
  core.verdict = 'passed'
  await core.apply(declare('third', 'strong', '/torn', 'torn'))
  await core.staged('torn', 3, 'n1', 'n2')
  await core.applied('torn', 3, 'n1', 'n2')
  await core.rollback('torn')
  await core.apply(declare('fourth', 'strong', '/torn', 'torn'))
  await core.rejected('torn', 5, 'n1')
  await core.rejected('torn', 4, 'n1')
  await core.applied('torn', 4, 'n2')
  await core.quiet()
}

/** Records a finished group's next change while the previous job continues in another group. */
async function recordConcurrentJobs(core: TestCore): Promise<void> {
  const documents = (value: string) =>
    ['left', 'right'].map(name => declare(value, 'eventual', `/${name}`, name)).join('\n---\n')
  await core.apply(documents('first'))
  for (const name of ['left', 'right']) await core.join(name, `in-${name}`)
  await core.apply(documents('second'))
  await core.applied('left', 2, 'in-left')
  await core.apply(declare('third', 'eventual', '/left', 'left'))
  await core.applied('left', 3, 'in-left')
  await core.applied('right', 2, 'in-right')
}

/** Records the features that fold version 3 added. */
async function recordSince3(core: TestCore): Promise<void> {
  const team: ManifestDocument = {
    kind: 'Plain',
    of: 'team',
    name: 'payments',
    labels: {},
    spec: { members: ['ana'] },
    references: [],
    origin: { file: 'test.yaml', line: 1 },
  }
  const request = core.request('apply')
  await core.leader.submit(preparation => prepareApply(preparation, request, [team]))
  const keyFields = {
    name: 'ana',
    serial: '1',
    digest: digestOfBytes(Buffer.from('ana')),
    teams: ['payments'],
  }
  const key = { ...keyFields, readOnly: false, expiresAtMs: null, idempotency: null }
  await core.submit(ADMIN, 'create-key', key)
  await core.submit(ADMIN, 'undrain-node', { node: 'n3' })
  // An edit that queued behind a rolled-back edit is redeclared without it.
  await core.apply(declare('one', 'eventual', '/again', 'again'))
  await core.join('again', 'n1')
  await core.applied('again', 1, 'n1')
  for (const name of ['bad', 'good']) {
    const edit = core.request('entries')
    const change = { path: '/again', set: { [name]: 1 }, remove: [] }
    await core.leader.submit(preparation => prepareEntries(preparation, edit, change))
  }
  await core.rejected('again', 2, 'n1')
  await core.applied('again', 3, 'n1')
  await core.quiet()
}

/** The scenario is deterministic: the clock, randomness and order are fixed. */
async function generateJournal(): Promise<string> {
  const core = await TestCore.start()
  const runner = new ScenarioRunner(core)
  await runner.run(PRELUDE)
  const all = ['n1', 'n2', 'n3', 'n4', 'n5']
  const reports = (
    group: string,
    phase: 'staged' | 'applied' | 'rejected',
    of: 'candidate' | 'committed',
  ): ClusterAction[] =>
    all.map(node => ({
      do: 'report',
      node,
      group,
      phase,
      of,
      active: of === 'candidate' && phase !== 'staged' ? 'candidate' : 'committed',
    }))
  const steps: readonly (readonly ClusterAction[])[] = [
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
  await runner.run(steps)
  await runner.heal()
  await recordLinkFaults(core)
  await recordSince3(core)
  await recordSince4(core)
  await recordUsers(core)
  await recordSince5(core)
  await recordStacks(core)
  await recordRequests(core)
  await recordHistory(core)
  await recordApprovals(core)
  await runReferenceScenario(core)
  await runDriftCheckScenario(core)
  await runAdoptionScenario(core)
  await runUpgradeScenario(core)
  await runDeliveryScenario(core)
  await recordEnvironments(core)
  await recordStops(core)
  await recordBatches(core)
  await recordKeptLayers(core)
  await recordLostNodes(core)
  await recordLivingFleet(core)
  // By now, only the `leads` team may change that group.
  const labelled = { kind: 'Group', metadata: { name: 'closed', labels: { tier: 'one' } } }
  const spec = { sets: ['/closed'], policy: 'eventual' }
  const relabel = core.apply(JSON.stringify({ apiVersion: 'konorkestra/v1', ...labelled, spec }))
  await relabel.catch(() => undefined)
  await core.apply(declare('last', 'strong', '/last', 'last'))
  await core.quiet()
  await core.stop()
  const lines: string[] = []
  for await (const record of core.journal.read(1)) {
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
  lines.push(JSON.stringify({ stateHash: digestOfBytes(encodeState(core.kernel.state)) }))
  return `${lines.join('\n')}\n`
}
