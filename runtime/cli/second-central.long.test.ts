import { cpSync, existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { connect } from '../../agent/sdk/index.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { KONOR_MAIN } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { isJournalInFiles } from '../../simulations/kit/test-journal.test.kit.ts'
import type { FleetDiffView } from '../core/contract/fleet-views.ts'
import type { GroupView } from '../core/contract/views.ts'
import { MANIFEST, startCluster } from '../../simulations/kit/cluster.test.kit.ts'

const BY_HAND = `${MANIFEST.replace('policy: eventual', 'policy: by-hand')}---
apiVersion: konorkestra/v1
kind: Policy
metadata: { name: by-hand }
spec: { uses: gradual, with: { waves: [1, 100%], bake: 0s, promote: manual } }
`
const OVERRIDDEN = `${MANIFEST.replace('policy: eventual', 'policy: strong, overrides: [{ where: { zone: b }, set: /zone-b }]')}---
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /zone-b }
spec: { entries: { zone: b } }
`
/** `npm run test:release` passes the entry point of a release. Otherwise, this build also plays the old version. */
const [RELEASE = KONOR_MAIN] = process.argv.slice(2)
const NEWER = MANIFEST.replace('rate-limit: 1000', 'rate-limit: 2000')

/** Starts a central and two nodes. Each node has a process that records every limit it receives. */
async function startFleet(t: ExecutionContext, { main = KONOR_MAIN, manifest = MANIFEST } = {}) {
  const cluster = await startCluster(t)
  const { call, home } = cluster
  const get = async <T>(path: string) =>
    (await (await call(path.startsWith('/') ? path : `/api/v1/${path}`)).json()) as T
  const post = (path: string, body = '{}', type = 'json') =>
    call(`/api/v1/${path}`, { method: 'POST', body, headers: { 'content-type': `application/${type}` } })
  const apply = (body: string) =>
    call('/api/v1/apply', {
      method: 'POST',
      body,
      headers: { 'content-type': 'application/yaml', prefer: 'wait=60' },
    })
  const central = await cluster.up('central', [], main)
  await apply(manifest)
  const tokenOf = async (group: string) =>
    ((await (await post(`groups/${group}/tokens`, '{"uses":2}')).json()) as { token: string }).token
  const token = await tokenOf('payments')
  const agents = await Promise.all(['n1', 'n2'].map(name => cluster.agent(name, token)))
  await pollUntil('both have it', async () => (await get<GroupView>('groups/payments')).counts.has === 2)
  const given: number[] = []
  const programs = await Promise.all(
    ['n1', 'n2'].map(async name => {
      const program = await connect({
        group: 'payments',
        process: 'billing',
        socket: join(home, `${name}.sock`),
      })
      program.onChange(() => void given.push(program.get('rate-limit', 0)))
      t.teardown(() => program.close())
      return program
    }),
  )
  const limits = () => programs.map(program => program.get('rate-limit', 0)).toSorted((a, b) => a - b)
  const run = (...wanted: number[]) =>
    pollUntil(`the programs run ${wanted.join()}`, () => limits().join() === wanted.join())
  const role = () =>
    get<{ role: string }>('/health/ready').then(
      ready => ready.role,
      () => 'away',
    )
  const succeed = async (command: string, program = KONOR_MAIN): Promise<string> => {
    const { code, out, err } = await cluster.konor(command.split(' '), { main: program })
    t.is(code, 0, out + err)
    return out
  }
  return { ...cluster, succeed, central, agents, get, post, apply, tokenOf, given, limits, run, role }
}

test('a restored backup starts in recovery mode, and takeover is a rollout that a user can stop', async t => {
  const fleet = await startFleet(t)
  const { up, konor, get, post, apply, run, role } = fleet
  await apply(BY_HAND)
  t.is((await konor(['backup', 'monday', '--data', await fleet.journalOf()])).code, 0)
  await apply(`${NEWER}---\n${MANIFEST.replaceAll('payments', 'later')}`)
  await run(2000, 2000)
  await fleet.agents[0]?.stop()
  await fleet.agent('n1', await fleet.tokenOf('later'))
  const later = () => konor(['read', 'later', 'region', '--socket', join(fleet.home, 'n1.sock')])
  await pollUntil('n1 serves the later group', async () => (await later()).code === 0)
  await fleet.central.kill()
  t.is((await fleet.restore('monday', 'restored')).code, 0)

  const looking = await up('restored')
  await pollUntil('it is in recovery mode', async () => (await role()) === 'looking')
  t.like(await get('centrals'), { items: [{ role: 'looking' }] })
  await pollUntil(
    'both agents have reported',
    async () => (await get<FleetDiffView>('fleet/diff')).look?.told === 2,
  )
  t.like(await (await apply(NEWER)).json(), { code: 'KONOR_ENGINE_LOOKING' })
  const diff = await konor(['diff'])
  t.is(diff.code, 1)
  t.regex(diff.err, /recovery mode/)
  t.regex(
    diff.out,
    /policy by-hand\n-rate-limit: 2000\n\+rate-limit: 1000\n2 of 2 nodes.*\n.*new tokens\): later/,
  )
  t.false(fleet.given.includes(1000))
  await looking.stop()

  await up('restored', ['--take-over', '--no-frozen'])
  const waitsForPerson = () =>
    pollUntil('the first wave waits', async () =>
      /promote/.test((await get<GroupView>('groups/payments')).rollout?.waitsFor ?? ''),
    )
  await waitsForPerson()
  await run(1000, 2000)
  t.is((await post('groups/payments/rollout/abort')).status, 202)
  await run(2000, 2000)
  t.like(await get('fleet/diff'), {
    groups: [{ changes: [{ key: 'rate-limit', before: 2000, after: 1000 }] }],
  })
  t.regex((await konor(['config', 'set', '/teams/payments', 'region=us'])).err, /would revert its other keys/)
  // The ConfigSet already matches the manifest, but the nodes do not run it.
  await post('apply', MANIFEST.split('---')[0], 'yaml')
  await waitsForPerson()
  await post('groups/payments/rollout/promote')
  await run(1000, 1000)
  t.is((await later()).out, 'eu\n')
  await pollUntil('it is committed', async () => (await get<GroupView>('groups/payments')).state === 'steady')
  await post('groups/payments/rollback')
  await run(2000, 2000)
})

