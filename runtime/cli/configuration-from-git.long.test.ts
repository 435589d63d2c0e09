import { execFile } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import test, { type ExecutionContext } from 'ava'
import {
  blockOfPage,
  exampleWorkflow,
  scriptsOfPipeline,
} from '../../simulations/kit/tutorial-shell.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { manifests, startTestCentral } from '../../simulations/kit/central.test.kit.ts'
import { CONFIG_MAPS, CONSUL_EXPORT } from './formats/exports.test.kit.ts'
import type { RunResult } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { CrashCluster } from '../../simulations/crash/crash-cluster.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import type { EffectiveView } from '../core/contract/diff-views.ts'

const GUIDE = 'docs/guides/operate/configuration-from-git.md'
const MAIN = fileURLToPath(new URL('main.js', import.meta.url))

const blockWith = (text: string): string => blockOfPage('docs/reference/applying-manifests.md', text)
const PIPELINE = exampleWorkflow()
/** These tests need no bakes. */
const MANIFESTS = blockWith('# config/shop.yaml').replace('policy: guarded-strict', 'policy: eventual')

async function checkout(t: ExecutionContext) {
  const central = await startTestCentral(t)
  return { ...central, ...repository(t, central) }
}

/** Creates the guide's repository. `sh` runs a script there. */
function repository(t: ExecutionContext, central: { readonly url: string; readonly rootKey: string }) {
  const cwd = tempDir(t)
  mkdirSync(join(cwd, 'config'))
  const write = (file: string, text: string): void => writeFileSync(join(cwd, file), text)
  write('config/shop.yaml', MANIFESTS)
  write('config/nginx.conf', 'server {}\n')
  write('config/shop.env', 'PORT=8080\n')
  const sh = (script: string, key = central.rootKey): Promise<RunResult> =>
    new Promise(resolve => {
      const env = { PATH: process.env['PATH'], HOME: cwd, KONOR_URL: central.url, KONOR_API_KEY: key }
      const konor = `konor() { "${process.execPath}" "${MAIN}" "$@"; }`
      const child = execFile('bash', ['-ec', `${konor}\n${script}`], { cwd, env }, (_, out, err) =>
        resolve({ code: child.exitCode, out, err }),
      )
    })
  const ok = async (script: string, key?: string): Promise<string> => {
    const { code, out, err } = await sh(script, key)
    t.is(code, 0, `${script}\n${err}`)
    return out
  }
  return { cwd, write, sh, ok }
}

test("the guide's pipelines diff with a read-only key, and apply and prune on merge", async t => {
  const { root, cwd, write, sh, ok } = await checkout(t)
  const { diff, apply, wait } = PIPELINE
  t.deepEqual(
    scriptsOfPipeline(blockWith('# .gitlab-ci.yml')),
    { diff, apply, wait },
    'both pipelines run the same commands',
  )
  await root('POST', 'apply', manifests('Namespace /shop { roles: { admin: [shop] }, approvals: 0 }'))
  const [diffKey = '', applyKey = ''] = (await ok(blockOfPage(GUIDE, 'key create ci-diff')))
    .trim()
    .split('\n')
  write('password.txt', 'correct horse battery')
  const sealed = await ok('konor seal value /shop/prod db-password=@password.txt', diffKey)
  write(
    'config/shop.yaml',
    MANIFESTS.replace('  entries:\n', () => `  entries:\n    ${sealed}`),
  )
  write('config/old.yaml', manifests('ConfigSet /shop/old { entries: { a: 1 } }'))
  await ok(`${blockWith('policy schema')}cp konor.schema.json config/`)
  await ok(
    "git init -qb main && git remote add origin . && git -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m 'Open' -m 'Für alle.'",
  )

  const proposed = await ok(diff, diffKey)
  t.regex(proposed, /^\+PORT: 8080$/m)
  t.notRegex(proposed, /correct horse/)
  t.regex((await sh(apply, diffKey)).err, /DENIED/)
  await ok(apply, applyKey)
  t.is((await root('GET', 'config/shop/prod/db-password?reveal=true')).body.value, 'correct horse battery')
  t.regex(await ok(diff, diffKey), /no changes/)
  const [version] = (await root('GET', 'history/shop/prod')).body.items
  t.regex(version.message, /^\w+ a: Open\n\nFür alle\.$/)
  t.regex(await ok('konor config history /shop/prod'), /^1 .* \w+ a: Open$/m)
  t.regex((await sh(`konor job show ${version.job}`)).err, /Open\n {2}\| \n {2}\| Für alle\./)

  rmSync(join(cwd, 'config/old.yaml'))
  t.regex(await ok(diff, diffKey), /^configset\/shop\/old is deleted$/m)
  write('config/broken.yaml', 'a: [')
  t.like(await sh(apply, applyKey), { code: 2 })
  t.is((await root('GET', 'config/shop/old/a')).status, 200)
  rmSync(join(cwd, 'config/broken.yaml'))
  await ok(apply, applyKey)
  t.is((await root('GET', 'config/shop/old/a')).status, 404)
  t.is((await root('GET', 'history/shop/prod')).body.items.length, 1)
})

