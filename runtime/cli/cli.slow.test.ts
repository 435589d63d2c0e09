import { execFileSync } from 'node:child_process'
import { chmodSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { freePort } from '../../simulations/kit/free-port.test.kit.ts'
import { spawnKonor, runKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { konorWithServer, manifests } from '../../simulations/kit/central.test.kit.ts'
import { declarePayments, runPayments, withLimit } from '../../simulations/kit/payments.test.kit.ts'

/** Starts a central with the group `payments`, which has no nodes. */
async function withGroup(t: ExecutionContext) {
  const central = await konorWithServer(t)
  await declarePayments(central)
  return central
}

/** Starts a central with a job that keeps running until the test calls `accept` or `reject`. */
async function withHeldJob(t: ExecutionContext) {
  const central = await konorWithServer(t)
  const verdicts = await runPayments(t, central)
  const id = String((await central.root('POST', 'apply', withLimit('held'))).body.id)
  return { ...central, ...verdicts, id }
}

test('version and help need no central, and wrong usage exits with 2 and a hint', async t => {
  const home = tempDir(t)
  const version = await runKonor(home, ['version', '-o', 'json'])
  t.is(version.code, 0)
  t.regex((JSON.parse(version.out) as { version: string }).version, /^\d+\.\d+\.\d+/)
  t.is((await runKonor(home, ['apply', '--help'])).code, 0)
  t.is((await runKonor(home, ['help', 'node'])).code, 0)
  const helpOfNothing = await runKonor(home, ['node', 'wrong', '--help'])
  t.is(helpOfNothing.code, 2)
  t.is(helpOfNothing.out, '')
  t.regex(helpOfNothing.err, /unknown command 'wrong'/)
  const misspelt = await runKonor(home, ['aply'])
  t.is(misspelt.code, 2)
  t.regex(misspelt.err, /Did you mean apply\?/)
  for (const args of [
    [],
    ['apply'],
    ['get'],
    ['get', 'wombats'],
    ['get', 'groups', '-o', 'xml'],
    ['wait', 'job'],
  ])
    t.is((await runKonor(home, args)).code, 2, args.join(' '))
  const grace = await runKonor(home, ['run', '--group', 'g', '--grace', 'soon', '--', 'true'])
  t.regex(grace.err, /--grace soon: expected a duration such as 30s/)
})

test('konor run names the cause when its options conflict', async t => {
  const home = tempDir(t)
  for (const [args, cause] of [
    [['--on-change', 'systemctl reload nginx'], /use --reload COMMAND/],
    [
      ['--on-change', 'none', '--reload', 'true', '--', 'true'],
      /--on-change cannot be combined with --reload/,
    ],
    [['--once', '--verify', 'true', '--', 'true'], /--verify cannot be combined with --once/],
    [['--stop-signal', 'SOON', '--', 'true'], /--stop-signal SOON: expected a signal/],
    [['--reload', ' '], /--reload is empty/],
  ] as const) {
    const ran = await runKonor(home, ['run', '--group', 'g', ...args])
    t.is(ran.code, 2)
    t.regex(ran.err, cause)
  }
})

test('an invalid certificate is rejected before anything starts', async t => {
  const home = tempDir(t)
  writeFileSync(join(home, 'none.pem'), 'no certificate')
  const ran = await runKonor(home, ['up', '--data', 'x', '--tls-cert', 'none.pem', '--tls-key', 'none.pem'])
  t.is(ran.code, 2)
  t.regex(
    ran.err,
    /KONOR_CLI_USAGE: --tls-cert none\.pem, --tls-key none\.pem: not a valid PEM certificate and key/,
  )
  t.false(existsSync(join(home, 'x')))
})

test('an unreachable address exits with 6 and suggests a next step', async t => {
  const ran = await runKonor(tempDir(t), ['get', 'groups', '--url', `http://127.0.0.1:${await freePort()}`])
  t.is(ran.code, 6)
  t.is(ran.out, '')
  t.regex(ran.err, /KONOR_CLI_UNREACHABLE[^]*next: Start central with `konor up`/)
})

test('standard output contains only the JSON result', async t => {
  const { konor } = await withGroup(t)
  const ran = await konor(['get', 'groups', '-o', 'json'])
  t.is(ran.code, 0)
  t.like(JSON.parse(ran.out), { items: [{ name: 'payments', state: 'steady' }], next: null })
  t.is(ran.err, '')
  t.is((await konor(['get', 'groups', '-o', 'name'])).out, 'group/payments\n')
  t.like(JSON.parse((await konor(['get', 'groups', '-o', 'jsonl'])).out), { name: 'payments' })
  t.regex((await konor(['get', 'group', 'payments', '-o', 'yaml'])).out, /^name: payments$/m)
  t.regex((await konor(['get', 'groups'])).out, /^NAME +STATE +POLICY[^\n]*\npayments +steady +patient/)
})

test('exit codes follow the response: 3 not found, 5 denied, 4 conflict', async t => {
  const { konor } = await konorWithServer(t)
  const missing = await konor(['get', 'group', 'nothing'])
  t.is(missing.code, 3)
  t.regex(missing.err, /^error KONOR_ENGINE_NOT_FOUND: .*nothing/)
  t.regex(missing.err, /trace: [0-9a-f]{32}/)
  t.is((await konor(['get', 'groups'], { env: { KONOR_API_KEY: 'wrong' } })).code, 5)
})

test('apply prints the job, and an error names the file and line', async t => {
  const central = await konorWithServer(t)
  const { konor, home } = central
  await runPayments(t, central)
  writeFileSync(join(home, 'a.yaml'), withLimit('held'))
  const applied = await konor(['apply', '-f', 'a.yaml', '-o', 'json'])
  t.is(applied.code, 0)
  const job = JSON.parse(applied.out) as { id: string }
  t.like(job, { kind: 'apply', state: 'running' })
  t.true(applied.err.includes(`konor wait job/${job.id} --for=committed`), applied.err)
  t.is((await konor(['apply', '-f', '-'], { input: withLimit(2) })).code, 0)

  mkdirSync(join(home, 'dir'))
  writeFileSync(join(home, 'dir', 'empty.yaml'), '')
  const refused = await konor(['apply', '-f', 'dir'])
  t.is(refused.code, 2)
  t.regex(refused.err, /dir\/empty\.yaml:1: expected at least one document/)
  t.is((await konor(['apply', '-f', 'nowhere.yaml'])).code, 2)
})

test('apply --wait exits with 0 on success, 8 with the reason on failure, and 7 on timeout', async t => {
  const central = await konorWithServer(t)
  await runPayments(t, central)
  const apply = (input: string, ...flags: readonly string[]) =>
    central.konor(['apply', '-f', '-', '--wait', '-o', 'json', ...flags], { input })
  const good = await apply(withLimit(2))
  t.is(good.code, 0, good.err)
  t.like(JSON.parse(good.out), { state: 'succeeded' })
  const bad = await apply(withLimit('bad'))
  t.is(bad.code, 8)
  t.like(JSON.parse(bad.out), { state: 'failed' })
  t.regex(bad.err, /KONOR_CLI_JOB_FAILED: job \w+ failed\n {2}payments revision 3 .*n1: app: not a number/)
  t.is((await apply(withLimit('held'), '--timeout', '300ms')).code, 7)
})

test('a job that keeps running or has already finished is not reported as cancelled', async t => {
  const { konor, control, id } = await withHeldJob(t)
  const goesOn = await konor(['job', 'cancel', id])
  t.is(goesOn.code, 4)
  t.regex(
    goesOn.err,
    /^error KONOR_ENGINE_NOT_POSSIBLE: job \w+ is already rolling out and was not cancelled/,
  )
  t.is((await konor(['job', 'cancel', id, '--abort'])).code, 0)
  const succeeded = control.jobs({ limit: 10 }).items.find(({ state }) => state === 'succeeded')
  t.is((await konor(['job', 'cancel', succeeded?.id ?? '', '--abort', '--wait'])).code, 4)
})

test('wait exits with 0 if the condition holds, 1 if it never will, and 7 on timeout', async t => {
  const { konor, id, reject } = await withHeldJob(t)
  const job = `job/${id}`
  t.is((await konor(['wait', job, '--for=succeeded', '--timeout', '300ms'])).code, 7)
  t.is((await konor(['wait', 'group/nothing', '--for=deleted'])).code, 0)
  reject()
  const never = await konor(['wait', job, '--for=succeeded'])
  t.is(never.code, 1)
  t.is(
    never.err,
    `${job}  /teams/payments: set limit\n  payments  rolled-back: rejected: n1: app: not a number\n  job failed\n`,
  )
  t.is((await konor(['wait', 'group/payments', '--for=steady'])).code, 0)
  t.is((await konor(['wait', job, '--for=ended'])).code, 0)
  t.is((await konor(['wait', job, '--for=wonderful'])).code, 2)
})

test('config sets several keys in one job, reads them and removes one', async t => {
  const { konor, control } = await konorWithServer(t)
  const first = await konor(['config', 'set', '/teams/pay', 'limit=1000', 'region=eu', 'on=true'])
  t.is(first.code, 0)
  t.regex(first.err, /^new key limit: 1000\n[^]*\nnew path \/teams\/pay, no group uses it\n/)
  t.is(control.jobs({ limit: 10 }).items.length, 1)
  t.deepEqual(JSON.parse((await konor(['config', 'get', '/teams/pay', '-o', 'json'])).out), {
    limit: 1000,
    region: 'eu',
    on: true,
  })
  t.is((await konor(['config', 'get', '/teams/pay/region'])).out, 'eu\n')
  t.is((await konor(['config', 'get', '/teams/pay/limit'])).out, '1000\n')
  const second = await konor(['config', 'set', '/teams/pay', '--string', 'pin=0042', 'limit=2000'])
  t.regex(second.err, /^new key pin: 0042\nlimit 1000 → "2000" \(a number became text\)\n/)
  t.is((await konor(['config', 'set', '/teams/pay', '--string', 'pin=0042', '-q'])).err, '')
  t.is((await konor(['config', 'get', '/teams/pay/pin'])).out, '0042\n')
  t.is((await konor(['config', 'rm', '/teams/pay', 'limit'])).code, 0)
  t.is((await konor(['config', 'get', '/teams/pay/limit'])).code, 3)
  t.regex((await konor(['config', 'history', '/teams/pay'])).out, /^VERSION/)
  t.is((await konor(['config', 'set', '/teams/pay', 'novalue'])).code, 2)
})

test('a path with dot segments does not resolve to the parent ConfigSet', async t => {
  const { konor, control } = await konorWithServer(t)
  await konor(['config', 'set', '/teams/pay', 'limit=1'])
  for (const line of ['delete configset /teams/pay/old/..', 'config set /teams/pay/old/.. limit=2'])
    t.regex((await konor(line.split(' '))).err, /"\.\." is not allowed as a name, key or path segment/)
  t.is(control.jobs({ limit: 10 }).items.length, 1)
})

test('token create prints only the token, and notes go to standard error', async t => {
  const { konor, root } = await withGroup(t)
  const ran = await konor(['token', 'create', 'payments', '--uses', '3', '--expires', '36h'])
  t.regex(ran.out, /^\S{40,}\n$/)
  const [{ createdAt, expiresAt }] = (await root('GET', 'tokens')).body.items
  t.is(Math.round((Date.parse(expiresAt) - Date.parse(createdAt)) / 3_600_000), 36)
  t.regex(ran.err, /3 nodes may join payments/)
  t.is((await konor(['token', 'create', 'payments', '-q'])).err, '')
})

test("freeze and thaw change the cluster's freeze status", async t => {
  const { konor, control } = await konorWithServer(t)
  t.is((await konor(['freeze'])).code, 0)
  t.true(control.frozen())
  t.is((await konor(['thaw', '-o', 'json'])).out, '{\n  "frozen": false\n}\n')
})

test('watch prints events as they arrive and exits cleanly', async t => {
  const { root, home, url, rootKey } = await withGroup(t)
  const env = { HOME: home, KONOR_URL: url, KONOR_API_KEY: rootKey }
  const watching = spawnKonor(t, ['watch', 'payments', '--since', '1-0.0'], { env, cwd: home })
  await watching.waitForOutput(/group\/payments {2}group\.committed {2}.*revision=1\b/)
  await root(
    'POST',
    'apply',
    manifests(
      'ConfigSet /orders { entries: { a: 1 } }',
      'Group orders { sets: [/orders], policy: eventual }',
    ),
  )
  await root('POST', 'apply', withLimit(2))
  await watching.waitForOutput(/group\/payments {2}group\.committed {2}.*revision=2\b/)
  t.false(watching.stdout.includes('orders'))
  t.deepEqual(await watching.stop(), { code: 0, signal: null })
})

test('flags override variables, variables override konor.yaml, and unknown keys are rejected', async t => {
  const { konor, home, url, rootKey } = await withGroup(t)
  const dead = `http://127.0.0.1:${await freePort()}`
  writeFileSync(join(home, 'konor.yaml'), `url: ${dead}\noutput: name\n`)
  t.is((await konor(['get', 'groups'])).out, 'group/payments\n')
  t.regex((await konor(['get', 'groups'], { env: { KONOR_OUTPUT: 'table' } })).out, /^NAME/)
  t.is((await konor(['get', 'groups', '--url', dead])).code, 6)
  t.is((await runKonor(home, ['get', 'groups'], { env: { KONOR_API_KEY: rootKey } })).code, 6)
  t.is((await runKonor(home, ['get', 'groups', '--url', url], { env: { KONOR_API_KEY: rootKey } })).code, 0)

  writeFileSync(join(home, 'konor.yaml'), 'urll: x\n')
  const refused = await konor(['get', 'groups'])
  t.is(refused.code, 2)
  t.regex(refused.err, /KONOR_CLI_CONFIG_INVALID[^]*\/urll: unknown setting; expected/)
  t.is((await konor(['get', 'groups', '--config', 'absent.yaml'])).code, 2)
  t.is((await konor(['get', 'groups'], { env: { KONOR_CONFIG: '', KONOR_TIMEOUT: 'soon' } })).code, 2)
})

test('contexts are readable only by the user, and can be selected by name or as the default', async t => {
  const { home, url, rootKey } = await withGroup(t)
  writeFileSync(join(home, 'key'), `${rootKey}\n`)
  chmodSync(join(home, 'key'), 0o600)
  const set = await runKonor(home, ['context', 'set', 'test', '--url', url, '--api-key-file', 'key'])
  t.is(set.code, 0, set.err)
  const file = join(home, '.config', 'konor', 'contexts.json')
  t.true(existsSync(file))
  t.is(statSync(file).mode & 0o777, 0o600)
  t.false(readFileSync(file, 'utf8').includes(rootKey))
  t.is((await runKonor(home, ['get', 'groups', '--context', 'test', '-o', 'name'])).out, 'group/payments\n')
  t.is((await runKonor(home, ['get', 'groups', '-o', 'name'])).out, 'group/payments\n')
  t.is((await runKonor(home, ['context', 'use', 'nothing'])).code, 3)
  t.regex((await runKonor(home, ['context', 'ls'])).out, /test +true/)
  t.is((await runKonor(home, ['context', 'rm', 'test'])).code, 0)
  t.is((await runKonor(home, ['context', 'ls', '-o', 'json'])).out, '{\n  "items": [],\n  "next": null\n}\n')
})

test('completion covers every command, and bash suggests valid next words', async t => {
  const home = tempDir(t)
  for (const shell of ['bash', 'zsh', 'fish']) {
    const { out, code } = await runKonor(home, ['completion', shell])
    t.is(code, 0)
    for (const verb of ['apply', 'rollout', 'token', 'watch']) t.true(out.includes(verb), `${shell} ${verb}`)
    writeFileSync(join(home, shell), out)
  }
  t.is((await runKonor(home, ['completion', 'tcsh'])).code, 2)
  const offered = (words: string, at: number): string => {
    const script = `. ./bash; COMP_WORDS=(${words}); COMP_CWORD=${at}; _konor; echo "\${COMPREPLY[@]}"`
    return execFileSync('bash', ['-c', script], { cwd: home, encoding: 'utf8' }).trim()
  }
  t.is(offered('konor rollo', 1), 'rollout')
  t.is(offered('konor rollout u', 2), 'undo')
  t.is(offered('konor -q rollout undo --t', 4), '--to --timeout')
})

test('a pause and an abort do not advise waiting for a commit', async t => {
  const { konor } = await withHeldJob(t)
  const paused = await konor(['rollout', 'pause', 'payments'])
  t.regex(paused.err, /^job \w+ is paused .*continue with: konor rollout resume payments/)
  const aborted = await konor(['rollout', 'abort', 'payments'])
  t.regex(aborted.err, /^stop accepted; follow it with: konor job show \w+/)
  t.notRegex(paused.err + aborted.err, /--for=committed/)
})

test('an abort succeeds however the job ends', async t => {
  const { konor } = await withHeldJob(t)
  const { code, out, err } = await konor(['rollout', 'abort', 'payments', '--wait', '-o', 'json'])
  t.is(code, 0, err)
  t.like(JSON.parse(out), { state: 'failed', reason: 'payments aborted' })
})
