import test from 'ava'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { CLAIMS_KEPT_MAX, containsMark } from '../../../../actors/domain/history.ts'
import { ADMIN, declare, NODE, ROOT, SYSTEM, TestCore } from '../../../core/leader/core.test.kit.ts'
import { takeoverFreezeText, withholdsRestored } from '../../../core/leader/adopted-groups.ts'
import { createCommittedSigner } from '../../../network/links/committed-proof.ts'
import type { AgentHello } from '../../../network/links/protocol.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { keyPairOf } from '../link-host/link-host.test.kit.ts'
import type { SurveyResult } from '../link-host/revision-survey.ts'
import { Adoption } from './adoption.ts'
import { freezeOf } from '../../../core/leader/state-queries.ts'
import { AutomaticThaw, TAKEOVER_ALERT_MS, THAW_CHECK_MS } from './automatic-thaw.ts'
import { fleetDiff, thawReverts } from './fleet-survey.ts'
import { claimsOf, historyField, containsAgentHistory } from '../../../core/leader/own-history.ts'
import { OTHER_CENTRAL_ALERT_MS, SplitBrainDetector } from './split-brain.ts'

/** Starts a central after a takeover, with `web` at revision 1 on three nodes. */
async function takenOver() {
  const core = await TestCore.start()
  await core.apply(declare('restored', 'strong'))
  await core.join('web', 'n1', 'n2', 'n3')
  await core.submit(SYSTEM, 'claim', { role: 'take-over' })
  const { leader, clock } = core
  const signer = { clusterId: 'c1', publicKey: keyPairOf('central').publicKey }
  const adoption = new Adoption({
    ...signer,
    leader,
    clock,
    random: new SeededRandom('adoption'),
    logger: silentLogger,
  })
  const connect = async (node: string, revision: number, signedBy = 'central', bytes?: Uint8Array) => {
    const surveyed = running(revision, signedBy, bytes)
    await adoption.adopt(node, surveyed)
    await core.quiet()
    return surveyed.runs[0]?.proof?.digest
  }
  return { core, comes: connect }
}

function running(
  revision: number,
  signedBy: string,
  bytes = encodeCanonical({ lost: revision }),
): SurveyResult {
  const signed = { timeline: 1, epoch: 1, revision, digest: digestOfBytes(bytes), sizeBytes: bytes.length }
  const signature = createCommittedSigner(keyPairOf(signedBy).secretKey)({
    cluster: 'c1',
    group: 'web',
    ...signed,
  })
  const run = { group: 'web', active: signed.digest, highest: revision, proof: { ...signed, signature } }
  return { runs: [run], fetch: async () => bytes }
}

test('the newest signed revision is adopted, whichever node connects first', async t => {
  const { core, comes: connect } = await takenOver()
  const restored = core.group('web').committed?.digest
  await connect('n1', 30, 'the node itself')
  t.like(core.group('web'), { committed: { digest: restored }, candidate: null })
  await connect('n1', 5)
  const newest = await connect('n2', 9)
  await connect('n3', 7)
  await core.applied('web', core.group('web').committed?.revision ?? 0, 'n1', 'n2', 'n3')
  await core.quiet()
  t.like(core.group('web'), {
    committed: { digest: newest, kind: 'adopted' },
    candidate: { digest: restored },
  })
  t.true((core.group('web').committed?.revision ?? 0) > 9)
  t.like(
    (await fleetDiff(core.leader)).groups[0]?.changes?.find(({ key }) => key === 'lost'),
    { before: 9 },
  )
  await core.stop()
})

const manifest = (path: string, entries: object): string =>
  `${JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'ConfigSet', metadata: { path }, spec: { entries } })}\n`

