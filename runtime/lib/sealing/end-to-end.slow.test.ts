import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { startCluster } from '../../../simulations/kit/cluster.test.kit.ts'
import { allBytesIn } from '../../journal/all-bytes.test.kit.ts'

const SECRET = 'correct-horse-battery'

const MANIFEST = `apiVersion: konorkestra/v1
kind: Schema
metadata: { path: /schemas/shop }
spec: { schema: { properties: { password: { type: string, minLength: 8, x-confman-encrypted: true } } } }
---
apiVersion: konorkestra/v1
kind: Namespace
metadata: { path: /shop }
spec: { schema: /schemas/shop, approvals: 0 }
---
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /shop }
spec: { entries: { plainly: visible-marker, password: ${SECRET}-1 } }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: shop }
spec: { sets: [/shop], policy: eventual }
`

const PROGRAM = 'console.log("has", process.env.PASSWORD); setInterval(() => {}, 1000)'

test('a sealed value reaches processes with or without central, and appears in no file or log', async t => {
  const { home, up, agent, unlinkedAgent, konor } = await startCluster(t)
  const central = await up('central', ['--log-level', 'debug'])
  // The files of the user and the process may hold the plaintext.
  const own = join(home, 'own')
  mkdirSync(own)
  writeFileSync(join(own, 'shop.yaml'), MANIFEST)
  writeFileSync(join(own, 'second'), `${SECRET}-2`)
  const outputs: string[] = []
  const ask = async (...args: readonly string[]) => {
    const ran = await konor(args)
    outputs.push(ran.out, ran.err)
    return ran
  }
  t.is((await ask('apply', '-f', 'own/shop.yaml', '--wait')).code, 0)
  t.is((await ask('diff', '-f', 'own/shop.yaml')).code, 0, 'what is applied twice changes nothing')
  const { out: token } = await konor(['token', 'create', 'shop'])
  const flags = ['--log-level', 'debug']
  const node = await agent('n1', token.trim(), flags)
  const socket = ['--socket', join(home, 'n1.sock')]
  const command = ['--', process.execPath, '-e', PROGRAM]
  const run = [
    'run',
    '--group',
    'shop',
    ...socket,
    '--file',
    join(own, 'shop.json'),
    '--on-change',
    'restart',
  ]
  const starts: string[] = []
  const running = spawnKonor(t, [...run, ...command], { cwd: home, onLine: line => starts.push(line) })
  await running.waitForOutput(new RegExp(`has ${SECRET}-1`))
  t.is((await ask('config', 'set', '/shop', 'password=@own/second', '--wait')).code, 0)
  await running.waitForOutput(new RegExp(`has ${SECRET}-2`))
  t.true(readFileSync(join(own, 'shop.json'), 'utf8').includes(`${SECRET}-2`))

  const rotated = await ask('seal', 'rotate', '--wait')
  t.is(rotated.code, 0, rotated.err)
  t.is(starts.filter(line => line.includes('has')).length, 2, 'a different key does not change the value')
  const keys = join(home, 'central', 'values.keys')
  const kept = readFileSync(keys, 'utf8')
  writeFileSync(keys, kept.split('\n').slice(0, 2).join('\n') + '\n')
  await ask('seal', 'status')
  const partly = await ask('seal', 'renew', '--wait')
  t.is(partly.code, 8, 'its key is lost')
  t.regex(partly.err, /skipped \//)
  t.notRegex(partly.err, /sealed values use the newest key/)
  writeFileSync(keys, kept)
  t.is((await ask('backup', 'monday.backup', '--data', 'central')).code, 0)
  t.is((await konor(['config', 'get', '/shop/password', '--reveal'])).out, `${SECRET}-2\n`)
  t.regex(
    (await ask('config', 'export', '/shop', '--as', 'env')).err,
    /^sealed values .*: password; use --reveal to export them\n/,
  )

  await central.stop()
  await node.stop()
  const alone = await unlinkedAgent('n1', undefined, flags)
  await pollUntil('the node serves it without central', async () => {
    const { out } = await konor(['read', 'shop', 'password', ...socket])
    return out === `${SECRET}-2\n`
  })
  await alone.stop()
  for (const text of [...outputs, central.stdout, central.stderr, node.stdout, node.stderr, alone.stderr])
    t.notRegex(text, new RegExp(SECRET))
  const files = readdirSync(home, { recursive: true, withFileTypes: true })
    .filter(one => one.isFile() && one.parentPath !== own)
    .map(one => join(one.parentPath, one.name))
  t.true(files.some(file => file.endsWith('monday.backup')))
  for (const file of files) t.false(readFileSync(file).includes(SECRET), file)
  const written = await allBytesIn(join(home, 'central'))
  t.true(written.includes('visible-marker'), 'the search finds what is there')
  t.false(written.includes(SECRET))
})
