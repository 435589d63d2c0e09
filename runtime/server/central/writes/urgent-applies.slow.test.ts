import test, { type ExecutionContext } from 'ava'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { SEES_ALL } from '../../../core/governance/reader.ts'
import { ROOT } from '../../../core/leader/core.test.kit.ts'
import { createReads } from '../reads/create-reads.ts'
import {
  CI,
  filesOf,
  Incident,
  MERGE,
  ON_CALL,
  REPOSITORY,
  withKeys,
  withLayers,
  type Written,
} from './incident.test.kit.ts'
import { readsOf } from './writes.test.kit.ts'

const URGENT = { urgent: true }
/** For a ConfigSet that no group uses. */
const UNUSED = { urgent: true, force: true }
const OFF = withKeys(REPOSITORY, { checkout: 'off' })
const BASE_OFF = { sets: { '/base': OFF.sets['/base'] } }
const MAINTENANCE = withLayers(REPOSITORY, '/base', '/prod', '/maintenance')
const without = (path: string) => ({ ...REPOSITORY, sets: { ...REPOSITORY.sets, [path]: undefined } })
const warningsOf = ({ warnings = [] }: Written): string => warnings.join('\n')

async function open(t: ExecutionContext, hasApprovals = false) {
  const shop = await Incident.open(hasApprovals)
  t.teardown(() => shop.core.stop())
  /** Returns the warnings of a write, once its job has ended. */
  const run = async (write: Promise<Written>): Promise<string> => {
    const written = await write
    await shop.settle()
    return warningsOf(written)
  }
  return { shop, run, reads: createReads(readsOf(shop.core)) }
}

for (const [subject, urgent, git] of [
  ['key', BASE_OFF, OFF],
  ['layer', { prod: MAINTENANCE.prod }, MAINTENANCE],
] as const) {
  test(`a merge that copies an urgent ${subject} ends the edit, so its revert takes effect`, async t => {
    const { shop, run } = await open(t)
    const { id } = await shop.apply(urgent, URGENT)
    t.regex(await run(shop.merge(REPOSITORY)), new RegExp(`keeping the edit .*job ${id}`))
    t.is(await run(shop.merge(git)), '')
    await run(shop.merge(REPOSITORY))
    t.is(await shop.checkout(), 'on')
  })

  for (const hasApprovals of [false, true])
    test(`the pipeline can revert its own urgent ${subject}, with a warning (approvals: ${hasApprovals})`, async t => {
      const { shop, run } = await open(t, hasApprovals)
      const { id } = await shop.merge(git, { ...MERGE, ...URGENT })
      await shop.settle()
      t.regex(await run(shop.merge(REPOSITORY)), new RegExp(`the manifest (sets back|ends) .*job ${id}`))
      t.is(await shop.checkout(), 'on')
    })

  test(`an apply without keepEdits ends an urgent ${subject}, and names its job`, async t => {
    const { shop, run } = await open(t)
    const { id } = await shop.apply(urgent, URGENT)
    t.regex(await run(shop.merge(REPOSITORY, {})), new RegExp(`the manifest (reverts|ends) .*job ${id}`))
    t.is(await shop.checkout(), 'on')
    t.is(await run(shop.merge(REPOSITORY)), '')
  })

  test(`an urgent ${subject} stays if it follows the undo of an equal one`, async t => {
    const { shop, run } = await open(t)
    const { id } = await shop.apply(urgent, URGENT)
    await shop.settle()
    await run(shop.writes.undoJob(id, ON_CALL))
    t.is(await shop.checkout(), 'on')
    await run(shop.apply(urgent, URGENT))
    await run(shop.merge(REPOSITORY))
    t.is(await shop.checkout(), 'off')
  })

  test(`a merge does not deliver a rejected urgent ${subject}, but a retry of its job does`, async t => {
    const { shop, run } = await open(t)
    const { id } = await shop.apply(urgent, URGENT)
    await shop.reject('prod')
    await shop.settle()
    if (subject === 'key') await run(shop.merge(withKeys(REPOSITORY, { extra: 2 }, '/extra')))
    t.is(await shop.checkout(), 'on')
    await run(shop.writes.retryJob(id, ON_CALL))
    t.is(await shop.checkout(), 'off')
  })

  test(`a viewer who applies the declared ${subject} does not end the edit`, async t => {
    const { shop, run } = await open(t)
    const roles = '{ approvals: 0, roles: { admin: [ci, on-call], viewer: [everyone] } }'
    await shop.writes.createApiKey({ name: 'viewer', teams: [] }, ROOT)
    await shop.core.apply(
      manifests(
        ...['ci', 'on-call'].map(name => `Team ${name} { members: [${name}] }`),
        ...['/base', '/prod', '/maintenance'].map(path => `Namespace ${path} ${roles}`),
      ),
      {},
      ROOT,
    )
    await run(shop.apply(urgent, URGENT))
    await run(shop.apply(urgent, { keepEdits: true }, { ...CI, principal: 'key/viewer' }))
    await run(shop.merge(REPOSITORY))
    t.is(await shop.checkout(), 'off')
  })
}