/** The backup has three switches on, in two layers. The nodes run `checkout` and `mail` switched off. */
async function withLostSwitches(frozen: boolean) {
  const { core, comes: connect } = await takenOver()
  const commit = async (): Promise<void> => {
    await core.quiet()
    const { revision = 0 } = core.group('web').candidate ?? {}
    await core.staged('web', revision, 'n1', 'n2', 'n3')
    await core.applied('web', revision, 'n1', 'n2', 'n3')
    await core.quiet()
  }
  const group =
    'apiVersion: konorkestra/v1\nkind: Group\nmetadata: { name: web }\nspec: { sets: [/x, /y], policy: strong }'
  await core.apply([manifest('/x', { checkout: true }), manifest('/y', { mail: true }), group].join('---\n'))
  await commit()
  const last = await core.set({ search: true }, '/x')
  await commit()
  await core.submit(SYSTEM, 'claim', { role: 'take-over', ...(frozen && { frozen }) })
  await connect('n1', 9, 'central', encodeCanonical({ checkout: false, mail: false, search: true }))
  await core.applied('web', core.group('web').committed?.revision ?? 0, 'n1', 'n2', 'n3')
  const reverted = async () => {
    await core.quiet()
    return (await fleetDiff(core.leader)).groups.flatMap(({ changes = [] }) => changes.map(({ key }) => key))
  }
  return { core, commit, last, reverted }
}

test('manifests that are applied one by one after a frozen takeover roll out together', async t => {
  const { core, commit, reverted } = await withLostSwitches(true)
  const { digest } = core.group('web').committed ?? {}
  t.deepEqual(await reverted(), ['checkout', 'mail'])
  await core.apply(manifest('/x', { checkout: true, search: true }))
  t.deepEqual(await reverted(), ['checkout', 'mail'])
  await core.apply(manifest('/y', { mail: false }))
  t.deepEqual(await reverted(), ['checkout'])
  await core.apply(manifest('/x', { checkout: false, search: true }))
  t.deepEqual(await reverted(), [])
  t.like(core.group('web'), { committed: { kind: 'adopted' }, candidate: null })
  await core.submit(ADMIN, 'thaw', {})
  await commit()
  t.like(core.group('web'), { committed: { digest, kind: 'apply' }, candidate: null })
  await core.stop()
})

test('the diff before a thaw names a group whose bundle is unreadable', async t => {
  const { core } = await withLostSwitches(true)
  const failures = [
    async () => undefined,
    () => Promise.reject(new KonorError('KONOR_JOURNAL_CORRUPT', 'bad blob')),
  ]
  for (const getBlob of failures)
    t.like(await fleetDiff({ view: core.leader.view, getBlob }), {
      changed: true,
      groups: [{ group: 'web', changes: undefined }],
    })
  await core.stop()
})

test('a thaw omits an unreadable bundle that it does not change', async t => {
  const { core } = await withLostSwitches(true)
  const reverts = () => thawReverts({ view: core.leader.view, getBlob: async () => undefined })
  t.like(await reverts(), [{ group: 'web' }])
  await core.apply(
    `${manifest('/x', { checkout: false, search: true })}---\n${manifest('/y', { mail: false })}`,
  )
  await core.quiet()
  t.deepEqual(await reverts(), [])
  await core.stop()
})

/** A default takeover. `before` prepares the data of the backup. */
async function withAutomaticThaw(before: (core: TestCore) => Promise<unknown> = async () => {}) {
  const { core, comes: connect } = await takenOver()
  const { leader, clock } = core
  await before(core)
  clock.advanceBy(1_000)
  await core.submit(SYSTEM, 'claim', { role: 'take-over', frozen: true, isAutomatic: true })
  const thaw = new AutomaticThaw({ leader, clock, logger: silentLogger })
  const report = (...nodes: string[]) =>
    core.applied('web', core.group('web').committed?.revision ?? 0, ...nodes)
  const isFrozen = async (): Promise<boolean> => {
    for (const _ of [1, 2, 3]) {
      await core.quiet()
      clock.advanceBy(THAW_CHECK_MS)
      await thawReverts(leader)
    }
    await core.quiet()
    return freezeOf(leader.view) !== null
  }
  const stop = () => {
    thaw.stop()
    return core.stop()
  }
  return { core, connect, thaw, report, isFrozen, stop }
}

