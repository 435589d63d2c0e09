import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import test, { type ExecutionContext } from 'ava'
import { manifests, startTestCentral } from '../../simulations/kit/central.test.kit.ts'
import type { RunResult } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { blockOfPage, exampleWorkflow } from '../../simulations/kit/tutorial-shell.test.kit.ts'
import { nodeRandom } from '../lib/ports/node/node-random.ts'
import { createClient } from './client/client.ts'
import { followedSet } from './followed-set.ts'

const GUIDE = 'docs/guides/operate/schemas.md'
const MAIN = fileURLToPath(new URL('main.js', import.meta.url))
const SCHEMA =
  'Schema /schemas/shop { schema: { x-confman-max-change: 50%, additionalProperties: { x-confman-max-change: 25% } } }'

const lines = (length: number): string => 'deny\n'.repeat(length)
const printedIn = (text: string): string => /intended, run `(.*?)`/.exec(text)?.[1] ?? 'false'
const namespace = (approvals: number): string =>
  `Namespace /shop { schema: /schemas/shop, approvals: ${approvals}, roles: { admin: [ci, leads] } }`

async function start(t: ExecutionContext) {
  t.timeout(180_000)
  const central = await startTestCentral(t)
  const cwd = tempDir(t)
  mkdirSync(join(cwd, 'config'))
  const write = (file: string, text: string): void => writeFileSync(join(cwd, file), text)
  const sh = (script: string, key = central.rootKey): Promise<RunResult> =>
    new Promise(resolve => {
      const env = { PATH: process.env['PATH'], HOME: cwd, KONOR_URL: central.url, KONOR_API_KEY: key }
      const konor = `konor() { "${process.execPath}" "${MAIN}" "$@"; }`
      const child = execFile('bash', ['-ec', `${konor}\n${script}`], { cwd, env }, (_, out, err) =>
        resolve({ code: child.exitCode, out, err }),
      )
    })
  const ok = async (script: string, key?: string): Promise<RunResult> => {
    const result = await sh(script, key)
    t.is(result.code, 0, `${script}\n${result.err}`)
    return result
  }
  const keyOf = async (name: string, team: string): Promise<string> =>
    String((await central.root('POST', 'keys', { name, teams: [team] })).body.key)
  const valueAt = async (path: string): Promise<unknown> =>
    (await central.root('GET', `config${path}`)).body.value
  return { ...central, write, sh, ok, keyOf, valueAt }
}

test.serial("the Schemas guide's generated list is refused until its jump is allowed", async t => {
  const { write, sh, ok, valueAt } = await start(t)
  write('config/edge.yaml', blockOfPage(GUIDE, '# config/edge.yaml'))
  const { out, err } = await ok(blockOfPage(GUIDE, 'generate 200'))
  const refusal = blockOfPage(GUIDE, 'shrinks from 220').trim()
  t.regex(out, /exit 2, expected 2/)
  t.true(err.includes(refusal), err)
  for (const verb of ['diff', 'plan']) {
    const preview = await sh(`konor ${verb} -f config/`)
    t.deepEqual([preview.code, preview.err.includes(refusal)], [2, true], preview.err)
  }
  t.is((await sh('konor diff -f config/ --allow-jump blocklist')).code, 1)
  t.regex(String(await valueAt('/edge/proxy/blocklist')), /\.220\n$/)
  await ok(blockOfPage(GUIDE, 'config/ --allow-jump blocklist'))
  t.regex(String(await valueAt('/edge/proxy/blocklist')), /\.12\n$/)
})

for (const approvals of [0, 1])
  test.serial(
    `the Git guide's pipeline passes after its printed command, with ${approvals} approvals`,
    async t => {
      const { root, write, sh, ok, keyOf, valueAt } = await start(t)
      const [ci, ana, ben] = [
        await keyOf('ci', 'ci'),
        await keyOf('ana', 'leads'),
        await keyOf('ben', 'leads'),
      ]
      const { apply, wait } = exampleWorkflow()
      const pipeline = `git() { echo 'abc Generate'; }\n${apply}\n${wait}`
      const merge = (length: number): void =>
        write(
          'config/shop.yaml',
          manifests(
            `ConfigSet /shop/app ${JSON.stringify({ entries: { 'deny list': lines(length) } })}`,
            'Group prod { sets: [/shop/app], policy: eventual }',
          ),
        )
      merge(100)
      await ok('konor apply -f config/ --wait')
      await root('POST', 'apply', manifests(SCHEMA, namespace(approvals)))
      merge(10)
      const refused = await sh(pipeline, ci)
      t.is(refused.code, 2, refused.err)
      const { out } = await ok(`${printedIn(refused.err)} -o name`, ana)
      if (approvals > 0) {
        const id = out.trim().replace('request/', '')
        t.regex((await ok(`konor request show ${id}`, ben)).out, /allows a jump in the size of deny list/)
        await ok(`konor request approve ${id} && konor request publish ${id}`, ben)
      }
      await ok(pipeline, ci)
      t.is(await valueAt('/shop/app/deny%20list'), lines(10))
    },
  )

test.serial('each command that edits keys accepts the flag', async t => {
  const { root, write, sh, ok } = await start(t)
  const sets = ['staging', 'prod'].flatMap((name, at) => [
    `ConfigSet /shop/${name} ${JSON.stringify({ entries: { a: lines(at + 1), b: [1], c: [1], d: [1], e: [1] } })}`,
    `Group ${name} { sets: [/shop/${name}], policy: eventual }`,
  ])
  await root('POST', 'apply', manifests(SCHEMA, namespace(0), ...sets), { prefer: 'wait=30' })
  write('d.json', '{"d": []}')
  for (const [command, keys] of [
    ['config promote /shop/staging /shop/prod a', 'a'],
    ['config set /shop/prod b=[] c=[]', 'b --allow-jump c'],
    ['config import /shop/prod d.json', 'd'],
    ['config rm /shop/prod e', 'e'],
    ['request create /shop/staging b=[] --submit', 'b'],
  ]) {
    t.regex((await sh(`konor ${command}`)).err, new RegExp(`add --allow-jump ${keys}$`, 'm'), command)
    await ok(`konor ${command} --allow-jump ${keys}`)
  }
})

test.serial('a followed ConfigMap is accepted after the command in its refusal', async t => {
  const { root, url, rootKey, write, ok, valueAt } = await start(t)
  const group = 'Group prod { sets: [/shop/app], policy: eventual }'
  await root('POST', 'apply', manifests(SCHEMA, namespace(0), 'ConfigSet /shop/app { entries: {} }', group))
  const set = followedSet(
    {
      clientFor: () =>
        createClient({ url, apiKey: rootKey, timeoutMs: 30_000, random: nodeRandom, trace: () => {} }),
    },
    'prod',
    '/shop/app',
  )
  const follow = (data: Record<string, string>) =>
    set.apply(data, [], { message: 'edit', startedMs: 0 }, { namespace: 'shop', configMap: 'app' })
  const kubectl = `kubectl() { test "$1 $2 $3 $4 $5" = '-n shop get configmap app' && cat "$(cut -d '"' -f 2 <<< "$7")"; }`
  for (const data of [{ 'a.txt': lines(100), b: 'x' }, { 'a.txt': lines(10) }]) {
    for (const [key, value] of Object.entries(data)) write(key, value)
    const answer = await follow(data)
    t.is(answer.is, 'refused')
    await ok(`${kubectl}\n${printedIn('why' in answer ? answer.why : '')}`)
    t.like(await follow(data), { is: 'accepted' })
    t.is(await valueAt('/shop/app/a.txt'), data['a.txt'])
  }
})
