import test, { type ExecutionContext } from 'ava'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { joinNode, konorWithServer, manifests } from '../../simulations/kit/central.test.kit.ts'
import { spawnKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'

async function startShop(t: ExecutionContext) {
  const { root, control, url, rootKey, home, konor: run } = await konorWithServer(t)
  const declared = manifests(
    'ConfigSet /shop { entries: { pool: 10 } }',
    'Group shop { sets: [/shop], policy: eventual }',
  )
  await root('POST', 'apply', declared, { prefer: 'wait=20' })
  const konor = (line: string) => run(line.split(' '))
  const env = { KONOR_URL: url, KONOR_API_KEY: rootKey }
  const start = (line: string) => spawnKonor(t, line.split(' '), { cwd: home, env })
  const set = async (entries: object, prefer = 'wait=20'): Promise<string> =>
    (await root('PATCH', 'config/shop/', { set: entries }, { prefer })).body.id
  const values = async () => (await control.effective('shop')).entries
  return { root, control, konor, start, set, values }
}

test('job undo previews, passes a freeze, keeps other keys, and exits with 4 on a conflict', async t => {
  const { root, konor, set, values } = await startShop(t)
  const bad = await set({ pool: 666 })
  const other = await set({ region: 'eu' })
  const later = await set({ region: 'us' })
  await root('POST', 'freeze')

  t.regex((await konor(`job undo ${bad} --dry-run`)).out, /-pool: 666\n\+pool: 10\ngroup\/shop/)
  t.is((await konor(`job undo job/${bad} --dry-run -o name`)).out, `job/${bad}\n`)
  t.deepEqual(await values(), { pool: 666, region: 'us' })
  const undone = await konor(`job undo ${bad} --wait --message incident -o json`)
  t.like(JSON.parse(undone.out), { state: 'succeeded', undoes: bad, message: 'incident' })
  t.deepEqual(await values(), { pool: 10, region: 'us' })
  t.regex((await konor(`job show ${bad}`)).err, new RegExp(`undone by job ${JSON.parse(undone.out).id}`))

  const conflict = await konor(`job undo ${other}`)
  t.is(conflict.code, 4)
  t.true(conflict.err.includes(later), conflict.err)
})

test('--urgent needs a message, and marks the job and its audit entry', async t => {
  const { root, konor, values } = await startShop(t)
  await root('POST', 'freeze')
  for (const line of ['config set /shop a=1', 'config rm /shop pool', 'apply -f none', 'request publish r']) {
    const { code, err } = await konor(`${line} --urgent`)
    t.is(code, 2, line)
    t.regex(err, /--urgent requires --message/, line)
  }
  const urgent = await konor('config set /shop pool=5 --urgent --message incident --wait --timeout 20s')
  t.regex(urgent.out, /apply \(urgent\) +succeeded/)
  t.deepEqual(await values(), { pool: 5 })
  t.regex((await konor('get audit')).out, /config\.change \(urgent\)/)
})

test('the waiter of a replaced job follows its successor, and gets its outcome and a note', async t => {
  const { root, control, konor, start, set, values } = await startShop(t)
  await root('POST', 'freeze')
  const waiter = start('config set /shop pool=666 --wait')
  const { id } = await pollUntil('the job is queued', () => {
    const [newest] = control.jobs({ limit: 1 }, {}).items
    return newest?.state === 'queued' && newest
  })
  const later = await set({ pool: 12 }, 'wait=0')
  const note = new RegExp(`^note: job ${later} replaced a value`, 'm')
  t.regex((await konor(`job show ${id}`)).err, note)
  const continued = `job ${id} continues as job ${later}\njob ${later} queued (frozen`
  await waiter.waitUntil('it follows the queued successor', () => waiter.stderr.includes(continued))
  await root('POST', 'thaw')

  t.like(await waiter.exited, { code: 0 })
  t.regex(waiter.stderr, note)
  t.regex((await konor(`wait job/${id} --for=succeeded`)).err, note)
  t.deepEqual(await values(), { pool: 12 })
})

test('--wait on a repeated write follows the job that still rolls the value out', async t => {
  const { root, konor, start, set } = await startShop(t)
  const window = '{ freezes: [{ from: "2000-01-01", to: "2999-01-01" }] }'
  const closed = manifests(
    `Policy closed { uses: constrained, with: ${window} }`,
    'Group shop { sets: [/shop], policy: closed }',
  )
  await root('POST', 'apply', closed, { prefer: 'wait=20' })
  const rolling = await set({ pool: 20 }, 'wait=0')
  const waiter = start('config set /shop pool=20 --wait')
  await waiter.waitUntil('it follows the first job', () => waiter.stderr.includes(`job ${rolling} running`))
  await konor(`job cancel ${rolling} --abort`)
  t.like(await waiter.exited, { code: 8 })
  t.regex(waiter.stderr, /KONOR_CLI_ROLLOUT_FAILED/)
})

test('a group that runs parts of two versions is reported so, and --from names what it reverts', async t => {
  const { root, konor, set } = await startShop(t)
  await root('POST', 'apply', manifests('Group prod { sets: [/shop], policy: eventual }'), {
    prefer: 'wait=20',
  })
  const undone = await set({ pool: 50 })
  await konor('rollout undo prod --wait')
  await konor('config set /shop x=2 --urgent --message incident --wait')
  for (const line of ['config get /shop', 'config export /shop --as configmap', 'config set /shop y=1'])
    t.regex((await konor(line)).err, /version 1 plus changes from version 3/, line)
  t.regex((await konor('rollout status prod')).err, new RegExp(`the change of job ${undone} is missing`))
  const { err } = await konor('config set /shop y=1 --from 1')
  t.regex(err, /also changes x in group prod/)
  t.regex(err, /also changes pool, x in group shop/)
})

test('the end of an ID names a job, and config get takes a key as config set does', async t => {
  const { konor, set } = await startShop(t)
  const id = await set({ pool: 666 })
  const short = id.slice(-6)
  for (const line of [`job show ${short}`, `job show …${short}`, `job log ${short}`, `get job ${short}`])
    t.is((await konor(`${line} -o name`)).out, `job/${id}\n`, line)
  t.regex((await konor(`job undo ${id.slice(-5)}`)).err, /not found/)
  t.is((await konor('config get /shop pool')).out, '666\n')
  t.like(JSON.parse((await konor(`job undo ${short} --wait -o json`)).out), { undoes: id })
  t.is((await konor('config get /shop pool')).out, '10\n')
  t.is((await konor('config get /shop pool --at 2')).out, '666\n')
  t.regex((await konor('config get /shop none')).err, /not found/)
  t.regex((await konor('config get /shop a b')).err, /Run "konor config get --help"/)
})

test('the result of a mitigation and the status of its group name a node without the values', async t => {
  const { root, konor } = await startShop(t)
  const { token } = (await root('POST', 'groups/shop/tokens', {})).body
  const client = await joinNode(t, root, 'shop', { name: 'n1', tokens: [token] })
  client.onChange(({ previous }) => {
    if (previous.values['pool'] === 5) throw new Error('too large')
  })
  const urgent = await konor('config set /shop pool=5 --urgent --message incident --wait -o json')
  const { id, groups } = JSON.parse(urgent.out)
  t.deepEqual(groups[0].delivery, { nodes: 1, withValues: 1 })
  for (const { err } of [
    urgent,
    await konor(`job show ${id}`),
    await konor(`wait job/${id} --for=succeeded`),
  ])
    t.regex(err, /^note: shop: 1 of 1 node has the values$/m)
  t.is((await root('GET', 'jobs')).body.items[0].groups[0].delivery, undefined, 'a list scans no nodes')

  const undo = await root('POST', `jobs/${id}/undo`, {}, { prefer: 'wait=20' })
  t.is(undo.status, 422)
  t.deepEqual(undo.body.groups[0].delivery?.lacking, { total: 1, items: [{ node: 'n1' }] })
  const lagging = /1 online node lacks the committed revision: n1/
  t.regex((await konor('describe group shop')).out, lagging)
  t.regex((await konor('rollout status shop')).err, lagging)
  t.is((await root('GET', `jobs/${undo.body.id}/submission`)).body.state, 'stopped')
  const repeat = await root('PUT', 'config/shop/pool', {
    value: (await root('GET', 'config/shop/pool')).body.value,
  })
  t.regex((await konor(`wait job/${repeat.body.id} --for=committed`)).err, lagging)
})

test('--wait succeeds for a delivered kill switch, and names the node that is still broken', async t => {
  const { root, konor } = await startShop(t)
  const { token } = (await root('POST', 'groups/shop/tokens', {})).body
  const client = await joinNode(t, root, 'shop', { name: 'n1', tokens: [token] })
  client.reportHealth(false, 'the database is down')
  await pollUntil(
    'central knows the fault',
    async () => (await root('GET', 'nodes/n1')).body.processes[0]?.unhealthy,
  )
  const { code, err } = await konor('config set /shop pool=5 --urgent --message incident --wait')
  t.is(code, 0)
  t.regex(err, /^note: shop: 1 of 1 node has the values; still broken: n1 \(app is unhealthy\)$/m)
  t.regex((await konor('rollout status shop')).err, /1 node does not work: n1 \(app is unhealthy\)/)
})