test('a takeover thaws when the last node has reported or is removed, and names it until then', async t => {
  const { core, thaw, report, isFrozen, stop } = await withAutomaticThaw()
  await report('n1')
  await core.liveness('offline', 'n2')
  t.true(await isFrozen())
  t.deepEqual(thaw.evaluate(), [])
  core.clock.advanceBy(TAKEOVER_ALERT_MS)
  t.regex(thaw.evaluate()[0]?.summary ?? '', /values: n2, n3\. .*konor thaw/)
  await report('n3')
  t.true(await isFrozen())
  await core.submit(ADMIN, 'remove-node', { node: 'n2' })
  t.false(await isFrozen())
  t.deepEqual(thaw.evaluate(), [])
  await stop()
})

test('a takeover stays frozen until the manifests have the newer values of the nodes', async t => {
  const { core, connect, report, isFrozen, stop } = await withAutomaticThaw()
  await connect('n1', 9)
  await report('n1', 'n2', 'n3')
  t.true(await isFrozen())
  t.regex(takeoverFreezeText(core.leader.view) ?? '', /newer values .*: web\. Run konor diff/)
  await core.apply(manifest('/a', { lost: 9 }))
  t.false(await isFrozen())
  await stop()
})

for (const when of ['before the backup', 'after the takeover'])
  test(`a freeze that a user set ${when} does not end automatically`, async t => {
    const freeze = (core: TestCore) => core.submit(ADMIN, 'freeze', {})
    const { core, report, isFrozen, stop } = await withAutomaticThaw(
      when === 'before the backup' ? freeze : undefined,
    )
    if (when === 'after the takeover') await freeze(core)
    await report('n1', 'n2', 'n3')
    t.true(await isFrozen())
    await stop()
  })

for (const hasDecided of [false, true])
  test(`a late node with newer values freezes again, unless a user has thawed (${hasDecided})`, async t => {
    const { core, connect, report, isFrozen, stop } = await withAutomaticThaw(async backup => {
      await backup.liveness('offline', 'n3')
    })
    if (hasDecided) await core.submit(ADMIN, 'thaw', {})
    await report('n1', 'n2')
    t.false(await isFrozen(), 'a node that was offline in the backup delays nothing')
    await connect('n3', 9)
    await report('n1', 'n2', 'n3')
    t.is(await isFrozen(), !hasDecided)
    t.is(core.group('web').candidate === null, !hasDecided)
    await stop()
  })

test("a node's first report after a takeover needs a record, even if nothing has changed", async t => {
  const report = (core: TestCore): Promise<void> => {
    const revision = core.group('web').committed?.revision ?? 0
    return core.reportFact('n1', 'web', { revision, phase: 'applied' }, revision)
  }
  const { core, stop } = await withAutomaticThaw(report)
  const submitFact = core.leader.submitFact.bind(core.leader)
  const needsRecord: boolean[] = []
  core.leader.submitFact = input => {
    needsRecord.push(core.leader.answerIfRepeated?.(input) === undefined)
    return submitFact(input)
  }
  await report(core)
  await report(core)
  t.deepEqual(needsRecord, [true, false])
  await stop()
})

test('a thaw that was decided before another record does nothing', async t => {
  const { core, connect, stop } = await withAutomaticThaw()
  const comparedSeq = core.leader.position.seq
  await connect('n1', 9)
  await core.submit(SYSTEM, 'end-takeover-freeze', { comparedSeq })
  t.not(freezeOf(core.leader.view), null)
  await stop()
})