test('the wait for an urgent apply fails after its undo', async t => {
  const { shop, run, reads } = await open(t)
  const { id } = await shop.apply(BASE_OFF, URGENT)
  await shop.settle()
  await run(shop.writes.undoJob(id, ON_CALL))
  t.not((await reads.jobSubmission(id, SEES_ALL)).state, 'committed')
})

test('an urgent apply of a ConfigSet without a record fails no merge, and stays', async t => {
  const { shop, run } = await open(t)
  await run(shop.edit({ path: '/new', set: { flag: 'on', limit: 1 } }))
  await run(shop.apply({ sets: { '/new': { flag: 'off', limit: 1 } } }, UNUSED))
  t.regex(
    await run(shop.merge(withKeys(REPOSITORY, { flag: 'on', limit: 2 }, '/new'))),
    /keeping the edit of flag/,
  )
  t.deepEqual(await shop.declared('/new'), { flag: 'off', limit: 2 })
})

test('a prune skips a ConfigSet that an urgent apply created, until Git has had it', async t => {
  const { shop, run } = await open(t)
  const { id } = await shop.apply({ sets: { '/new': { flag: 'off' } } }, UNUSED)
  t.regex(
    await run(shop.merge(REPOSITORY)),
    new RegExp(`prune skips ConfigSet /new, because urgent job ${id}`),
  )
  t.is(await run(shop.merge(withKeys(REPOSITORY, { flag: 'off' }, '/new'))), '')
  t.regex(await run(shop.merge(REPOSITORY)), /prune deletes ConfigSet \/new/)
})

test('a prune deletes a ConfigSet that an urgent apply changed, and names that job', async t => {
  const { shop, run } = await open(t)
  const { id } = await shop.apply({ sets: { '/extra': { extra: 2, added: 1 } } }, UNUSED)
  const warnings = await run(shop.merge(without('/extra')))
  t.regex(warnings, new RegExp(`overwrites the edit of added, extra .job ${id}`))
  t.regex(warnings, /prune deletes ConfigSet \/extra/)
})

test('an ordinary edit after an urgent apply still fails a prune', async t => {
  const { shop } = await open(t)
  await shop.apply({ sets: { '/extra': { extra: 2 } } }, UNUSED)
  await shop.edit({ path: '/extra', set: { added: 1 } })
  await t.throwsAsync(shop.merge(without('/extra')), {
    message: /cannot prune edited ConfigSets: \/extra .added\)/,
  })
})

test('a prune skips a ConfigSet that a group has as an urgent layer', async t => {
  const { shop, run } = await open(t)
  await run(shop.apply({ prod: MAINTENANCE.prod }, URGENT))
  t.regex(await run(shop.merge(without('/maintenance'))), /prune skips ConfigSet \/maintenance/)
  t.is(await shop.checkout(), 'off')
})

test('an urgent layer survives an edit of its group, a rejected layer and a rejected merge', async t => {
  const { shop, run } = await open(t)
  const rejected = async (write: Promise<Written>): Promise<void> => {
    await write
    await shop.reject('prod')
    await shop.settle()
  }
  await run(shop.apply({ prod: MAINTENANCE.prod }, URGENT))
  await run(shop.writes.apply(filesOf({ prod: MAINTENANCE.prod }), {}, ON_CALL))
  await rejected(shop.apply({ prod: { sets: [...MAINTENANCE.prod.sets, '/extra'] } }, URGENT))
  await run(shop.merge(REPOSITORY))
  t.deepEqual(shop.core.group('prod').sets, MAINTENANCE.prod.sets)
  await rejected(shop.merge(withLayers(REPOSITORY, '/base', '/prod', '/extra')))
  await run(shop.merge(REPOSITORY))
  t.deepEqual(shop.core.group('prod').committed?.sets, MAINTENANCE.prod.sets)
})

test('after its job is evicted, an urgent apply still stays, and still fails no prune', async t => {
  const { shop, run } = await open(t)
  const { id } = await shop.apply(
    {
      sets: { '/new': { checkout: 'off' }, '/extra': { extra: 2 } },
      prod: { sets: ['/base', '/prod', '/new'] },
    },
    URGENT,
  )
  await shop.settle()
  for (let count = 0; shop.core.leader.view.get(jobAddress(id)) !== undefined; count++)
    await shop.writes.changeEntries({ path: '/dev/unused', set: { count }, remove: [] }, ON_CALL)
  await shop.writes.remove('configset', '/dev/unused', undefined, ON_CALL)
  t.regex(await run(shop.merge(without('/extra'))), new RegExp(`keeping the edit of the layers by job ${id}`))
  t.is(await shop.checkout(), 'off')
})

