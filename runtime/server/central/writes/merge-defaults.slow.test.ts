import { exec } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import test, { type ExecutionContext } from 'ava'
import { konorWithServer, manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { KONOR_MAIN } from '../../../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'

const shop = (entries: string) => manifests(`ConfigSet /shop/app { entries: { ${entries} } }`)
/** No group uses the ConfigSet. */
const URGENT = '?urgent=true&force=true'

async function start(t: ExecutionContext) {
  const central = await startTestCentral(t)
  const { root } = central
  return {
    ...central,
    apply: async (entries: string, query = '', headers = {}) =>
      (await root('POST', `apply${query}`, shop(entries), headers)).body,
    set: (key: string, value: unknown, query = '', more = {}) =>
      root('PUT', `config/shop/app/${key}${query}`, { value, ...more }, INCIDENT),
    values: async () =>
      Object.fromEntries(
        (await root('GET', 'config/shop/app/')).body.items.map((one: { key: string; value: unknown }) => [
          one.key,
          one.value,
        ]),
      ),
  }
}

const INCIDENT = { 'konor-message': 'incident' }

test('an apply without options keeps an edit, and shows both values and the command that ends it', async t => {
  const { apply, set, values } = await start(t)
  await apply('checkout: true, banner: a')
  await set('checkout', false)
  const { warnings } = await apply('checkout: true, banner: b')
  t.regex(
    warnings[0],
    /: checkout is false, and true in the manifest\. .* konor config set \/shop\/app 'checkout=true'$/,
  )
  t.deepEqual(await values(), { checkout: false, banner: 'b' })
})

test('the warning about a kept edit has no secret', async t => {
  const { apply, set } = await start(t)
  await apply('db-password: Tr0ub4dor-one')
  await set('db-password', 'Tr0ub4dor-two')
  const { warnings } = await apply('db-password: Tr0ub4dor-one')
  t.regex(warnings[0], /db-password differs from the manifest.*--no-keep-edits/)
  t.notRegex(warnings.join(), /Tr0ub4dor/)
})

for (const [name, query, headers] of [
  ['keepEdits=false', '?keepEdits=false', {}],
  ['If-Match', '', { 'if-match': '"2"' }],
  ['the Terraform provider of 0.9.0', '', { 'konor-message': 'terraform%20apply' }],
] as const)
  test(`an apply with ${name} keeps no edit`, async t => {
    const { apply, set, values } = await start(t)
    await apply('checkout: true')
    await set('checkout', false)
    await apply('checkout: true', query, headers)
    t.deepEqual(await values(), { checkout: true })
  })

for (const [name, query, headers, checkout] of [
  ['no option', '', {}, false],
  ['the default of the CLI', '&keepEdits=true', { prefer: 'keep-edits=default' }, false],
  ['an explicit keepEdits', '&keepEdits=true', {}, true],
] as const)
  test(`after an urgent apply with ${name}, the earlier files leave checkout ${checkout}`, async t => {
    const { apply, values } = await start(t)
    await apply('checkout: true')
    await apply('checkout: false', `${URGENT}${query}`, { ...headers, ...INCIDENT })
    t.deepEqual(await values(), { checkout: false })
    await apply('checkout: true')
    t.deepEqual(await values(), { checkout })
  })

for (const way of ['an apply', 'an urgent apply', 'a request'])
  test(`without a record, ${way} sets its keys, except over a mitigation, and other keys stay`, async t => {
    const { root, apply, set, values } = await start(t)
    for (const [key, value] of Object.entries({ limit: 10, checkout: true, pool: 5 })) await set(key, value)
    await set('checkout', false, URGENT)
    const entries = 'limit: 20, checkout: true, fresh: 1'
    if (way === 'a request') {
      const { id } = (await root('POST', 'requests', { documents: shop(entries), submit: true })).body
      await root('POST', `requests/${id}/publish`, {})
    } else await apply(entries, way === 'an apply' ? '' : URGENT, INCIDENT)
    const expected = { limit: 20, checkout: false, pool: 5, fresh: 1 }
    t.deepEqual(await values(), expected)
    await apply(entries)
    t.deepEqual(await values(), expected)
  })

test('the assumed record seals the value of a sealed key', async t => {
  const { root, apply, set } = await start(t)
  await set('pin', 'hunter2', URGENT, { seal: true })
  await apply('pin: hunter1')
  const [old] = (await root('GET', 'seal')).body.keys
  await root('POST', 'seal/keys')
  await set('pin', 'hunter3')
  t.is((await root('DELETE', `seal/keys/${old.id}`)).body.code, 'KONOR_SEAL_KEY_IN_USE')
})

test('the CLI keeps its own urgent apply, lists it in a diff, and ends it with --no-keep-edits', async t => {
  const { konor, root } = await konorWithServer(t)
  const file = join(tempDir(t), 'shop.yaml')
  const run = (checkout: boolean, ...args: string[]) => {
    writeFileSync(file, shop(`checkout: ${checkout}`))
    return konor([...args, '-f', file])
  }
  const checkout = async () => (await root('GET', 'config/shop/app/checkout')).body.value
  await run(true, 'apply')
  await run(false, 'apply', '--urgent', '--force', '--message', 'incident')
  t.like(await run(true, 'diff'), {
    code: 0,
    out: 'configset/shop/app keeps the edit of checkout\nno changes\n',
  })
  t.is((await run(true, 'apply', '--wait')).code, 0)
  t.false(await checkout())
  t.is((await run(true, 'apply', '--no-keep-edits', '--skip-rejected')).code, 2)
  await run(true, 'apply', '--no-keep-edits')
  t.true(await checkout())
})

for (const approvals of [0, 1])
  test(`the printed command ends an edit of any short value, with ${approvals} approvals`, async t => {
    const { root, home, url, rootKey, konor } = await konorWithServer(t)
    const entries = { port: '8080', home: '@home', note: "it's $x", hosts: ['a'] }
    const file = manifests(`ConfigSet /shop/app ${JSON.stringify({ entries })}`)
    await root('POST', 'apply', file)
    await root('PATCH', 'config/shop/app/', { set: { port: 1, home: 1, note: 1, hosts: 1 } })
    await root('POST', 'apply', manifests(`Namespace /shop { approvals: ${approvals} }`))
    const [warning] = (await root('POST', 'diff', file)).body.warnings
    const command = /run konor (.*)$/.exec(warning)?.[1]
    const env = { HOME: home, KONOR_URL: url, KONOR_API_KEY: rootKey }
    const { stdout } = await promisify(exec)(`'${process.execPath}' '${KONOR_MAIN}' ${command} -o name`, {
      env,
    })
    if (approvals > 0)
      await konor(['request', 'publish', stdout.trim().replace('request/', ''), '--break-glass', 'test'])
    for (const [key, value] of Object.entries(entries))
      t.deepEqual((await root('GET', `config/shop/app/${key}`)).body.value, value)
  })
