import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { BEHIND_GRACE_MS, sourcesBehind } from './sources-behind.ts'
import { centralAt, manifest, team, summarizeSync, writeFiles } from './sources.test.kit.ts'

/** Starts a central that syncs a plain folder as the source `main`. */
async function following(t: ExecutionContext, files: Readonly<Record<string, string>>) {
  const [central, url] = [await centralAt(t), tempDir(t)]
  writeFiles(url, files)
  const { source } = await central.follow('main', { url })
  const change = async (next: Readonly<Record<string, string | null>>, query = '') => {
    writeFiles(url, next)
    return summarizeSync(await central.sync('main', query))
  }
  return { ...central, url, first: source.status, change }
}

const offer = (module: string): string =>
  manifest('Offer', 'db', { engines: [{ terraform: module, runners: 'runners' }] })

test('an invalid file is reported and retains its documents, while other files still sync', async t => {
  const { first, change, ask, control, url } = await following(t, {
    'a.yaml': team('a'),
    'b.yaml': team('b'),
    'c.yaml': team('c'),
    'db.yaml': offer('modules/db'),
    'modules/db/main.tf': '',
    'modules/db/example.yaml': team('example'),
    'chart/templates/x.yaml': 'apiVersion: v1\n{{ if }',
    'policy.yaml': manifest('Policy', 'careful', { uses: 'strong' }),
  })
  t.like(first, { state: 'synced', documents: { length: 5 } })
  const broken = {
    'a.yaml': team('a').replace('konorkestra', 'oops'),
    'b.yaml': team('b', 'bo'),
    'c.yaml': null,
    'moved.yaml': manifest('Team', 'c', { members: 7 }),
    'group.yaml': `${team('x')}---\n${manifest('Group', 'g', { sets: ['/a'], policy: 'strong' })}`,
    'needs.yaml': manifest('Namespace', '/shop', { schema: '/schemas/shop' }),
  }
  const bad = ['bad a.yaml:1', 'bad group.yaml:6', 'bad moved.yaml:4']
  t.deepEqual(await change(broken), ['changed team/b', ...bad, 'bad needs.yaml:1'])
  t.like(await ask('GET', 'teams/a'), { version: 1, source: { name: 'main', file: 'a.yaml' } })
  const index = control.index()
  await change({})
  t.is(control.index(), index, 'a sync that changes nothing writes no record')
  t.deepEqual(
    await change({
      'z.yaml': manifest('Schema', '/schemas/shop', { schema: {} }),
      'modules/db/main.tf': '#',
    }),
    ['added namespace/shop', 'added schema/schemas/shop', 'changed offer/db', ...bad],
  )
  const outside = tempDir(t)
  writeFiles(outside, { 'main.tf': '' })
  symlinkSync(outside, join(url, 'linked'))
  for (const module of ['linked', `../../../../../../../..${outside}`]) {
    t.true((await change({ 'db.yaml': offer(module) })).includes('bad db.yaml:1'), module)
    t.regex(JSON.stringify(await ask('GET', 'sources/main')), /outside the path of its source/)
    const including = manifest('Offer', 'db', {
      engines: [{ terraform: 'modules/db', include: [module], runners: 'runners' }],
    })
    t.true((await change({ 'db.yaml': including })).includes('bad db.yaml:1'), module)
    t.regex(JSON.stringify(await ask('GET', 'sources/main')), /outside the path of its source/)
  }
})

test('a mass deletion requires prune, and documents in use are never removed', async t => {
  const { change, ask, control } = await following(t, {
    'a.yaml': team('a'),
    'b.yaml': team('b'),
    'c.yaml': team('c'),
    's.yaml': manifest('Schema', '/s', { schema: {} }),
  })
  await ask('POST', 'apply', manifest('Namespace', '/shop', { schema: '/s' }))
  t.deepEqual(await change({ 'c.yaml': null }), ['removed team/c'])
  const kept = ['kept schema/s', 'kept team/b']
  t.deepEqual(await change({ 'b.yaml': null, 's.yaml': null }), kept)
  await change({ 'more.yaml': ['d', 'e', 'f'].map(name => team(name)).join('---\n') })
  t.deepEqual(await change({}), kept, 'new documents do not let the old ones go')
  t.deepEqual(await change({}, '?prune=true'), ['removed team/b', 'kept schema/s'])
  t.regex((await ask('GET', 'sources/main')).status.kept[0].reason, /used by namespace\/shop/)
  let nowMs = 0
  const alert = sourcesBehind(control, { monotonicMs: () => nowMs })
  t.is(alert.evaluate(), undefined, 'a new leader neither raises nor clears')
  nowMs += BEHIND_GRACE_MS
  t.like(alert.evaluate(), [{ subject: 'source/main' }])
  await ask('DELETE', 'namespaces/shop')
  t.deepEqual(await change({}), ['removed schema/s'])
  t.deepEqual(alert.evaluate(), [])
})