/** After a frozen takeover, the nodes run `limit: 0` in a revision that central has not adopted, as with overrides. */
async function withUnadoptedValues() {
  const { core } = await takenOver()
  await core.submit(SYSTEM, 'claim', { role: 'take-over', frozen: true })
  const digest = digestOfBytes(encodeCanonical({ limit: 0 }))
  const signed = { timeline: 1, revision: 9, digest, sizeBytes: 1 }
  await core.submit(SYSTEM, 'adopt', { group: 'web', node: 'n1', signed, highest: 9 })
  const groups = [{ group: 'web', active: 9, digest, activation: 9, progress: null, fallback: null }]
  for (const node of ['n1', 'n2', 'n3']) await core.submit(NODE, 'report', { node, seq: 99, groups })
  return core
}

for (const liveness of ['offline', 'online'])
  test(`one ${liveness} node with lost values blocks no kill switch after the thaw`, async t => {
    const core = await withUnadoptedValues()
    const kill = (key: string) => core.set({ [key]: false }, '/a', { urgent: true })
    await core.liveness(liveness, 'n3')
    await t.throwsAsync(kill('mail'), { message: /may revert its other keys/ })
    await core.submit(ADMIN, 'thaw', {})
    await core.applied('web', 1, 'n1', 'n2')
    core.clock.advanceBy(1_000)
    await core.submit(ADMIN, 'freeze', {})
    t.false(withholdsRestored(core.leader.view, core.group('web')))
    await core.submit(ADMIN, 'thaw', {})
    await core.set({ ordinary: 1 })
    await t.notThrowsAsync(kill('mail'))
    await core.stop()
  })

test('a thaw names unadopted values with their job, unless that job keeps them', async t => {
  const core = await withUnadoptedValues()
  const jobs = async () => {
    await core.quiet()
    return (await thawReverts(core.leader)).map(({ job }) => job)
  }
  t.deepEqual(await jobs(), [undefined])
  await core.apply(manifest('/a', { limit: 0 }))
  t.deepEqual(await jobs(), [])
  const job = await core.apply(manifest('/a', { limit: 1 }))
  t.deepEqual(await jobs(), [job])
  await core.stop()
})

for (const frozen of [true, false])
  test(`only manifests can mitigate on an adopted revision (frozen: ${frozen})`, async t => {
    const { core, commit, last } = await withLostSwitches(frozen)
    const refused = { message: /would revert its other keys/ }
    await t.throwsAsync(core.set({ search: false }, '/x'), refused)
    await t.throwsAsync(core.set({ search: false }, '/x', { urgent: true }), refused)
    await t.throwsAsync(core.undo(last), refused)
    const files = (search: boolean): string =>
      `${manifest('/x', { checkout: false, search })}---\n${manifest('/y', { mail: false })}`
    await core.apply(files(true))
    await core.apply(files(false), { urgent: true }, { ...(frozen ? ROOT : ADMIN), message: 'outage' })
    await commit()
    const digest = digestOfBytes(encodeCanonical({ checkout: false, mail: false, search: false }))
    t.like(core.group('web'), { committed: { digest } })
    await core.submit(ADMIN, 'thaw', {})
    await core.quiet()
    t.like(core.group('web'), { committed: { digest }, candidate: null })
    await core.stop()
  })

test("a revert is an undo although its files also have an adopted group's unchanged ConfigSet", async t => {
  const { core } = await withLostSwitches(false)
  const group =
    'apiVersion: konorkestra/v1\nkind: Group\nmetadata: { name: api }\nspec: { sets: [/z], policy: strong }'
  await core.apply(`${manifest('/z', { limit: 1 })}---\n${group}`)
  await core.join('api', 'n4')
  await core.apply(manifest('/z', { limit: 2 }))
  const revert = await core.apply(`${manifest('/z', { limit: 1 })}---\n${manifest('/y', { mail: true })}`)
  await core.quiet()
  t.like(core.job(revert), { immediate: 'undo', groups: ['api'] })
  t.like(core.group('web'), { committed: { kind: 'adopted' } })
  await core.stop()
})

