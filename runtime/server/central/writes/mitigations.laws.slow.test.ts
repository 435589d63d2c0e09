/*
 * The table "A mitigation stays" of the manual. Each way to turn `checkout` off meets each other write, which comes
 * earlier, overlaps or comes later. The oracle is the value that production serves, the error and the warnings.
 */
import { readFileSync } from 'node:fs'
import test from 'ava'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { indexText } from '../reads/record-index.ts'
import {
  CI,
  filesOf,
  Incident,
  LEAD,
  MERGE,
  ON_CALL,
  REPOSITORY,
  type Repository,
  withKeys,
  withLayers,
  type Written,
} from './incident.test.kit.ts'

type Subject = 'key' | 'layer'

interface Mitigation {
  /** As the manual names it. */
  readonly command: string
  readonly subject: Subject
  /** Set for an undo. Git had `checkout` off, until the merge that is undone. */
  readonly isUndo?: true
  readonly run: (shop: Incident, badJob: string) => Promise<Written>
}

const URGENT = { urgent: true }
const switchedOff = ({ git }: Incident) => ({
  sets: { '/base': withKeys(git, { checkout: 'off' }).sets['/base'] },
})
const layered = ({ git }: Incident, path: string) => ({ prod: { sets: [...git.prod.sets, path] } })

async function breakGlass(shop: Incident, files: Partial<Repository>): Promise<Written> {
  const content = { changes: [], sources: filesOf(files), isEmergency: true } as const
  const { id } = await shop.writes.createRequest(content, ON_CALL)
  const { job = '' } = await shop.writes.publishRequest(id, { breakGlass: 'incident', ...URGENT }, ON_CALL)
  return { id: job }
}

const MITIGATIONS: readonly Mitigation[] = [
  {
    command: 'config set --urgent',
    subject: 'key',
    run: shop => shop.edit({ set: { checkout: 'off' }, ...URGENT }),
  },
  ...[URGENT, { ...URGENT, keepEdits: true }].flatMap((options): Mitigation[] => [
    { command: 'apply --urgent', subject: 'key', run: shop => shop.apply(switchedOff(shop), options) },
    {
      command: 'apply --urgent',
      subject: 'layer',
      run: shop => shop.apply(layered(shop, '/maintenance'), options),
    },
  ]),
  // Many teams share one key between the pipeline and their laptops.
  { command: 'apply --urgent', subject: 'key', run: shop => shop.apply(switchedOff(shop), URGENT, CI) },
  {
    command: 'apply --urgent',
    subject: 'layer',
    run: shop => shop.apply({ sets: { '/new': { checkout: 'off' } }, ...layered(shop, '/new') }, URGENT),
  },
  { command: 'request publish --urgent', subject: 'key', run: shop => breakGlass(shop, switchedOff(shop)) },
  {
    command: 'request publish --urgent',
    subject: 'layer',
    run: shop => breakGlass(shop, layered(shop, '/maintenance')),
  },
  ...(['key', 'layer'] as const).flatMap((subject): Mitigation[] => [
    { command: 'job undo', subject, isUndo: true, run: (shop, job) => shop.writes.undoJob(job, ON_CALL) },
    {
      command: 'rollout undo',
      subject,
      isUndo: true,
      run: shop => shop.writes.rollback('prod', undefined, ON_CALL),
    },
  ]),
  {
    command: 'config undo',
    subject: 'key',
    isUndo: true,
    run: shop => shop.writes.changeEntries({ path: '/base', set: {}, remove: [], isRollback: true }, ON_CALL),
  },
]

interface Write {
  readonly name: string
  readonly changes?: Subject
  /** Its files have the keys and layers from before the mitigation, and it keeps no edit. */
  readonly repeats?: true
  readonly keepsEdits?: true
  readonly run: (shop: Incident, as: (caller: Caller) => Caller) => Promise<Written>
}

const MINE = { checkout: 'mine' }
const recolored = ({ git }: Incident): Repository => withKeys(git, { color: 'blue' })

const WRITES: readonly Write[] = [
  { name: 'config set', changes: 'key', run: (shop, as) => shop.edit({ set: MINE }, as(CI)) },
  { name: 'config rm', changes: 'key', run: (shop, as) => shop.edit({ remove: ['checkout'] }, as(CI)) },
  {
    name: 'config import',
    changes: 'key',
    run: (shop, as) =>
      shop.hasApprovals
        ? shop.edit({ set: MINE }, as(CI))
        : shop.writes.importEntries([{ path: '/base', set: MINE }], as(CI)),
  },
  { name: 'config set of another key', run: (shop, as) => shop.edit({ set: { pool: 2 } }, as(CI)) },
  { name: 'apply', repeats: true, run: (shop, as) => shop.merge(recolored(shop), {}, as(CI)) },
  ...[MERGE, { keepEdits: true }].flatMap((options): Write[] => [
    { name: 'a rerun', keepsEdits: true, run: (shop, as) => shop.merge(shop.git, options, as(CI)) },
    {
      name: 'a merge of another key',
      keepsEdits: true,
      run: (shop, as) => shop.merge(recolored(shop), options, as(CI)),
    },
    {
      name: 'a merge of another layer',
      keepsEdits: true,
      run: (shop, as) => shop.merge(withLayers(shop.git, '/extra', ...shop.git.prod.sets), options, as(CI)),
    },
  ]),
  {
    name: 'a merge of that key',
    changes: 'key',
    keepsEdits: true,
    run: (shop, as) => shop.merge(withKeys(shop.git, MINE), MERGE, as(CI)),
  },
]

const TIMINGS = ['earlier', 'overlapping', 'later'] as const

interface Case {
  readonly mitigation: Mitigation
  readonly write: Write
  readonly timing: (typeof TIMINGS)[number]
  readonly hasApprovals: boolean
}