for (const [name, waiting, speedUp] of [
  ['key', BASE_OFF, (shop: Incident) => shop.apply(BASE_OFF, URGENT)],
  ['key, by an edit,', BASE_OFF, (shop: Incident) => shop.edit({ set: { checkout: 'off' }, ...URGENT })],
  ['layer', { prod: MAINTENANCE.prod }, (shop: Incident) => shop.apply({ prod: MAINTENANCE.prod }, URGENT)],
] as const)
  test(`the urgent repeat of an applied ${name} stays`, async t => {
    const { shop, run } = await open(t)
    await shop.apply(waiting, {})
    await run(speedUp(shop))
    t.regex(await run(shop.merge(REPOSITORY)), /keeping the edit/)
    t.is(await shop.checkout(), 'off')
  })

test('Git can revert a merge that was sped up, and the pipeline names the urgent job', async t => {
  const { shop, run } = await open(t)
  await shop.merge(OFF)
  const { id } = await shop.merge(OFF, { ...MERGE, ...URGENT })
  await shop.settle()
  t.regex(await run(shop.merge(REPOSITORY)), new RegExp(`sets back the urgent change of checkout .job ${id}`))
  await shop.merge(OFF)
  await run(shop.edit({ set: { checkout: 'off' }, ...URGENT }))
  await run(shop.merge(REPOSITORY))
  t.is(await shop.checkout(), 'on')
})

test('the second step of a fix does not make an engineer the pipeline', async t => {
  const { shop, run } = await open(t)
  const prod = { sets: ['/base', '/prod', '/new'] }
  for (const checkout of ['almost', 'off'])
    await run(shop.apply({ sets: { '/new': { checkout } }, prod }, { ...URGENT, keepEdits: true }))
  await run(shop.merge(REPOSITORY))
  t.is(await shop.checkout(), 'off')
})

test('a prune skips a layer that the undo of a rollout restored', async t => {
  const { shop, run } = await open(t)
  for (const git of [MAINTENANCE, REPOSITORY]) await run(shop.merge(git))
  await run(shop.writes.rollback('prod', undefined, ON_CALL))
  t.regex(await run(shop.merge(without('/maintenance'))), /prune skips ConfigSet \/maintenance/)
  t.is(await shop.checkout(), 'off')
})

test('a prune deletes the ConfigSet of an undone urgent apply', async t => {
  const { shop, run } = await open(t)
  const { id } = await shop.apply({ sets: { '/new': { flag: 'off' } } }, UNUSED)
  await run(shop.writes.undoJob(id, ON_CALL))
  t.regex(await run(shop.merge(REPOSITORY)), /prune deletes ConfigSet \/new/)
})

test('a merge that moves an undone layer corrects it', async t => {
  const { shop, run } = await open(t)
  const { id } = await shop.merge(MAINTENANCE)
  await shop.settle()
  await run(shop.writes.undoJob(id, ON_CALL))
  await run(shop.merge(withLayers(REPOSITORY, '/maintenance', '/base', '/prod')))
  t.deepEqual(shop.core.group('prod').committed?.sets, ['/maintenance', '/base', '/prod'])
})

test('a merge that corrects a rejected urgent apply delivers all its keys', async t => {
  const { shop, run } = await open(t)
  const git = withKeys(REPOSITORY, { pool: 2, color: 'blue' })
  await shop.apply(git, URGENT)
  await shop.reject('prod')
  await shop.settle()
  await run(shop.merge(withKeys(git, { pool: 3 })))
  t.like(await shop.committed('prod'), { pool: 3, color: 'blue' })
})

test('a merge names the incident of a kill switch, and warns if a later layer overrides it', async t => {
  const { shop, run } = await open(t)
  await run(shop.edit({ set: { checkout: 'off' }, ...URGENT }, { ...ON_CALL, message: 'INC-42\nmore' }))
  const warnings = await run(shop.merge(withKeys(REPOSITORY, { checkout: 'on' }, '/prod')))
  t.regex(warnings, /keeping the edit of checkout .job \w+ by \S+, urgent: INC-42\)/)
  t.regex(warnings, /\/prod now overrides the edit of checkout in \/base/)
})

test('the publication of a kill switch warns if a later layer hides it', async t => {
  const { shop, run } = await open(t, true)
  await run(shop.merge(withKeys(REPOSITORY, { checkout: 'on' }, '/prod')))
  t.regex(
    await run(shop.edit({ set: { checkout: 'off' }, ...URGENT })),
    /\/prod hides the change of checkout/,
  )
})
