import test from 'ava'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'
import { konorWithServer } from '../../simulations/kit/central.test.kit.ts'

const JSON_BODY = { 'content-type': 'application/json' }

test('the konor ui link signs in once, and the session survives a central crash', async t => {
  const { url, up, konor } = await startCluster(t)
  const central = await up('central', ['--label', 'staging=teal'])
  const ran = await konor(['ui'])
  t.is(ran.code, 0, ran.err)
  const link = new URL(ran.out.trim())
  t.is(`${link.origin}${link.pathname}`, `${url}/`)
  const code = /^#code=(\S+)$/.exec(link.hash)?.[1]
  const signIn = () =>
    fetch(`${url}/api/v1/session`, { method: 'POST', headers: JSON_BODY, body: JSON.stringify({ code }) })
  const answer = await signIn()
  const view = await answer.json()
  t.like(view, { name: 'admin', role: 'admin', environment: { label: 'staging', colour: 'teal' } })
  t.is((await signIn()).status, 401)

  await central.kill()
  await up('central', ['--label', 'staging=teal'])
  const headers = { cookie: answer.headers.get('set-cookie')?.split(';', 1)[0] ?? '' }
  t.deepEqual(await (await fetch(`${url}/api/v1/session`, { headers })).json(), view)
})

test('prints the link as JSON for scripts, and rejects an invalid label', async t => {
  const { konor, url } = await konorWithServer(t)
  const { out } = await konor(['ui', '-o', 'json', '--no-open'])
  const made = JSON.parse(out) as { url: string; expiresAt: string }
  t.true(made.url.startsWith(`${url}/#code=`))
  t.true(Date.parse(made.expiresAt) > 0)
  t.is((await konor(['up', '--label', 'prod=url(x)'])).code, 2)
})