/** Returns the merge that turned `checkout` on. */
async function mergeBadChange(shop: Incident, subject: Subject): Promise<string> {
  await shop.merge(
    subject === 'key'
      ? withKeys(REPOSITORY, { checkout: 'off' })
      : withLayers(REPOSITORY, ...REPOSITORY.prod.sets, '/maintenance'),
  )
  await shop.settle()
  const { id } = await shop.merge(REPOSITORY)
  await shop.settle()
  return id
}

/** Returns what contradicts the table. */
async function problemsOf(shop: Incident, { mitigation, write, timing }: Case, random: SeededRandom) {
  const { subject } = mitigation
  const badJob = mitigation.isUndo ? await mergeBadChange(shop, subject) : ''
  if (timing === 'earlier') await write.run(shop, caller => caller)
  const [index, firstSentMs] = [indexText(shop.core.leader.position), shop.core.clock.wallMs()]
  shop.core.clock.advanceBy(10)
  const { id } = await mitigation.run(shop, badJob)
  if (timing === 'earlier' || random.integer(2) === 0) await shop.settle()
  // The undo of a rollout leaves the layers declared, and only a change of them delivers them again.
  const isHeld = mitigation.command === 'rollout undo' && subject === 'layer'
  const ends = write.changes === subject || (write.repeats === true && !isHeld)
  const problems: string[] = []
  if (timing !== 'earlier') {
    // A client's retry reports its age, and a slow upload has an old index.
    const arrival =
      random.integer(2) === 0 ? { index: indexText(shop.core.leader.position), firstSentMs } : { index }
    const result = await write
      .run(shop, caller => (timing === 'later' ? caller : { ...caller, arrival }))
      .catch((thrown: Error) => thrown)
    const mustFail = ends && timing !== 'later'
    if (result instanceof Error) {
      const isRefusal = isKonorError(result, 'KONOR_ENGINE_VERSION_MOVED') && result.message.includes(id)
      if (!mustFail || !isRefusal) problems.push(`the write failed: ${result.message}`)
    } else if (mustFail) problems.push('the write did not fail')
    else if (write.keepsEdits && !ends && !result.warnings?.some(one => one.includes('keeping')))
      problems.push(`no warning names the mitigation: ${result.warnings?.join()}`)
    await shop.settle()
  }
  const mustStay = !ends || timing !== 'later'
  if (((await shop.checkout()) === 'off') !== mustStay) problems.push(`it ${mustStay ? 'ended' : 'stayed'}`)
  if (!mustStay || problems.length > 0) return problems
  // The pipeline goes on merging.
  const git = withKeys(shop.git, { pool: 3 }, random.pick(['/base', '/prod', '/extra']))
  await shop.merge(git)
  await shop.settle()
  return (await shop.checkout()) === 'off' ? [] : ['it ended at the next merge']
}

/** An undo names one job or takes the last one, so an earlier write would become its target or its conflict. */
function isPossible({ mitigation, write, timing }: Case): boolean {
  // An edit needs `--from` while groups run different values.
  if (mitigation.command === 'rollout undo' && write.name === 'config set of another key') return false
  if (timing !== 'earlier' || !mitigation.isUndo) return true
  if (mitigation.command === 'rollout undo' && write.name.includes('layer')) return false
  if (mitigation.command === 'config undo') return !/key|config|apply/.test(write.name)
  return mitigation.subject === 'key' ? write.changes === undefined : !write.name.includes('layer')
}

for (const [index, mitigation] of MITIGATIONS.entries())
  test(`${mitigation.command} of a ${mitigation.subject} follows the table (${index})`, async t => {
    const random = new SeededRandom(`mitigations ${index}`)
    const approvals = (): boolean[] =>
      process.env['KONOR_TEST'] === 'full' ? [false, true] : [random.integer(2) === 0]
    const cases = WRITES.flatMap(write =>
      TIMINGS.flatMap(timing =>
        approvals().map(hasApprovals => ({ mitigation, write, timing, hasApprovals })),
      ),
    )
    const found: string[] = []
    for (const one of cases.filter(isPossible)) {
      const shop = await Incident.open(one.hasApprovals)
      const problems = await problemsOf(shop, one, random).catch((thrown: Error) => [thrown.message])
      await shop.core.stop()
      const name = `${one.timing} ${one.write.name}${one.hasApprovals ? ' under approvals' : ''}`
      found.push(...problems.map(problem => `${name}: ${problem}`))
    }
    t.deepEqual(found, [])
  })

test('a request that was approved before a mitigation cannot end it', async t => {
  for (const mitigation of MITIGATIONS) {
    const shop = await Incident.open(true)
    const badJob = mitigation.isUndo ? await mergeBadChange(shop, mitigation.subject) : ''
    const { id } = await shop.submit({ changes: [], sources: filesOf(recolored(shop)) }, CI)
    await shop.writes.stepRequest(id, 'approve', {}, LEAD)
    await mitigation.run(shop, badJob)
    await shop.settle()
    await shop.writes.publishRequest(id, {}, LEAD).catch((thrown: unknown) => {
      t.true(isKonorError(thrown, 'KONOR_REQUEST_STALE'))
    })
    await shop.settle()
    t.is(await shop.checkout(), 'off', `${mitigation.command} of a ${mitigation.subject}`)
    await shop.core.stop()
  }
})

test('the manual names each of these mitigations above its table', t => {
  const page = readFileSync('docs/reference/applying-manifests.md', 'utf8')
  const section = page.split('\n## ').find(one => one.startsWith('A mitigation stays')) ?? ''
  for (const { command } of MITIGATIONS) t.true(section.includes(`\`${command}\``), command)
})