test("in the guide's pipeline, a revert passes a soaking merge", async t => {
  t.timeout(5 * 60_000)
  const cluster = await CrashCluster.start(t, {
    groups: [{ name: 'staging', uses: 'eventual' }],
    nodes: 1,
    processesPerNode: 1,
  })
  const { write, sh, ok } = repository(t, { url: cluster.control.url, rootKey: cluster.control.apiKey() })
  const { apply, wait } = PIPELINE
  const diffKey = (await ok('konor key create ci-diff --operator --read-only')).trim()
  const applyKey = (await ok('konor key create ci-apply --operator')).trim()
  const merge = async (change: string) => {
    const { code, out, err } = await sh(
      `${change}\ngit add config\ngit commit -qm Merge\n${apply}\ntail -1 job.env`,
      applyKey,
    )
    t.is(code, 0, err)
    return { wait: () => ok(out + wait, diffKey) }
  }
  const replace = (from: string, to: string) => merge(`sed -i 's/${from}/${to}/' config/shop.*`)
  const running = async (group: string) =>
    (await cluster.control.send<EffectiveView>('GET', `/api/v1/groups/${group}/effective`)).body.entries
  write('config/staging.yaml', manifests('Group staging { sets: [/shop/prod], policy: eventual }'))
  await (
    await merge(
      'git init -qb main; git remote add origin .; git config user.name a; git config user.email a@example.com',
    )
  ).wait()

  await (await replace('policy: eventual', '&, after: { groups: [staging], soak: 1h }')).wait()
  const { committed } = await cluster.control.group('shop-prod')
  await replace('limit: 1000', 'limit: 7')
  await pollUntil(
    'staging runs the value',
    async () => (await running('staging'))['rate-limit'] === 7 || undefined,
  )
  await (await merge('git revert -n HEAD')).wait()
  t.like(await running('staging'), { 'rate-limit': 1000 })
  const after = (await cluster.control.group('shop-prod')).committed
  t.is(after?.digest, committed?.digest)
  t.true(Number(after?.revision) <= Number(committed?.revision) + 1, 'production had no revision in between')
})

test('the errors of --prune print the commands that remove a service', async t => {
  const { write, sh, ok } = await checkout(t)
  const apply = 'konor apply -f config/ --prune /shop --force-prune --wait'
  write(
    'config/blog.yaml',
    manifests(
      'ConfigSet /shop/blog/a { entries: { a: 1 } }',
      'ConfigSet /shop/blog/b { entries: { a: 1 } }',
      'Group blog-a { sets: [/shop/blog/a], policy: eventual }',
      'Group blog-b { sets: [/shop/blog/b], policy: eventual, after: { groups: [blog-a] } }',
    ),
  )
  await ok(`${apply}; konor config set /shop/blog/a a=2 --wait; rm config/blog.yaml`)
  for (const command of [/`(konor delete group .*?)`/, /`(konor delete configset .*?)`/]) {
    const { err } = await sh(apply)
    t.regex(err, command)
    await ok(command.exec(err)?.[1] ?? '')
  }
  await ok(apply)
  t.notRegex(await ok('konor get groups; konor get configsets'), /blog/)
})

test("the guide's imports are one job each, and their export applies without a change", async t => {
  const { root, write, ok } = await checkout(t)
  await root('PATCH', 'config/teams/shop/db/', { set: { kept: 1 } })
  write('kv.json', CONSUL_EXPORT)
  write('maps.yaml', CONFIG_MAPS)
  const out = await ok(blockWith('consul kv export').replaceAll(/^(consul|kubectl) .*/gm, ''))
  t.regex(out, /^\/teams\/shop\/db +port +number +5432$/m)
  t.notRegex(out, /hunter2/)
  t.is((await root('GET', 'jobs')).body.items.length, 3)
  const db = JSON.parse(await ok('konor config get /teams/shop/db -o json'))
  t.like(db, { kept: 1, port: 5432 })
  t.truthy(db.password.$sealed)
  t.is((await root('GET', 'config/teams/web/proxy/PORT')).body.value, 8080)
  t.is(await ok('konor diff -f config/teams.yaml --prune /teams'), 'no changes\n')
})
