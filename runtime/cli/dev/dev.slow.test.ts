import { existsSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { manifest } from '../../../simulations/crash/crash-cluster.ts'
import { KONOR_MAIN, spawnKonor, runKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { sealedOf } from '../../lib/sealing/sealed-value.ts'

const DEV = ['dev', '-f', '.', '--group', 'shop']
const SDK = new URL('../../../agent/sdk/index.js', import.meta.url).href

function project(t: ExecutionContext) {
  const cwd = tempDir(t)
  /** Replaces the file, as editors do. */
  const write = (name: string, text: string): void => {
    writeFileSync(join(cwd, 'saving'), text)
    renameSync(join(cwd, 'saving'), join(cwd, `${name}.yaml`))
  }
  const save = (name: string, entries: object): void =>
    write(name, manifest('ConfigSet', { path: `/shop/${name}` }, { entries }))
  const overrides = [{ where: { region: 'eu' }, set: '/shop/eu' }]
  const spec = { sets: ['/shop/base'], merge: 'deep', overrides, policy: 'only-in-central' }
  const schema = { properties: { pool: { type: 'integer' } } }
  write('group', manifest('Group', { name: 'shop' }, spec))
  write('schema', manifest('Schema', { path: '/shop/schema' }, { schema }))
  write('namespace', manifest('Namespace', { path: '/shop' }, { schema: '/shop/schema' }))
  save('base', { pool: 1, db: { host: 'us', port: 5432 } })
  save('eu', { db: { host: 'eu' } })
  return { cwd, write, save }
}

test('konor dev passes merged overrides to a command, ends with it, and stores nothing', async t => {
  const { cwd } = project(t)
  const files = readdirSync(cwd)
  const script = 'echo "$DB"; echo "$KONOR_SOCKET"; exit 3'
  const { code, out, err } = await runKonor(cwd, [...DEV, '--label', 'region=eu', '--', 'sh', '-c', script])
  const [db, socket = ''] = out.split('\n')
  t.deepEqual([code, db], [3, '{"host":"eu","port":5432}'], err)
  t.false(existsSync(dirname(socket)))
  t.deepEqual(readdirSync(cwd), files)
})

test('konor dev restarts a program without an SDK, but only for a valid edit', async t => {
  const { cwd, write, save } = project(t)
  const dev = spawnKonor(t, [...DEV, '--', 'sh', '-c', 'echo "pool=$POOL"; exec sleep 600'], { cwd })
  await dev.waitForOutput(/pool=1/)
  save('base', { pool: 'many' })
  await dev.waitForOutput(/base\.yaml:2 \/spec\/entries\/pool: .*schema/)
  save('base', { pool: 2, beta: { $flag: { state: 'ENABLED' } } })
  await dev.waitForOutput(/\/spec\/entries\/beta/)
  write('base', '\n\nkind: [')
  await dev.waitForOutput(/base\.yaml:3/)
  rmSync(join(cwd, 'base.yaml'))
  await dev.waitForOutput(/ConfigSet \/shop\/base is not in these files/)
  save('base', { pool: 3 })
  await dev.waitForOutput(/pool=3/)
  t.is(dev.stdout, 'pool=1\npool=3\n')
  t.is((await dev.stop()).code, 143)
})

test('konor dev gives an edit to a program with an SDK without a restart', async t => {
  const { cwd, save } = project(t)
  const script = `
    const konor = await (await import('${SDK}')).connect({ group: 'shop', connectTimeoutMs: 60000 })
    konor.onChange(({ next }) => console.log('changed', next.values.pool))
    konor.onChange(change => change.requireRestart('pool'))
    console.log('started', konor.get('pool', 0))`
  const dev = spawnKonor(t, [...DEV, '--', process.execPath, '--input-type=module', '-e', script], { cwd })
  await dev.waitForOutput(/started 1/)
  for (const pool of [2, 3]) {
    save('base', { pool })
    await dev.waitForOutput(new RegExp(`(changed|started) ${pool}`))
  }
  await dev.waitForOutput(/needs a restart to use pool/)
  t.is(dev.stdout, 'started 1\nchanged 2\nchanged 3\n')
})

test('konor dev starts a command although some entries cannot be variables', async t => {
  const { cwd, save } = project(t)
  save('base', { pool: 1, 'a.b': 1, 'a-b': 2, large: 'x'.repeat(140_000) })
  const script = 'echo "$POOL $KONOR_DEV_ENTRY_POOL ${A_B-unset} ${LARGE-unset}"'
  const { out, err } = await runKonor(cwd, [...DEV, '--', 'sh', '-c', script])
  // The Spring Boot starter's test expects the same checksum.
  t.is(out, '1 6b86b273 unset unset\n', err)
  t.regex(err, /both map to A_B/)
  t.regex(err, /LARGE is \d+ bytes/)
})

test('konor run under konor dev passes on only the variables that it would in a cluster', async t => {
  const { cwd, save } = project(t)
  save('base', { pool: 1, hosts: ['a'], own: ['b'], wrapped: ['c'] })
  const run = [process.execPath, KONOR_MAIN, 'run', '--group', 'shop', '--once', '--file', 'app.properties']
  const script = 'echo "$POOL ${HOSTS-unset} $OWN $WRAPPED ${KONOR_DEV_ENTRY_POOL-unset}"'
  const args = [...DEV, '--', 'env', 'WRAPPED=script', ...run, '--', 'sh', '-c', script]
  const { out, err } = await runKonor(cwd, args, { env: { OWN: 'shell' } })
  t.is(out, '1 unset shell script unset\n', err)
})

test('konor dev names sealed values, and serves neither them nor a part of their map', async t => {
  const { cwd, save } = project(t)
  const sealed = sealedOf({ keyId: '0123456789a', bytes: new Uint8Array(48) })
  save('base', { password: sealed, db: sealed })
  const args = [...DEV, '--label', 'region=eu', '--', 'sh', '-c', 'echo "$PASSWORD,${DB-unset}"']
  const { out, err } = await runKonor(cwd, args, { env: { PASSWORD: 'local' } })
  t.is(out, 'local,unset\n', err)
  t.regex(err, /not serving (password, db|db, password)/)
})

test('konor dev suggests the group for a misspelled name, and starts nothing', async t => {
  const { code, out, err } = await runKonor(project(t).cwd, ['dev', '-f', '.', '--group', 'shp', '--', 'env'])
  t.deepEqual([code, out], [2, ''])
  t.regex(err, /no group shp.*shop/)
})
