import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { startTestCentral } from '../../simulations/kit/central.test.kit.ts'
import { keysToBackUp } from '../server/central/operations/backup-keys.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'
import { runKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'

const MAIN = fileURLToPath(new URL('main.js', import.meta.url))
const KEYS = ['cluster.key', 'admin.key', 'values.keys']

/** Prepares a stopped central with one group, and a shell in which `konor` is the built program. */
async function prepare(t: ExecutionContext) {
  const { home, up, konor, journalOf } = await startCluster(t)
  const central = await up()
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  await central.stop()
  const data = await journalOf()
  const temporary = join(home, 'tmp')
  mkdirSync(temporary)
  const env = { PATH: process.env['PATH'], HOME: home, TMPDIR: temporary, KONOR_DATA: data }
  const shell = (line: string) => {
    const script = `set -o pipefail; konor() { "${process.execPath}" "${MAIN}" "$@"; }; ${line}`
    return spawnSync('bash', ['-c', script], { cwd: home, env, encoding: 'utf8' })
  }
  return { home, data, temporary, shell }
}

test('a backup stream restores the journal and all keys, from a pipe or from a saved file', async t => {
  const { home, data, temporary, shell } = await prepare(t)
  const { status, stderr } = shell(`set -e
    konor backup - | tee saved | konor restore - --data piped
    konor journal verify saved
    konor restore saved --data from-file
    konor backup two; cat two two.keys | konor restore - --data joined`)
  t.is(status, 0, stderr)
  const keysIn = (folder: string) => KEYS.filter(name => existsSync(join(folder, name)))
  for (const target of ['piped', 'from-file'].map(name => join(home, name))) {
    t.deepEqual(keysIn(target), keysIn(data))
    for (const name of keysIn(data)) {
      t.deepEqual(readFileSync(join(target, name)), readFileSync(join(data, name)))
      t.is(statSync(join(target, name)).mode & 0o777, 0o600)
    }
    t.true(shell(`konor journal export --data ${target}`).stdout.includes('/teams/payments'))
    t.false(readFileSync(join(target, 'journal/journal.db')).includes('"sha256":"'))
  }
  t.deepEqual(keysIn(join(home, 'joined')), keysIn(data))
  t.deepEqual([readdirSync(temporary), existsSync(join(home, '-'))], [[], false])
})

test('a damaged backup stream restores nothing, and an interrupted backup fails', async t => {
  const { home, data, temporary, shell } = await prepare(t)
  t.is(shell('konor backup - > saved').status, 0)
  const saved = readFileSync(join(home, 'saved'))
  const keysAt = saved.lastIndexOf('{')
  const altered = Buffer.from(saved).fill('x', keysAt + 3, keysAt + 4)
  for (const [input, cause] of [
    [Buffer.alloc(0), /the input is empty/],
    [gzipSync(saved), /not a backup/],
    [saved.subarray(0, 5_000), /truncated/],
    [saved.subarray(0, keysAt), /ends before its keys/],
    [saved.subarray(0, -20), /keys after the journal are truncated/],
    [altered, /fails its checksum/],
  ] as const) {
    writeFileSync(join(home, 'input'), input)
    const { status, stderr } = shell('konor restore - --data target < input')
    t.not(status, 0)
    t.regex(stderr, cause)
    t.false(existsSync(join(home, 'target')))
  }
  rmSync(join(data, 'last-backup'))
  const closed = shell('konor backup - | true')
  t.not(closed.status, 0)
  t.regex(closed.stderr, /the backup is incomplete/)
  t.deepEqual([readdirSync(temporary), existsSync(join(data, 'last-backup'))], [[], false])
})

test('a backup of a data directory without a journal names the command for NATS', async t => {
  const home = tempDir(t)
  const { out, err } = await runKonor(home, ['backup', '-', '--data', home])
  t.is(out, '')
  t.regex(err, /KONOR_JOURNAL_MISSING[^]*konor journal copy/)
})

test('a backup with unusable keys is not intact, and one without keys warns', async t => {
  const home = tempDir(t)
  const at = (name: string) => join(home, name)
  for (const name of ['ours', 'theirs']) await (await startTestCentral(t, { dataDir: at(name) })).close()
  rmSync(at('ours/cluster.key'))
  t.regex(
    (await runKonor(home, ['backup', at('b'), '--data', at('ours')])).err,
    /warning: .* no cluster\.key/,
  )
  const expectDamage = async (name: string, cause: RegExp) => {
    const { code, out } = await runKonor(home, ['journal', 'verify', at(name)])
    t.is(code, 1)
    t.regex(out, cause)
  }
  writeFileSync(
    at('cut'),
    Buffer.concat([readFileSync(at('b')), readFileSync(at('b.keys'))]).subarray(0, -20),
  )
  await expectDamage('cut', /truncated/)
  writeFileSync(at('b.keys'), '')
  await expectDamage('b', /does not contain central's keys/)
  rmSync(at('b.keys'))
  await keysToBackUp(at('theirs'), at('b.keys')).write()
  await expectDamage('b', /do not belong/)
  t.regex((await runKonor(home, ['restore', at('b'), '--data', at('new')])).err, /OTHER_CLUSTER/)
  t.deepEqual(readdirSync(at('new')), [])
})

test('a wrong path or an empty file blames neither the disk nor NATS', async t => {
  const home = tempDir(t)
  const file = join(home, 'empty')
  writeFileSync(file, '')
  for (const [args, advice] of [
    [['journal', 'verify', file], /use another backup/],
    [['journal', 'copy', file, join(home, 'copy')], /konor restore/],
    [['backup', join(home, 'no/b'), '--data', home], /cannot find the directory/],
  ] as const) {
    const { err } = await runKonor(home, [...args])
    t.regex(err, advice)
    t.notRegex(err, /disk|NATS/)
  }
})

test('the verdict names sealed values without keys, and an outdated journal also after a copy', async t => {
  const home = tempDir(t)
  const [dataDir, copy, file] = [join(home, 'data'), join(home, 'copy'), join(home, 'b')]
  const { root, close } = await startTestCentral(t, { dataDir })
  const write = await root('PUT', 'config/app/token', { value: 'secret', seal: true })
  t.true(write.status < 300, JSON.stringify(write.body))
  await close()
  const konor = async (...args: string[]) => {
    const { code, out, err } = await runKonor(home, args)
    t.is(code, 0, err)
    return out + err
  }
  t.regex(await konor('journal', 'verify', '--data', dataDir), /^journal intact\n/)
  t.regex(
    await konor('backup', file, '--data', dataDir, '--without-value-keys'),
    /but 1 sealed value needs a values\.keys/,
  )
  t.regex(await konor('restore', file, '--data', join(home, 'new')), /warning: 1 sealed .* cannot decrypt/)
  // A script that deletes only the backup leaves the key file of the earlier run.
  rmSync(file)
  t.regex(await konor('backup', file, '--data', dataDir), /^journal intact\n/)
  writeFileSync(join(dataDir, 'journal/abandoned'), '')
  t.regex(await konor('journal', 'copy', dataDir, copy), /warning: the source is outdated/)
  t.regex(await konor('journal', 'verify', '--data', copy), /^journal OUTDATED/)
})

test('konor backup --keep adds a backup with all keys, and deletes only older backups of the same cluster', async t => {
  const { home, data, shell } = await prepare(t)
  const cluster = readFileSync(join(data, 'cluster.id'), 'utf8').trim()
  const named = (owner: string, days: number) =>
    `${owner}.${new Date(Date.now() - days * 86_400_000).toISOString().replaceAll(':', '-')}.backup`
  const kept = [named(cluster, 1), named('lost', 9), 'notes.backup']
  const old = [named(cluster, 3), `${named(cluster, 1)}.partial`]
  const stored = () => readdirSync(join(home, 'all')).toSorted()
  t.regex(shell('konor backup all --keep 2d').stderr, /--keep needs a directory/)
  mkdirSync(join(home, 'all'))
  for (const name of [...kept, ...old]) writeFileSync(join(home, 'all', name), '')
  t.regex(shell('konor backup all --keep 14').stderr, /a duration such as 14d/)
  t.not(shell('konor backup all --keep 2d --data missing').status, 0)
  t.deepEqual(stored(), [...kept, ...old].toSorted(), 'a failed backup deletes nothing')

  const file = shell('konor backup all --keep 2d').stdout.trim()
  t.deepEqual(stored(), [...kept, file.replace('all/', '')].toSorted())
  t.is(statSync(join(home, file)).mode & 0o777, 0o600)
  t.regex(shell('konor restore all --data new').stderr, new RegExp(`${file}\\s+all/${kept[0]}\\s+all/lost`))
  t.is(shell(`konor restore ${file} --data new`).status, 0)
  for (const name of KEYS) t.deepEqual(readFileSync(join(home, 'new', name)), readFileSync(join(data, name)))
})

test("in a pod, a backup to central's own volume is not recorded", async t => {
  const { data, shell } = await prepare(t)
  const inPod = (line: string) => shell(`export KUBERNETES_SERVICE_HOST=127.0.0.1; ${line}`)
  const isRecorded = () => existsSync(join(data, 'last-backup'))
  for (const target of [`${data}/../own`, '$TMPDIR/own', `${data} --keep 1d`])
    t.regex(inPod(`konor backup ${target}`).stderr, /does not count it as a backup/)
  t.false(isRecorded())
  t.is(inPod(`konor backup ${tempDir(t)} --keep 1d`).status, 0)
  t.true(isRecorded())
})
