import test from 'ava'
import { writesOf } from '../../../../server/central/writes/writes.test.kit.ts'
import { manifests, startTestCentral } from '../../../../../simulations/kit/central.test.kit.ts'
import { flagEntry } from '../../../manifest/flags/flag.test.kit.ts'
import { ADMIN, TestCore } from '../../core.test.kit.ts'
import { SEAL_ACTION } from '../../commands/declare-body.ts'
import { documentAt } from '../versions/edited-set.ts'
import { prepareApply } from '../prepare-apply.ts'

const bad = flagEntry({ defaultVariant: 'zq-secret' })
const declaring = (entries: object): string =>
  manifests(`ConfigSet /shop ${JSON.stringify({ entries }, null, 1).replaceAll('\n', '\n ')}`)

test('every write path refuses an invalid flag, and names its pointer', async t => {
  const { root } = await startTestCentral(t)
  const responses = {
    put: await root('PUT', 'config/shop/k', { value: bad }),
    patch: await root('PATCH', 'config/shop/', { set: { k: bad }, remove: [] }),
    sealed: await root('PATCH', 'config/shop/', { set: { k: bad }, remove: [], seal: ['k'] }),
    import: await root('POST', 'import', { changes: [{ path: '/shop', set: { k: bad } }] }),
    apply: await root('POST', 'apply', declaring({ k: bad })),
    diff: await root('POST', 'diff', declaring({ k: bad })),
    request: await root('POST', 'requests', { changes: [{ path: '/shop', set: { k: bad } }], submit: true }),
  }
  for (const [name, { status, body }] of Object.entries(responses)) {
    t.true(status >= 400, name)
    t.regex(JSON.stringify(body), /k\/\$flag\/defaultVariant/, name)
    t.notRegex(JSON.stringify(body), /zq-secret/, name)
  }
  t.like(responses.apply.body.errors[0], { pointer: '/spec/entries/k/$flag/defaultVariant', line: 13 })
  t.is((await root('GET', 'config/shop/k')).status, 404)
})

test('an invalid flag of an earlier release blocks neither other changes nor an undo', async t => {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  const old = { $flag: 'anything' }
  // Resealing skips validation, so it can store what an earlier release stored.
  const request = { id: 'earlier', caller: ADMIN, action: SEAL_ACTION, options: {} }
  await core.leader.submit(preparation =>
    prepareApply(preparation, request, [documentAt('/shop', {}, { old })]),
  )
  const writes = writesOf(core)
  const change = (set: object, more = {}) =>
    writes.changeEntries({ path: '/shop', set: { ...set }, remove: [], ...more }, ADMIN)
  await t.notThrowsAsync(change({ limit: 1 }))
  await t.notThrowsAsync(core.apply(declaring({ old, limit: 2 })))
  await t.throwsAsync(change({ copy: old }), { message: /^invalid flag in \/shop: copy\/\$flag: / })
  await change({ old: flagEntry() })
  await t.notThrowsAsync(change({}, { isRollback: true }))
  await t.notThrowsAsync(change({ limit: 3 }, { from: 1 }))
})

test('one job validates a bounded amount of flags, and unchanged flags do not count', async t => {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  const large = flagEntry({ metadata: { text: 'x'.repeat(100_000) } })
  const flags = (length: number) =>
    declaring(Object.fromEntries(Array.from({ length }, (_, index) => [`k${index}`, large])))
  await t.throwsAsync(core.apply(flags(12)), { message: /at most 1 MiB of flags/ })
  await core.apply(flags(6))
  await t.notThrowsAsync(core.apply(flags(12)))
})

test('a write cannot turn a flag into text, in its own ConfigSet or in a later layer', async t => {
  const { root } = await startTestCentral(t)
  const wait = { prefer: 'wait=30' }
  const theme = flagEntry({ variants: { on: 'dark', off: 'light' } })
  const layers = manifests(
    'ConfigSet /eu { entries: {} }',
    'Group shop { sets: [/shop, /eu], policy: eventual }',
  )
  await root('POST', 'apply', `${declaring({ k: flagEntry(), theme, old: 'text' })}---\n${layers}`, wait)
  const put = (key: string, value: unknown, seal = false) =>
    root('PUT', `config/${key}`, { value, seal }, wait)
  for (const { body } of [
    await put('shop/k', 'off'),
    await put('shop/k', '{"$flag": {', true),
    await put('eu/k', 'off'),
    await root('POST', 'apply', declaring({ k: 'off' })),
  ])
    t.regex(body.detail, /^cannot set k in \/\w+ to text, because it is a flag/)
  t.regex((await put('eu/k', { defaultVariant: 'on' })).body.detail, /to a part of a flag/)
  t.is((await put('shop/theme', 'dark')).status, 200)
  t.is((await put('shop/k', false)).status, 200)
  const { id } = (await put('shop/old', flagEntry())).body
  t.is((await root('POST', `jobs/${id}/undo`, {}, wait)).status, 200)
})