test('a node that connects after the group has decided follows that decision', async t => {
  const { core, comes: connect } = await takenOver()
  await connect('n1', 5)
  const { revision = 0, digest } = core.group('web').candidate ?? {}
  await core.staged('web', revision, 'n1', 'n2', 'n3')
  await core.applied('web', revision, 'n1', 'n2', 'n3')
  await connect('n2', 9)
  t.like(core.group('web'), { committed: { revision, digest }, candidate: null })
  t.false((await fleetDiff(core.leader)).changed)
  await core.stop()
})

test('a revision that the lost history rolled back is not adopted from a late node', async t => {
  const { core, comes: connect } = await takenOver()
  const { committed } = core.group('web')
  await connect(
    'n1',
    3,
    'central',
    await core.leader.getBlob(committed?.digest ?? digestOfBytes(Buffer.of())),
  )
  await connect('n2', 2)
  t.like(core.group('web'), { committed: { digest: committed?.digest }, candidate: null })
  await core.stop()
})

test('a restored rollout that finishes after the takeover does not prevent adopting newer revisions', async t => {
  const { core, comes: connect } = await takenOver()
  await core.apply(declare('under way', 'strong'))
  await core.submit(SYSTEM, 'claim', { role: 'take-over' })
  await core.staged('web', 2, 'n1', 'n2', 'n3')
  await core.applied('web', 2, 'n1', 'n2', 'n3')
  const newest = await connect('n1', 3)
  t.like(core.group('web'), { committed: { digest: newest, kind: 'adopted' } })
  await core.stop()
})

test('a journal does not cover a node that got a later revision from a peer', async t => {
  const { core } = await takenOver()
  const { leader } = core
  const { revision = 0, digest = digestOfBytes(Buffer.of()) } = core.group('web').committed ?? {}
  const holds = (borrowed: number) =>
    containsAgentHistory(leader, {
      ...leader.position,
      ...historyField(leader),
      borrowed: [{ group: 'web', revision: borrowed, digest }],
    } as unknown as AgentHello)
  t.deepEqual([holds(revision), holds(revision + 1)], [true, false])
  await core.stop()
})

test('one stray node raises an alert, and only a majority makes central step down', async t => {
  const { core } = await takenOver()
  const { leader, clock } = core
  let outrun = 0
  const seconds = new SplitBrainDetector({
    leader,
    clock,
    logger: silentLogger,
    onMajorityLost: () => outrun++,
  })
  const subjects = () => seconds.evaluate()?.map(({ subject }) => subject)
  for (const _ of [1, 2, 3]) seconds.followsAnother('n1')
  t.deepEqual([outrun, subjects()?.length], [0, 1])
  for (const claim of claimsOf(leader.view))
    seconds.followsThis('n1', { address: 'own:1', claim, isLooking: true })
  seconds.followsThis('n1', { address: 'other:1', claim: { seq: 1, wallMs: 1 }, isLooking: true })
  t.deepEqual(subjects(), ['central/other:1'])
  clock.advanceBy(OTHER_CENTRAL_ALERT_MS + 1)
  t.deepEqual(subjects(), [])
  for (const node of ['n1', 'n2', 'n3']) seconds.followsAnother(node)
  t.is(outrun, 1)
  await core.stop()
})

test("a journal copied from a running central lacks that central's later records", t => {
  const [shared, own] = [
    { seq: 1, wallMs: 10 },
    { seq: 101, wallMs: 20 },
  ]
  const holds = (claim: typeof own, seq: number) =>
    containsMark([shared, own], 150, { timeline: 1, claim, seq })
  t.deepEqual([holds(shared, 100), holds(shared, 101)], [true, false])
  t.deepEqual([holds(own, 150), holds(own, 151), holds({ ...own, wallMs: 21 }, 102)], [true, false, false])
  const many = Array.from({ length: CLAIMS_KEPT_MAX }, (_, place) => ({ seq: 200 + place, wallMs: 30 }))
  t.true(containsMark(many, 500, { timeline: 1, claim: shared, seq: 100 }))
})
