import test, { type ExecutionContext } from 'ava'
import { ROOT } from '../../../core/leader/core.test.kit.ts'
import { watchRollouts } from '../../../monitoring/health/watch-rollouts.ts'
import { runAtOnce } from '../../../core/kernel/slices.ts'
import { createReads } from '../../../server/central/reads/create-reads.ts'
import { readsOf, writesOf } from '../../../server/central/writes/writes.test.kit.ts'
import { deploymentConditions } from '../controllers/deployment-conditions.ts'
import { deploymentAt, runnerGroup, startFakePlatform } from '../controllers/fake-platform.test.kit.ts'

/** The one node of `web` runs the first outputs of `/db`. */
async function start(t: ExecutionContext) {
  const { core, apply, order, stack } = await startFakePlatform(t)
  const answer = async (how: 'applied' | 'rejected' = 'applied'): Promise<void> => {
    const { candidate, committed } = core.group('web')
    await core[how]('web', (candidate ?? committed)?.revision ?? 0, 'n1')
    await core.quiet()
  }
  const deploy = async (host: string): Promise<string> => {
    await apply(deploymentAt('/db', { host }, { for: ['web'] }))
    return stack('/db')?.outputs.job ?? ''
  }
  await apply(runnerGroup('web', '/web'))
  await deploy('a')
  await core.join('web', 'n1')
  await answer()
  return { core, order, answer, deploy, reads: createReads(readsOf(core)), writes: writesOf(core) }
}

test('rejected outputs hold the deployment until a retry of the group, and nothing offers an undo', async t => {
  const { core, answer, deploy, reads } = await start(t)
  const actions = () => reads.group('web').statuses?.flatMap(one => one.actions)
  const job = await deploy('b')
  t.true(reads.job(job).deliversOutputs)
  t.false(actions()?.includes('undo'))
  t.like(await reads.deployment('/db'), { held: undefined })
  await answer('rejected')
  await answer()
  await deploy('b')
  t.regex((await reads.deployment('/db')).held ?? '', /run konor rollout retry web$/)
  t.deepEqual(actions(), ['retry'])
  t.regex(
    runAtOnce(watchRollouts(core.leader.view, [], new Map(), 0))[0]?.summary ?? '',
    /with a deployment's outputs/,
  )
  const retry = await core.retry('web')
  await answer()
  t.like(reads.job(retry), { state: 'succeeded', deliversOutputs: true })
  t.like(await reads.deployment('/db'), { held: undefined })
  t.deepEqual(actions(), [])
})

test('a rollback of a group warns only if it takes outputs away', async t => {
  const { answer, deploy, reads, writes } = await start(t)
  await writes.changeEntries({ path: '/web', set: { pool: 2 }, remove: [] }, ROOT)
  await answer()
  t.is((await writes.undoTarget('web', ROOT.principal)).warnings, undefined)
  await deploy('b')
  await answer()
  t.regex(String((await writes.rollback('web', undefined, ROOT)).warnings), /latest outputs of \/db/)
  await answer()
  t.like(await reads.deployment('/db'), { heldIn: ['web'] })
})

test('a job behind a stalled rollout names a command that lets it pass', async t => {
  const { answer, deploy, reads, writes } = await start(t)
  await writes.changeEntries({ path: '/web', set: { pool: 2 }, remove: [] }, ROOT)
  const outputs = await deploy('b')
  t.notRegex(reads.job(outputs).reason ?? '', /cannot wait/)
  await writes.rollout('web', 'pause', ROOT)
  t.regex(reads.job(outputs).reason ?? '', /cannot wait, run konor rollout abort web/)
  const fix = { path: '/web', set: { fix: 1 }, remove: [] }
  t.regex((await writes.changeEntries(fix, ROOT)).reason ?? '', /repeat it with --urgent/)
  await writes.changeEntries({ ...fix, urgent: true }, { ...ROOT, message: 'outage' })
  await answer()
  t.like((await reads.effective('web')).entries, { fix: 1, pool: undefined })
})

test('--keep-edits warns when it reverts the input of a deployment', async t => {
  const { deploy, writes } = await start(t)
  await deploy('b')
  const warningsFor = async (host: string): Promise<string> => {
    const text = deploymentAt('/db', { host }, { for: ['web'] })
    return String((await writes.apply([{ file: 'db.yaml', text }], { keepEdits: true }, ROOT)).warnings)
  }
  t.regex(await warningsFor('a'), /\/db: the manifest overwrites host/)
  t.notRegex(await warningsFor('c'), /overwrites/)
})

test('urgent outputs do not hide an earlier output that was rejected', async t => {
  const { order, answer, reads, writes } = await start(t)
  const deploy = (host: string) =>
    order(
      deploymentAt('/db', { host, note: 'bad' }, { for: ['web'] }),
      { urgent: true },
      { ...ROOT, message: 'leak' },
    )
  await deploy('j')
  await answer('rejected')
  await answer()
  await deploy('k')
  await answer()
  t.like((await reads.effective('web')).entries, { host: 'k', note: undefined })
  t.like(await reads.deployment('/db'), { heldIn: ['web'] })
  t.like(reads.group('web').statuses, [{ holdsOutputs: true, actions: ['retry'] }])
  t.regex(String((await writes.undoTarget('web', ROOT.principal)).warnings), /latest outputs of \/db/)
  await deploy('k')
  await answer()
  t.like((await reads.effective('web')).entries, { host: 'k', note: 'bad' })
  t.like(await reads.deployment('/db'), { held: undefined })
})

test('held outputs raise an alert that outlasts an unrelated edit of the group', async t => {
  const { core, answer, deploy, writes } = await start(t)
  const alerts = () =>
    deploymentConditions(core.clock).flatMap(one => one.evaluate(core.leader.view)?.map(() => one.kind))
  await deploy('b')
  t.deepEqual(alerts(), [])
  await answer('rejected')
  await answer()
  await writes.changeEntries({ path: '/web', set: { pool: 2 }, remove: [] }, ROOT)
  await answer()
  t.deepEqual(alerts(), ['failed-deployment'])
  await core.retry('web')
  await answer()
  t.deepEqual(alerts(), [])
})
