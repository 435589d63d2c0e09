import test, { type ExecutionContext } from 'ava'
import { konorWithServer, manifests } from '../../simulations/kit/central.test.kit.ts'

async function startShop(t: ExecutionContext) {
  const central = await konorWithServer(t)
  const merge = async (limit: number, message: string): Promise<string> => {
    const body = manifests(
      `ConfigSet /shop { entries: { limit: ${limit} } }`,
      'Group staging { sets: [/shop], policy: eventual }',
      'Group prod { sets: [/shop], policy: eventual, after: { groups: [staging], soak: 1h } }',
    )
    return (await central.root('POST', 'apply?keepEdits=true', body, { 'konor-message': message })).body.id
  }
  const wait = (job: string, ...flags: readonly string[]) =>
    central.konor(['wait', `job/${job}`, '--for=committed', ...flags])
  await merge(1, 'Start')
  return { ...central, merge, wait }
}

test('an empty job waits for the job that delivers its values, and shows it once', async t => {
  const { root, merge, wait } = await startShop(t)
  const soaking = await merge(2, 'Raise')
  const empty = await merge(2, 'Code')
  const waiting = wait(empty.slice(-6))
  const { code, err } = await wait(empty, '--timeout', '5s')
  const [log = ''] = err.split('error ')
  t.is(code, 7)
  t.true(log.startsWith(`job/${empty}  no changes: Code\njob/${soaking}  Raise\n`), log)
  t.is(log.match(/prod +soaking for 1h.*earliest finish/g)?.length, 1)
  await root('POST', 'groups/prod/rollout/skip-wait')
  t.is((await waiting).code, 0)
})

test('an undone value fails at once, and names its job', async t => {
  const { root, merge, wait } = await startShop(t)
  const bad = await merge(2, 'Raise')
  await root('POST', `jobs/${bad}/undo`, {}, { prefer: 'wait=20' })
  const { code, out, err } = await wait(await merge(2, 'Code'), '-o', 'json')
  t.is(code, 1)
  t.like(JSON.parse(out), { holds: false, stopped: [{ job: bad, cause: 'undone' }] })
  t.regex(err, new RegExp(`${bad}.*Raise`))
})

test('a kept edit succeeds, and is named', async t => {
  const { root, merge, wait } = await startShop(t)
  await root('PUT', 'config/shop/limit', { value: 5 })
  await root('POST', 'groups/prod/rollout/skip-wait')
  const { code, err } = await wait(await merge(1, 'Code'))
  t.is(code, 0)
  t.regex(err, /limit/)
})

test('an unknown job is an error', async t => {
  const { wait } = await startShop(t)
  const unknown = await wait('nothing')
  t.is(unknown.code, 3)
  t.regex(unknown.err, /job nothing not found/)
})
