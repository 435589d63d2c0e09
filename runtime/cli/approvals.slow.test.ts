import test, { type ExecutionContext } from 'ava'
import { konorWithServer, manifests } from '../../simulations/kit/central.test.kit.ts'

const EMERGENCY = '--urgent --break-glass --message outage'

async function startBank(t: ExecutionContext) {
  const { root, konor, withKey } = await konorWithServer(t)
  const documents = manifests(
    'Namespace /bank { approvals: 1, roles: { publisher: [publisher], admin: [admin] } }',
    'ConfigSet /bank/app { entries: { limit: 1, checkout: true } }',
    'Group staging { sets: [/bank/app], policy: eventual }',
    'Group prod { sets: [/bank/app], policy: eventual }',
  )
  await root('POST', 'apply', documents, { prefer: 'wait=30' })
  const user = async (name: string) => {
    const { body } = await root('POST', 'keys', { name: `bank-${name}`, teams: [name] })
    const run = (line: string) => konor(line.split(' '), { env: { KONOR_API_KEY: body.key } })
    return Object.assign(run, { ask: withKey(body.key) })
  }
  return { root, publisher: await user('publisher'), admin: await user('admin') }
}

test('the denial of a kill switch prints a command that works for an admin, also beside a stopped job', async t => {
  const { root, publisher, admin } = await startBank(t)
  t.is((await admin(`config rm /bank/app limit ${EMERGENCY} --wait`)).code, 0)
  await root('POST', 'groups/prod/rollback', {}, { prefer: 'wait=30' })
  const { err } = await admin('config set /bank/app checkout=false --urgent --message outage')
  const printed = /admin role, run konor (.*? TEXT)/.exec(err)?.[1] ?? err
  const command = `${printed.replace('KEY=VALUE', 'checkout=false')} --wait`
  t.regex((await publisher(command)).err, /requires admin/)
  const done = await admin(command)
  t.is(done.code, 0, done.err)
  t.like((await root('GET', 'requests')).body.items, [
    { state: 'published', reason: 'TEXT' },
    { state: 'withdrawn' },
  ])
  t.regex((await admin('get values prod')).out, /checkout +false.*limit +1/s)
  t.regex((await admin('config rm /bank/app limit --break-glass')).err, /requires --urgent/)
})

test('the printed approval fails after an edit that leaves the plan unchanged', async t => {
  const { root, publisher } = await startBank(t)
  const content = { submit: true, changes: [{ path: '/bank/app', set: { limit: 3 } }] }
  const { id, plan, review } = (await root('POST', 'requests', content)).body
  const printed = async (): Promise<string> =>
    /konor (request approve .*)/.exec((await publisher(`request show ${id}`)).err)?.[1] ?? ''
  const outdated = await printed()
  const documents = manifests('Policy fast { uses: eventual }')
  t.like((await root('PUT', `requests/${id}`, { ...content, documents })).body, { plan })
  t.regex((await publisher(outdated)).err, /has changed since you reviewed it/)
  t.is((await root('GET', `requests/${id}/diff?review=${review}`)).body.code, 'KONOR_ENGINE_PLAN_MOVED')
  const forced = await root('POST', `requests/${id}/publish`, { review, breakGlass: 'outage' })
  t.is(forced.body.code, 'KONOR_ENGINE_PLAN_MOVED')
  t.regex((await publisher(await printed())).out, /approved/)
})

test("an admin's kill switch has a bounded reserve beyond the limit of open requests", async t => {
  const { publisher, admin } = await startBank(t)
  const draft = { changes: [{ path: '/bank/app', set: { limit: 3 } }] }
  const accepted = async ({ ask }: typeof admin, length: number, body: object): Promise<number> => {
    const answers = await Promise.all(Array.from({ length }, () => ask('POST', 'requests', body)))
    return answers.filter(({ status }) => status === 201).length
  }
  for (const user of [admin, publisher]) t.is(await accepted(user, 101, draft), 100)
  const done = await admin(`config set /bank/app checkout=false ${EMERGENCY}`)
  t.is(done.code, 0, done.err)
  t.is(await accepted(admin, 11, { ...draft, emergency: true }), 10)
  t.is(await accepted(publisher, 1, { ...draft, emergency: true }), 0)
})
