import test, { type ExecutionContext } from 'ava'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { createReads } from '../../../server/central/reads/create-reads.ts'
import { readsOf } from '../../../server/central/writes/writes.test.kit.ts'
import { TERRAFORM_MESSAGE } from '../../contract/rest-terms.ts'
import { ADMIN } from '../core.test.kit.ts'
import { Pipeline } from '../pipeline.test.kit.ts'

const TERRAFORM = { ...ADMIN, message: TERRAFORM_MESSAGE }
const ON_CALL = { ...ADMIN, message: 'incident' }
const URGENT = { urgent: true }

/** Terraform has written `limit: 1` to /dev. */
async function start(t: ExecutionContext) {
  const pipeline = await Pipeline.start(t)
  const { writes, core } = pipeline
  const settled = async (write: Promise<{ readonly id: string } | string>): Promise<string> => {
    const job = await write
    await core.quiet()
    await pipeline.accept('dev')
    return typeof job === 'string' ? job : job.id
  }
  const edit = async (set: Record<string, number>, remove: string[] = []) => {
    const { version } = await createReads(readsOf(core)).path('/dev')
    return settled(writes.changeEntries({ path: '/dev', set, remove, from: version }, TERRAFORM))
  }
  const layers = (sets: string, caller = TERRAFORM, options = {}) => {
    const text = manifests(`Group dev { sets: [${sets}], policy: eventual }`)
    return settled(writes.apply([{ file: 'group.yaml', text }], options, caller))
  }
  await edit({ limit: 1 })
  return {
    pipeline,
    settled,
    edit,
    layers,
    retry: () => settled(writes.rollout('dev', 'retry', TERRAFORM)),
    rollBack: () => settled(writes.rollback('dev', undefined, ON_CALL)),
    running: () => pipeline.committed('dev'),
    isRefused: (write: Promise<unknown>, message: RegExp) =>
      t.throwsAsync(write, { code: 'KONOR_ENGINE_NOT_POSSIBLE', message }),
  }
}

test('Terraform corrects drift, but no kill switch, until a user ends it', async t => {
  const { pipeline, settled, edit, running, isRefused } = await start(t)
  await settled(pipeline.set('/dev', { limit: 7 }))
  await edit({ limit: 1 })
  await settled(pipeline.set('/dev', { limit: 8 }))
  const job = await settled(pipeline.set('/dev', { limit: 0, paused: 1 }, URGENT))
  const named = new RegExp(`job ${job} changed limit in /dev.*konor config set /dev limit=VALUE`)
  await isRefused(edit({ limit: 1, other: 1 }), named)
  await isRefused(edit({ limit: 8 }), named)
  await isRefused(edit({}, ['paused']), /konor config rm \/dev paused/)
  t.like(await running(), { limit: 0, paused: 1, other: undefined })
  await settled(pipeline.set('/dev', { limit: 8 }))
  await edit({ limit: 1 })
  t.like(await running(), { limit: 1, paused: 1 })
})

test('Terraform repeats no undone value, but delivers a new one', async t => {
  const { pipeline, settled, edit, running, isRefused } = await start(t)
  await settled(pipeline.undo(await edit({ limit: 2 })))
  await isRefused(edit({ limit: 2 }), /changed limit in \/dev/)
  await edit({ limit: 3 })
  t.like(await running(), { limit: 3 })
})

test('files that have agreed with a mitigation may end it', async t => {
  const { pipeline, settled, edit, running } = await start(t)
  await settled(pipeline.set('/dev', { limit: 0 }, URGENT))
  await edit({ other: 1 })
  await edit({ limit: 1 })
  t.like(await running(), { limit: 1 })
})

test('Terraform replaces an urgent change that was rejected', async t => {
  const { pipeline, edit } = await start(t)
  await pipeline.set('/dev', { limit: 0 }, URGENT)
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  await edit({ limit: 1 })
  t.like(await pipeline.declared('/dev'), { limit: 1 })
})

test("a group's rollback survives a retry and another key, also after an edit has dropped its value", async t => {
  const { pipeline, settled, edit, retry, rollBack, running, isRefused } = await start(t)
  await edit({ limit: 2 })
  await rollBack()
  const named = /rolled back limit of \/dev in group dev.*konor rollout retry dev/
  await isRefused(retry(), named)
  await isRefused(edit({ other: 1 }), named)
  await settled(pipeline.set('/dev', { note: 1 }))
  await isRefused(edit({ limit: 2 }, ['note']), /a user rolled back job \w+, which changed limit in \/dev/)
  t.like(await running(), { limit: 1 })
  await edit({ limit: 3 })
  await rollBack()
  await edit({ limit: 4 })
  t.like(await running(), { limit: 4 })
})

test('Terraform restores no layer that was undone, removed urgently or rolled back', async t => {
  const { pipeline, settled, layers, retry, rollBack, running, isRefused } = await start(t)
  const all = '/base, /dev, /prod'
  await settled(pipeline.undo(await layers(all)))
  await isRefused(layers(all), /changed the layers of group dev \(\/prod\)/)
  await layers(all, ON_CALL)
  await layers(all)
  await layers('/base, /dev', ON_CALL, URGENT)
  await isRefused(layers(all), /--no-keep-edits/)
  await layers('/base, /dev, /staging')
  await rollBack()
  await isRefused(retry(), /rolled back the layers in group dev/)
  t.like(await running(), { name: 'dev' })
})

test('a change of the group delivers no value that a user rolled back', async t => {
  const { edit, layers, rollBack, running } = await start(t)
  await edit({ limit: 2 })
  await rollBack()
  await layers('/base, /dev')
  await layers('/base, /dev, /prod')
  t.like(await running(), { limit: 1, name: 'prod' })
})
