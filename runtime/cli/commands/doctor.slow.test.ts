import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { startAgent } from '../../../agent/agent.ts'
import { manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { runKonor, spawnKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { messageHeaders, SETUP_MESSAGE } from '../../core/contract/change-message.ts'
import type { DoctorView } from '../../core/contract/protection-views.ts'
import type { DiffView } from '../../core/contract/views.ts'
import { noFaults } from '../../lib/ports/fault-points.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import { createTcpTransport } from '../../network/links/tcp-link.ts'
import { recordBackup } from '../../server/central/operations/last-backup.ts'

const SDK = new URL('../../../agent/sdk/index.js', import.meta.url).href
const shop = (spec: string): string => `Group shop@/shop { sets: [/shop/base], ${spec} }`

/** Starts a central under strict access, with two teams. `konor` runs with a key of the team `shop`. */
async function setup(t: ExecutionContext, spec: string) {
  const home = tempDir(t)
  const dataDir = join(home, 'data')
  const central = await startTestCentral(t, { dataDir, access: { strict: true, operators: 'platform' } })
  const apply = async (...lines: string[]) => {
    const { status, body } = await central.root('POST', 'apply', manifests(...lines), { prefer: 'wait=20' })
    t.is(status, 200, JSON.stringify(body))
  }
  await apply(
    'Namespace /shop { approvals: 0, roles: { admin: [shop], editor: [editors] } }',
    'Namespace /bank { approvals: 0, roles: { admin: [bank] } }',
    'ConfigSet /shop/base { entries: { limit: 1 } }',
    'ConfigSet /bank/base { entries: { password: Xk3v9QpL2mZ8wR4t } }',
    'Group bank@/bank { sets: [/bank/base], policy: eventual }',
    shop(spec),
  )
  const { key } = (await central.root('POST', 'keys', { name: 'ana', teams: ['shop'] })).body
  const as =
    (apiKey: string) =>
    (args: string[], input = '') =>
      runKonor(home, args, { input, env: { KONOR_URL: central.url, KONOR_API_KEY: apiKey } })
  const findings = async () =>
    (await central.withKey(key)('GET', 'doctor')).body.groups[0].protection as DoctorView['central']
  const waitFor = (expected: string, isPresent = true) =>
    pollUntil(`${expected}: ${isPresent}`, async () => {
      const found = (await findings()).some(({ level, code }) => `${level} ${code}` === expected)
      return found === isPresent
    })
  const addNode = async () => {
    const { token } = (await central.root('POST', 'groups/shop/tokens', {})).body
    const socketPath = join(home, 'konor.sock')
    const agent = await startAgent({
      name: 'n1',
      tokens: [token],
      dataDir: join(home, 'n1'),
      socketPath,
      gossip: '127.0.0.1:0',
      version: '1.0.0-test',
      transport: createTcpTransport(),
      clock: nodeClock,
      random: nodeRandom,
      logger: silentLogger,
      faults: noFaults,
    })
    t.teardown(() => agent.stop())
    await pollUntil('the node runs the group', async () => central.control.group('shop').counts.has === 1)
    return socketPath
  }
  return {
    ...central,
    home,
    dataDir,
    apply,
    konor: as(key),
    asRoot: as(central.rootKey),
    findings,
    waitFor,
    addNode,
  }
}

test('a team sees only its own groups, and an operator also sees central', async t => {
  const { konor, asRoot, control, dataDir } = await setup(t, 'policy: eventual')
  const index = control.index()
  const own = await konor(['doctor'])
  t.is(own.code, 1)
  t.regex(own.out, /^fail +no-waves +shop: .*\n +fix: policy: guarded-strict\n/)
  t.regex(own.out, /skipped central and the groups of other teams/)
  t.notRegex(own.out, /bank|no-backup/)
  const [hidden, missing] = [await konor(['doctor', 'bank']), await konor(['doctor', 'none'])]
  t.deepEqual([hidden.code, missing.code], [3, 3])
  const ofCentral = async () =>
    (JSON.parse((await asRoot(['doctor', '-o', 'json'])).out) as DoctorView).central
  const before = await ofCentral()
  t.deepEqual(
    before.filter(({ level }) => level === 'warn').map(({ code }) => code),
    ['no-receiver', 'no-backup', 'no-tls', 'root-key', 'plain-secret'],
  )
  t.notRegex(JSON.stringify(before), /Xk3v9/)
  recordBackup(dataDir, Date.now())
  t.false((await ofCentral()).some(({ code }) => code === 'no-backup'))
  t.is(control.index(), index, 'the doctor records nothing')
  // An overdue backup also raises an alert, which is a record.
  recordBackup(dataDir, 0)
  t.true((await ofCentral()).some(({ code }) => code === 'no-backup'))
})

test('a diff names each failure once, as the files declare the group, and keeps its exit code', async t => {
  const { konor } = await setup(t, 'policy: eventual')
  const change = 'ConfigSet /shop/base { entries: { limit: 2 } }'
  const failures = async (...lines: string[]) => {
    const { out } = await konor(['diff', '-f', '-', '-o', 'json'], manifests(...lines))
    const { protection = [] } = JSON.parse(out) as DiffView
    return protection.map(({ code, groups }) => `${code} ${groups.join()}`)
  }
  const unwatched = 'Policy unwatched@/shop { uses: gradual, with: { watchRequests: false } }'
  t.deepEqual(
    await failures(change, unwatched, 'Group new@/shop { sets: [/shop/base], policy: unwatched }'),
    ['requests-ignored new,shop', 'no-waves shop', 'no-process shop'],
  )
  t.deepEqual(await failures(shop('policy: guarded-strict')), ['no-process shop'])
  t.deepEqual(await failures(shop('policy: guarded-strict, acceptRisks: [no-process]')), [])
  t.deepEqual(await failures(shop('policy: eventual')), [])
  const diff = await konor(['diff', '-f', '-'], manifests(change))
  t.is(diff.code, 1)
  t.regex(diff.err, /group shop fails the check requests-ignored: .* Fix: policy: guarded-strict/)
})

test("a diff quotes no option of another team's Policy", async t => {
  const { root, withKey, apply } = await setup(t, 'policy: guarded-strict')
  await apply('Policy hasty@/bank { uses: guarded, with: { bake: 500ms } }')
  const { key } = (await root('POST', 'keys', { name: 'diff', teams: ['shop'], readOnly: true })).body
  const diffAs = async (call: typeof root) =>
    JSON.stringify((await call('POST', 'diff', manifests(shop('policy: hasty')))).body)
  t.regex(await diffAs(root), /500ms/)
  t.notRegex(await diffAs(withKey(key)), /500ms/)
})

test('acceptRisks takes only known codes, needs the rights for the policy, and survives konor get', async t => {
  const { konor, person, apply } = await setup(t, 'policy: guarded-strict')
  const accepting = manifests(shop('policy: guarded-strict, acceptRisks: [no-process]'))
  const typo = await konor(['apply', '-f', '-'], accepting.replace('no-process', 'no-proces'))
  t.regex(typo.err, /acceptRisks.*no-process/s)
  t.is((await (await person('ed', 'editors'))('POST', 'apply', accepting)).status, 403)
  t.is((await konor(['apply', '-f', '-', '--wait'], accepting)).code, 0)
  t.is((await konor(['doctor', '--strict'])).code, 0)
  t.is((await konor(['diff', '-f', '-'], (await konor(['get', 'group', 'shop', '-o', 'yaml'])).out)).code, 0)
  await apply('Namespace /shop { approvals: 1, roles: { admin: [shop] } }')
  const withdrawn = await konor(['apply', '-f', '-'], manifests(shop('policy: guarded-strict')))
  t.regex(withdrawn.err, /KONOR_REQUEST_NEEDED/)
})

test('a real service fails until it counts, and warns after an end without a SIGTERM handler', async t => {
  const { konor, addNode, waitFor } = await setup(t, 'policy: guarded-strict, processes: [web]')
  const socket = await addNode()
  const start = async (handler: string) => {
    const script = `
      const { connect } = await import('${SDK}')
      const konor = await connect({ group: 'shop', process: 'web', socket: '${socket}' })
      const server = (await import('node:http')).createServer((_, response) => response.end())
      ${handler}
      server.listen(0, '127.0.0.1', () => console.log(server.address().port))`
    const child = spawn(process.execPath, ['--input-type=module', '-e', script])
    t.teardown(() => void child.kill('SIGKILL'))
    const port = String(await once(child.stdout, 'data')).trim()
    const stop = () => (child.kill(), once(child, 'exit'))
    return { url: `http://127.0.0.1:${port}/`, stop }
  }
  const first = await start('')
  await waitFor('fail uncounted')
  await pollUntil(
    'a request counts',
    async () => (await fetch(first.url), (await konor(['doctor'])).code === 0),
  )
  t.is((await konor(['doctor', '--strict'])).code, 1, 'one node is a warning')
  await pollUntil('it has acknowledged', async () =>
    /applied revision/.test((await konor(['describe', 'group', 'shop'])).out),
  )
  await first.stop()
  const second = await start("process.on('SIGTERM', () => konor.close().then(() => process.exit()))")
  await waitFor('warn unclean-exit')
  await second.stop()
  await start('')
  await waitFor('fail no-process', false)
  await waitFor('warn unclean-exit', false)
})

test('konor run gets its own fix, and one-off programs excuse only a group without a service', async t => {
  const { konor, home, addNode, waitFor, findings } = await setup(t, 'policy: guarded-strict')
  const run = ['run', '--group', 'shop', '--socket', await addNode()]
  await waitFor('fail no-process')
  t.is((await konor([...run, '--once', '--', 'true'])).code, 0)
  await waitFor('note no-process')
  writeFileSync(join(home, 'web.mjs'), 'setInterval(() => {}, 1000)')
  const service = spawnKonor(t, [...run, '--process', 'web', '--', process.execPath, join(home, 'web.mjs')])
  await waitFor('fail uncounted')
  t.regex((await findings())[0]?.fix ?? '', /^--port PORT # in the konor run of web/)
  await service.stop()
  t.is((await konor([...run, '--once', '--', 'true'])).code, 0)
  await waitFor('fail no-process')
})

test('the fix for a group without nodes creates an ephemeral token once the group has had one', async t => {
  const { root, findings } = await setup(t, 'policy: guarded-strict')
  const fix = async () => (await findings()).find(({ code }) => code === 'no-process')?.fix
  t.is(await fix(), 'konor token create shop # add --ephemeral for pods and containers')
  await root('POST', 'groups/shop/tokens', { ephemeral: true })
  t.is(await fix(), 'konor token create shop --ephemeral')
})

test("root-key counts a person's jobs, and not those of the chart's setup", async t => {
  const { root } = await startTestCentral(t)
  const isFoundAfter = async (limit: number, headers: Readonly<Record<string, string>>) => {
    await root('POST', 'apply', manifests(`ConfigSet /shop { entries: { limit: ${limit} } }`), headers)
    return ((await root('GET', 'doctor')).body as DoctorView).central.some(({ code }) => code === 'root-key')
  }
  t.false(await isFoundAfter(1, messageHeaders(SETUP_MESSAGE)))
  t.true(await isFoundAfter(2, {}))
})