test('a frozen takeover keeps a kill switch that was set after the backup', async t => {
  const fleet = await startFleet(t)
  const { up, konor, get, run, succeed } = fleet
  t.is((await konor(['backup', 'monday', '--data', await fleet.journalOf()])).code, 0)
  await succeed('config set /teams/payments rate-limit=0 --urgent --message outage --wait')
  await run(0, 0)
  await fleet.central.stop()
  t.is((await fleet.restore('monday', 'restored')).code, 0)
  if (isJournalInFiles()) await succeed('restore --take-over --data restored')
  await up('restored', isJournalInFiles() ? [] : ['--take-over'])
  await pollUntil('the revision is adopted', async () => (await get<FleetDiffView>('fleet/diff')).changed)
  t.regex((await konor(['diff'])).out, /-rate-limit: 0\n\+rate-limit: 1000/)
  t.regex((await konor(['doctor'])).out, /nodes run newer values than the restored data in: payments/)
  for (const command of ['config set /teams/payments region=us', 'rollout undo payments'])
    t.regex((await konor(command.split(' '))).err, /konor apply -f FILE --urgent/)

  writeFileSync(join(fleet.home, 'current.yaml'), MANIFEST.replace('1000, region: eu', '0, region: us'))
  const job = await succeed('apply -f current.yaml -o name')
  const thawed = await succeed('thaw')
  t.regex(thawed, /-region: "?eu"?\n\+region: "?us/)
  t.notRegex(thawed, /rate-limit/)
  await succeed(`wait ${job.trim()} --for=committed`)
  await succeed('config set /teams/payments region=eu --wait')
  t.false(fleet.given.includes(1000))
})

test('a frozen takeover thaws automatically once every node has reported, also across kill -9', async t => {
  const fleet = await startFleet(t)
  const { up, konor, get, run, succeed } = fleet
  t.is((await konor(['backup', 'monday', '--data', await fleet.journalOf()])).code, 0)
  await fleet.central.kill()
  await fleet.agents[1]?.stop()
  t.is((await fleet.restore('monday', 'restored')).code, 0)
  const first = await up('restored', ['--take-over'])
  await pollUntil('only n2 is missing', async () => /their values: n2\./.test((await konor(['doctor'])).out))
  const job = await succeed('config set /teams/payments rate-limit=5 -o name')
  await first.kill()
  await up('restored')
  t.like(await get('freeze'), { frozen: true })
  await fleet.agent('n2')
  await succeed(`wait ${job.trim()} --for=committed`)
  await run(5, 5)
})

test('a frozen takeover keeps a kill switch on an ephemeral node that joined after the backup', async t => {
  const { up, agent, konor, home, journalOf, restore } = await startCluster(t)
  const central = await up()
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  const token = (await konor(['token', 'create', 'payments', '--ephemeral'])).out.trim()
  t.is((await konor(['backup', 'monday', '--data', await journalOf()])).code, 0)
  await konor('config set /teams/payments rate-limit=0 --urgent --message outage --wait'.split(' '))
  await agent('pod', token)
  const read = async () =>
    (await konor(['read', 'payments', 'rate-limit', '--socket', join(home, 'pod.sock')])).out
  await pollUntil('the pod has the kill switch', async () => (await read()) === '0\n')
  await central.kill()
  t.is((await restore('monday', 'restored')).code, 0)
  await up('restored', ['--take-over'])
  await pollUntil('the pod has joined again', async () =>
    /operating/.test((await konor(['get', 'nodes'])).out),
  )
  t.is(await read(), '0\n')
  t.regex((await konor(['doctor'])).out, /nodes run newer values/)
})

for (const next of ['an apply', 'an urgent apply', 'no apply'])
  test(`a frozen takeover keeps the values of a group with overrides until the thaw, after ${next}`, async t => {
    const fleet = await startFleet(t, { manifest: OVERRIDDEN })
    const { konor, get, run, succeed } = fleet
    t.is((await konor(['backup', 'monday', '--data', await fleet.journalOf()])).code, 0)
    await succeed('config set /teams/payments rate-limit=0 --urgent --message outage --wait')
    await fleet.central.stop()
    t.is((await fleet.restore('monday', 'restored')).code, 0)
    await fleet.up('restored', ['--take-over', ...(next === 'no apply' ? [] : ['--frozen'])])
    await pollUntil('a node has reported', async () => (await get<FleetDiffView>('fleet/diff')).changed)
    const edit = await konor('config set /teams/payments region=us --urgent --message outage'.split(' '))
    t.regex(edit.err, /may revert its other keys/)
    if (next === 'no apply') {
      await fleet.agent('n3', await fleet.tokenOf('payments'))
      const options = { group: 'payments', socket: join(fleet.home, 'n3.sock') }
      await (await pollUntil('a new node has values', () => connect(options))).close()
      t.deepEqual(fleet.limits(), [0, 0])
      t.regex(await succeed('thaw'), /without a job:\ngroup\/payments.*cannot compare/)
      return run(1000, 1000)
    }
    writeFileSync(join(fleet.home, 'current.yaml'), OVERRIDDEN.replace('1000', '1'))
    await succeed(`apply -f current.yaml${next === 'an apply' ? '' : ' --urgent --message outage --wait'}`)
    await succeed('thaw')
    await run(1, 1)
    t.false(fleet.given.includes(1000))
  })

test('a downgrade keeps a kill switch that was set after the backup', async t => {
  const fleet = await startFleet(t, { main: RELEASE })
  const { up, get, run, succeed } = fleet
  const old = (command: string): Promise<string> => succeed(command, RELEASE)
  await old('freeze')
  t.is(
    (await fleet.konor(['backup', 'before', '--data', await fleet.journalOf()], { main: RELEASE })).code,
    0,
  )
  await old('thaw')
  await fleet.central.stop()
  const upgraded = await up()
  await succeed('config set /teams/payments rate-limit=0 --urgent --message outage --wait')
  await run(0, 0)

  writeFileSync(join(fleet.home, 'current.yaml'), await succeed('get configsets -o yaml'))
  await upgraded.stop()
  t.is((await fleet.restore('before', 'restored', RELEASE)).code, 0)
  await up('restored', ['--take-over'], RELEASE)
  await pollUntil('the revision is adopted', async () => (await get<FleetDiffView>('fleet/diff')).changed)
  const { out } = await fleet.konor('diff -f current.yaml -o json'.split(' '), { main: RELEASE })
  const { groups } = JSON.parse(out) as { groups: { changes: unknown[] }[] }
  t.deepEqual(
    groups.flatMap(({ changes }) => changes),
    [],
  )
  await old('apply -f current.yaml --urgent --message downgrade --wait')
  await old('thaw')
  // This job ends after any rollout that the thaw has released.
  await old('config set /teams/payments region=us --wait')
  await run(0, 0)
  t.false(fleet.given.includes(1000))
})

test('a copied journal stays in recovery mode across restarts until takeover', async t => {
  const { up, konor, call, home, journalOf } = await startCluster(t)
  await (await up()).stop()
  t.is((await konor(['journal', 'copy', await journalOf(), 'copy'])).code, 0)
  for (const key of ['admin.key', 'cluster.key']) cpSync(join(home, 'central', key), join(home, 'copy', key))
  const roleOfCopy = async () => {
    const central = await up('copy', ['--journal', 'sqlite:'])
    const { role } = (await (await call('/health/ready')).json()) as { role: string }
    await central.stop()
    return role
  }
  t.deepEqual([await roleOfCopy(), await roleOfCopy()], ['looking', 'looking'])
  t.is((await konor(['restore', '--take-over', '--data', 'copy'])).code, 0)
  t.is(await roleOfCopy(), 'leading')
  t.false(existsSync(join(home, 'copy', 'take-over')))
})

// With a shared log, a copy of the data directory contains no journal.
if (isJournalInFiles())
  test('agents reject and report a restarted old central, even if its epoch is higher', async t => {
    const fleet = await startFleet(t)
    const { up, apply, run, role, home } = fleet
    await fleet.central.stop()
    cpSync(join(home, 'central'), join(home, 'old'), { recursive: true })
    // Raise the old central's epoch on an address that no agent knows.
    for (const _ of [1, 2]) await (await up('old', ['--link', '127.0.0.1:0'])).stop()
    const living = await up()
    await apply(NEWER)
    await run(2000, 2000)
    await living.stop()

    const old = await up('old')
    await pollUntil('it steps down', async () => (await role()) === 'looking')
    t.like(await (await apply(MANIFEST)).json(), { code: 'KONOR_ENGINE_LOOKING' })
    t.like(await fleet.get('alerts'), { items: [{ kind: 'second-central' }] })
    await old.stop()
    const again = await up()
    await pollUntil('an agent reports it', () => again.stderr.includes('a node reported a second central'))
    t.is((await apply(NEWER.replace('2000', '3000'))).status, 200)
    await run(3000, 3000)
    t.false(fleet.given.includes(1000))
  })
