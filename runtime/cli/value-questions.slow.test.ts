import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { konorWithServer, manifests } from '../../simulations/kit/central.test.kit.ts'
import { flagEntry, splitEntry } from '../core/manifest/flags/flag.test.kit.ts'
import { runKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'

const WAIT = { prefer: 'wait=60' }
const NO_EFFECT = /no effect in prod: overridden by \/shop\/prod/

async function startShop(t: ExecutionContext) {
  const central = await konorWithServer(t)
  const apply = async (...lines: readonly string[]): Promise<void> => {
    const { body } = await central.root('POST', 'apply', manifests(...lines), WAIT)
    t.is(body.state, 'succeeded', JSON.stringify(body))
  }
  await apply(
    'ConfigSet /shop/base { entries: { pool: 10, host: main, db: { port: 1 } } }',
    'ConfigSet /shop/prod { entries: { pool: 40, db: { name: shop } } }',
    'ConfigSet /shop/eu { entries: { host: eu } }',
    'Group dev { sets: [/shop/base], policy: eventual }',
    'Group prod { sets: [/shop/base, /shop/prod], policy: eventual, merge: deep, overrides: [{ where: { region: eu }, set: /shop/eu }] }',
  )
  const konor = (line: string) => central.konor(line.split(' '))
  const set = (path: string, entries: object, seal: readonly string[] = []) =>
    central.root('PATCH', `config${path}/`, { set: entries, seal }, WAIT)
  return { ...central, apply, konor, set }
}

test('the history marks a version while its undo is in effect', async t => {
  const { konor, set } = await startShop(t)
  const { body } = await set('/shop/base', { host: 'bad' })
  const undone = async () => (await konor('config history /shop/base')).out.match(/^\d(?= .*\(undone\))/gm)
  const undo = (await konor(`job undo ${body.id} --wait -o name`)).out.trim()
  t.deepEqual(await undone(), ['2'])
  await konor(`job undo ${undo.replace('job/', '')} --wait`)
  t.deepEqual(await undone(), ['3'])
})

test('a dry run and the history name the groups in which an edit has no effect', async t => {
  const { konor, control, set, apply } = await startShop(t)
  const { out } = await konor('config set /shop/base pool=25 --dry-run')
  t.regex(out, /group\/dev \(effective\): 1 key changes/)
  t.regex(out, NO_EFFECT)
  t.regex(
    (await konor('config set /shop/base host=new --dry-run')).out,
    /no effect in prod \(region=eu\): overridden by \/shop\/eu/,
  )
  t.is((await control.path('/shop/base')).version, 1)

  await set('/shop/base', { db: { port: 2 } })
  await set('/shop/base', { pool: 25 })
  const history = (await konor('config history /shop/base')).out
  t.regex(history, /^3 .*no effect in prod: overridden by \/shop\/prod, committed in dev$/m)
  t.regex(history, /^2 .*committed in dev, prod$/m)

  await apply('Namespace /shop { approvals: 1 }')
  const governedEdit = await konor('config set /shop/base pool=30 --dry-run')
  t.regex(governedEdit.out, NO_EFFECT)
  t.regex(governedEdit.err, /approval/)
  t.is(governedEdit.code, 0)
  t.deepEqual((await control.requests({ limit: 1 }, {})).items, [])
})

test('a dry run prints neither a sealed value nor the content of a file', async t => {
  const { konor, home, apply } = await startShop(t)
  writeFileSync(join(home, 'value'), 'zq-private')
  for (const entry of [`note=@${join(home, 'value')}`, 'note=zq-private --seal']) {
    const { out, err } = await konor(`config set /shop/base ${entry} --dry-run`)
    t.regex(out, /note/)
    t.notRegex(out + err, /zq-private/)
  }
  await apply('Namespace /shop { approvals: 1 }')
  const { out } = await konor('config set /shop/base note=zq-private --seal --dry-run -o json')
  t.regex(out, /note/)
  t.notRegex(out, /zq-private/)
})

test('a removal warns where the key disappears, and a misspelled path gets a suggestion', async t => {
  const { konor } = await startShop(t)
  t.notRegex((await konor('config rm /shop/prod pool --dry-run')).err, /disappears/)
  for (const flag of ['--dry-run', '--wait']) {
    t.regex(
      (await konor(`config rm /shop/base host ${flag}`)).err,
      /host disappears from dev, prod \(without overrides\):/,
    )
    t.regex((await konor(`config set /shop/prd pool=5 ${flag}`)).err, /did you mean \/shop\/prod\?/)
    t.notRegex((await konor(`config set /shop/canary pool=5 ${flag}`)).err, /did you mean/)
  }
})

test('an urgent change with other effects warns about a new key that resembles an existing one', async t => {
  const { konor } = await startShop(t)
  const urgent = async (entry: string) => (await konor(`config set ${entry} --urgent --message INC-1`)).err
  t.regex(await urgent('/shop/prod hots=off pool=1 --dry-run'), /hots is a new key \(did you mean "host"\?\)/)
  t.regex(await urgent('/shop/base pol=0 host=b --wait'), /pol is a new key \(did you mean "pool"\?\)/)
  for (const entry of ['/shop/prod host=off', '/shop/base checkout=false'])
    t.notRegex(await urgent(`${entry} --wait`), /did you mean/)
  t.notRegex((await konor('config set /shop/base host2=spare --wait')).err, /did you mean/)
})

test('get values dates each value by its last effective change, also after a rollback', async t => {
  const { konor, set } = await startShop(t)
  await set('/shop/base', { pool: 11, host: 'next' })
  const { out, err } = await konor('get values prod')
  t.regex(out, /^pool +40 +\/shop\/prod +1 .*\/shop\/base: 11$/m)
  t.regex(out, /^host +"next" +\/shop\/base +2 /m)
  t.regex(out, /^db .*merged with \/shop\/base/m)
  t.regex(err, /nodes with region=eu get host from \/shop\/eu/)
  await konor('rollout undo prod --wait')
  await set('/shop/prod', { pool: 41 })
  t.regex((await konor('get values prod')).out, /^host +"main" +\/shop\/base +3 /m)
})

test('describe lists the users of a ConfigSet or key, and search finds no sealed value', async t => {
  const { konor, set } = await startShop(t)
  t.regex(
    (await konor('describe configset /shop/base')).out,
    /prod .* {2}pool by \/shop\/prod; host by \/shop\/eu where region=eu$/m,
  )
  t.regex((await konor('describe configset /shop/base --key db')).out, /prod .* none$/m)
  t.is((await konor('describe configset /shop/base --key missing')).code, 3)
  t.is((await konor('describe group prod --key db')).code, 2)
  await set('/shop/prod', { note: 'main' }, ['note'])
  t.is((await konor('config search MAIN -o name')).out, '/shop/base/host\n')
  await set('/many', Object.fromEntries(Array.from({ length: 101 }, (_, at) => [`item${at}`, at])))
  t.regex((await konor('config search item')).err, /showing 100 of 101 keys/)
})

test('flag ls shows overrides, sealed replacements and flags that no group uses', async t => {
  const { konor, set } = await startShop(t)
  await set('/shop/base', { banner: flagEntry(), beta: splitEntry(100) })
  await set('/shop/eu', { banner: splitEntry(10) })
  await set('/shop/prod', { beta: flagEntry() }, ['beta'])
  await set('/shopping', { unused: flagEntry() })
  const { out } = await konor('flag ls')
  t.regex(out, /^banner +- +prod \(region=eu; on 10%, off 90%\) +dev, prod +-$/m)
  t.regex(out, /^beta +dev \(on 100%, off 0%\) +- +- +prod \(sealed\)$/m)
  t.regex(out, /^unused /m)
  t.regex((await konor('get values dev')).out, /^banner +\{[^…]+\} +\/shop\/base /m)
  t.notRegex((await konor('flag ls /shop')).out, /unused/)
})

test("answers about values reveal nothing of another team's layers", async t => {
  const { apply, set, person, withNewKey } = await startShop(t)
  await apply(
    'Namespace /shop { approvals: 0, roles: { editor: [shop], viewer: [guests] } }',
    'Namespace /bank { approvals: 0, roles: { admin: [bank] } }',
    `ConfigSet /bank/main { entries: { pool: 77, vault: ${JSON.stringify(flagEntry())} } }`,
    'Group both { sets: [/shop/base, /bank/main], policy: eventual }',
  )
  t.like(await set('/shop/base', { pool: 11, banner: flagEntry() }), {
    body: { state: 'succeeded', detail: undefined },
  })
  const editor = await person('ana', 'shop')
  const edit = { changes: [{ path: '/shop/base', set: { pool: 12 }, remove: ['host'] }] }
  for (const { status, body } of [
    await editor('GET', 'usage/shop/base'),
    await editor('GET', 'flags'),
    await editor('GET', 'history/shop/base?changes=true'),
    await editor('POST', 'requests/preview', edit),
  ]) {
    t.is(status, 200)
    // An ID can contain the letters of "bank".
    t.notRegex(JSON.stringify(body), /\bbank|vault|disappears from both/)
  }
  t.like((await editor('GET', 'flags')).body, { hidden: ['both'] })
  // The hidden layer sets only one of these keys, and the warning must not reveal which.
  const removal = await editor('POST', 'requests/preview', {
    changes: [{ path: '/shop/base', remove: ['host', 'pool'] }],
  })
  t.regex(String(removal.body.diff.warnings), /host, pool may disappear from both/)
  for (const line of [
    'Group dev { sets: [/shop/base, /bank/main], policy: eventual }',
    'Group fresh { sets: [/shop/base, /bank/main], policy: eventual }',
    'Group both { sets: [/shop/base], policy: eventual }',
    'ConfigSet /bank/main { entries: {} }',
  ]) {
    const { body } = await editor('POST', 'requests/preview', { documents: manifests(line) })
    t.notRegex(JSON.stringify(body), /vault|:77\b/, line)
  }
  for (const path of ['groups/both/values', 'usage/bank/main'])
    t.is((await editor('GET', path)).status, 403, path)
  for (const other of [
    await person('ben', 'guests'),
    await person('cy', 'bank'),
    await withNewKey({ name: 'reader', teams: ['shop'], readOnly: true }),
  ])
    t.is((await other('POST', 'requests/preview', edit)).status, 403)
})

test('get values falls back to the committed values for an idle node', async t => {
  const item = { key: 'pool', value: 10, from: '/shop' }
  const server = createServer(({ url = '' }, response) => {
    const body = url.includes('/effective?node=n1')
      ? { revision: 1, entries: { pool: 10 }, from: { pool: '/shop' } }
      : { group: 'idle', revision: null, committed: 1, items: [], overrides: [] }
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(body))
  })
  await new Promise<void>(resolve => void server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => void server.close())
  const env = {
    KONOR_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    KONOR_API_KEY: 'key',
  }
  const { out, err } = await runKonor(tempDir(t), ['get', 'values', 'idle', '--node', 'n1', '-o', 'json'], {
    env,
  })
  t.regex(err, /showing the committed values/)
  t.like(JSON.parse(out), { items: [item] })
})

test('a request to change layers has a preview, and its job has a diff', async t => {
  const { root, konor, control } = await startShop(t)
  const documents = manifests(
    'Group dev { sets: [/shop/base, /shop/eu], policy: eventual }',
    'ConfigSet /shop/prod { entries: { pool: 41, db: { name: shop } } }',
  )
  t.like((await root('POST', 'requests/preview', { documents })).body, {
    diff: { groups: [{ group: 'dev', changes: [{ key: 'host', after: 'eu' }] }] },
  })
  const { id } = (await root('POST', 'requests', { documents, submit: true })).body
  await control.waitForJob((await root('POST', `requests/${id}/publish`)).body.job, 60_000)
  t.regex((await konor('get jobs --group dev')).out, /group\/dev\n +host .*main.* → .*eu/)
  t.regex((await konor('config history /shop/prod')).out, new RegExp(`^2 .* ${id} .*\n1 `, 'm'))
})