test('a synced document has a single writer, and only operators may manage a source', async t => {
  const policy = (uses: string): string => manifest('Policy', 'p', { uses })
  const { ask, follow, sync, url } = await following(t, { 'a.yaml': team('a'), 'p.yaml': policy('strong') })
  for (const edit of [team('a', 'bo'), policy('eventual')])
    t.like(await ask('POST', 'apply', edit), { code: 'KONOR_SOURCE_OWNS' })
  for (const path of ['teams/a', 'policies/p'])
    t.like(await ask('DELETE', path), { code: 'KONOR_SOURCE_OWNS' })
  for (const path of ['teams/a', 'sources/main'])
    t.like(await ask('POST', 'diff', JSON.stringify(await ask('GET', path))), { changed: false })
  const other = tempDir(t)
  writeFiles(other, { 'a.yaml': team('a', 'bo') })
  t.deepEqual(summarizeSync(await follow('other', { url: other })), ['bad a.yaml:1'])
  await ask('DELETE', 'sources/main')
  t.deepEqual(summarizeSync(await sync('other')), ['adopted team/a'])
  t.like(await ask('POST', 'apply', policy('eventual')), { kind: 'apply' })

  const { key } = await ask('POST', 'keys', '{ "name": "ci" }')
  t.like(await ask('POST', 'apply', manifest('Source', 'own', { url }), key), { status: 403 })
  t.like(await ask('POST', 'sources/other/sync?prune=true', undefined, key), { status: 403 })
  await ask('POST', 'apply', manifest('Namespace', '/shop', { roles: { viewer: ['everyone'] } }))
  t.like(await ask('GET', 'sources', undefined, key), { items: { length: 0 } })
  t.like(await ask('GET', 'sources/other', undefined, key), { status: 403 })
  for (const address of ['https://ana:hunter2@git.example/a', 'https://hunter2@git.example/a']) {
    const refusal = JSON.stringify(await ask('POST', 'apply', manifest('Source', 'own', { url: address })))
    t.regex(refusal, /tokenFile/)
    t.notRegex(refusal, /hunter2/)
  }
})

test('an exempt key sees an unowned source only while it sees every offer', async t => {
  const { ask, follow, sync } = await centralAt(t, tempDir(t), { closesAccess: false })
  const url = tempDir(t)
  writeFiles(url, { 'a.yaml': team('a') })
  await follow('main', { url })
  const { key } = await ask('POST', 'keys', '{ "name": "ci" }')
  await ask('POST', 'apply', manifest('Namespace', '/shop', { roles: { viewer: ['everyone'] } }))
  t.like(await ask('GET', 'sources', undefined, key), { items: { length: 1 } })
  writeFiles(url, {
    'db.yaml': manifest('Offer', 'db', { for: ['a'], engines: [{ terraform: '/db', runners: 'runners' }] }),
  })
  await sync('main')
  t.like(await ask('GET', 'sources', undefined, key), { items: { length: 0 } })
  t.like(await ask('GET', 'sources/main', undefined, key), { status: 403 })
})

test('a mistake in a file removes no namespace that protects data, and module files declare nothing', async t => {
  const shop = manifest('Namespace', '/shop', { approvals: 0 })
  const { change, ask } = await following(t, {
    'all.yaml': [team('old'), manifest('Namespace', '/blog', { approvals: 0 })].join('---\n'),
    'secret.yaml': manifest('Namespace', '/shop/secret', { inherit: false, approvals: 0 }),
    'shop.yaml': shop,
    'db.yaml': offer('modules/db'),
    'modules/db/example.yaml': team('example'),
  })
  await ask('POST', 'apply', manifest('ConfigSet', '/shop/secret/a', { entries: { a: 1 } }))
  t.deepEqual(
    await change({
      'all.yaml': [team('new'), manifest('Namespace', '/blog', { rules: ['/typo'] })].join('---\n'),
      'secret.yaml': null,
      'db.yaml': `${offer('modules/db')}  oops: [`,
    }).then(lines => [...new Set(lines.map(line => line.replace(/:\d+$/, '')))]),
    ['bad all.yaml', 'bad db.yaml', 'kept namespace/shop/secret', 'kept team/old'],
  )
})

test("a source's Schema limits a change in size, and the source itself writes no values", async t => {
  const schema = { properties: { ips: { 'x-confman-max-change': '25%' } } }
  const { change, ask } = await following(t, {
    'schema.yaml': manifest('Schema', '/schemas/edge', { schema }),
    'edge.yaml': manifest('Namespace', '/edge', { schema: '/schemas/edge', approvals: 0 }),
  })
  await ask('PUT', 'config/edge/app/ips', '{"value": [1, 2]}')
  t.like(await ask('PUT', 'config/edge/app/ips', '{"value": []}'), { code: 'KONOR_ENGINE_SIZE_JUMP' })
  const emptied = manifest('ConfigSet', '/edge/app', { entries: { ips: [] } })
  t.deepEqual(await change({ 'app.yaml': emptied }), ['bad app.yaml:1'])
})
