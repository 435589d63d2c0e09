import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import {
  CLIENT,
  TERMINAL_CLIENT_ID,
  TestOidcProvider,
} from '../../../simulations/kit/oidc-provider.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor, runKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { startCluster } from '../../../simulations/kit/cluster.test.kit.ts'

const TEAM = `apiVersion: konorkestra/v1
kind: Team
metadata: { name: devs }
spec: { claims: [{ groups: developers }] }
`
const ANA = { sub: '1', email: 'ana@example.com', groups: ['developers'] }

async function withProvider(t: ExecutionContext) {
  const provider = await TestOidcProvider.start(t)
  const { home, url, up, key, konor: admin } = await startCluster(t)
  const flags = ['--oidc-issuer', provider.issuer, '--oidc-client-id', CLIENT.clientId]
  await up('central', [...flags, '--oidc-cli-client-id', TERMINAL_CLIENT_ID])
  await admin(['apply', '-f', '-', '--wait'], { input: TEAM })
  // This folder has no key of a local central.
  const env = { KONOR_DATA: join(home, 'none') }
  const konor = (...args: readonly string[]) => runKonor(home, args, { env })
  const logins = join(home, '.config', 'konor', 'logins')
  const file = (): string => join(logins, readdirSync(logins)[0] ?? '', 'tokens.json')
  const letExpire = (): void => {
    const saved = JSON.parse(readFileSync(file(), 'utf8')) as object
    writeFileSync(file(), JSON.stringify({ ...saved, renewAtMs: 0, endsAtMs: 0 }))
  }
  provider.as = ANA
  return { provider, home, url, key, konor, file, letExpire }
}

test('a user signs in with a device code, stays signed in across concurrent commands, and signs out', async t => {
  const { provider, url, konor, file, letExpire } = await withProvider(t)
  t.regex((await konor('whoami', '--url', url)).err, /konor login/)
  const login = await konor('login', 'prod', '--url', url, '-v')
  t.is(login.out, 'signed in as ana@example.com (teams: devs)\n', login.err)
  t.is(statSync(file()).mode & 0o777, 0o600)

  letExpire()
  const all = await Promise.all(Array.from({ length: 4 }, () => konor('whoami', '-v')))
  for (const { out, err } of all) t.regex(out, /^person\/ana@example.com/, err)
  t.is(provider.refreshes, 1)
  letExpire()
  t.is((await konor('whoami')).code, 0, 'the newest refresh token was kept')
  t.notRegex([login, ...all].map(({ out, err }) => out + err).join(), /eyJ|refresh-\d/)

  const other = await konor('whoami', '--url', `${url}/`.replace('127.0.0.1', 'localhost'))
  t.regex(other.err, /no API key/, 'no token goes to another address')

  t.regex((await konor('logout')).err, /^signed out of \S+\n$/)
  t.is(provider.refreshTokens.size, 0)
  t.like(await konor('whoami'), { code: 5 })
})

test('reports a sign-in that was declined, matches no team or has expired', async t => {
  const { provider, url, konor, letExpire } = await withProvider(t)
  await konor('login', '--url', url)
  provider.as = undefined
  t.regex((await konor('login')).err, /access_denied/)
  provider.as = { ...ANA, sub: '2', email: 'eve@example.com', groups: [] }
  t.regex((await konor('login')).err, /KONOR_API_NO_TEAM/)
  t.regex((await konor('whoami')).out, /ana@/, 'the sign-in before is kept')
  provider.refreshTokens.clear()
  letExpire()
  t.regex((await konor('whoami')).err, /KONOR_CLI_LOGIN[^]*konor login/)
})

test('a sign-in does not override a key that a script uses', async t => {
  const { home, url, key, konor } = await withProvider(t)
  await konor('login', 'prod', '--url', url)
  const script = await runKonor(home, ['whoami', '--context', 'prod'], { env: { KONOR_API_KEY: key() } })
  t.regex(script.out, /^key\//)
  t.regex((await konor('whoami', '--context', 'prod')).out, /^person\//)

  await konor('context', 'set', 'ci', '--url', url, '--api-key-file', join(home, 'central', 'admin.key'))
  t.regex((await konor('login', 'ci')).err, /context ci has a key file/)
  t.regex((await konor('whoami', '--context', 'ci')).out, /^key\//)
})

test('the browser redirects to loopback, and a request from another page does not abort the sign-in', async t => {
  const { home, url, konor } = await withProvider(t)
  const env = { HOME: home, XDG_CONFIG_HOME: undefined, DISPLAY: undefined, WAYLAND_DISPLAY: undefined }
  const login = spawnKonor(t, ['login', '--browser', '--url', url], { cwd: home, env })
  const address = await pollUntil('it shows an address', () => /\S+\/authorize\S+\n/.exec(login.stderr)?.[0])
  const returnTo = new URL(address).searchParams.get('redirect_uri')
  t.is((await fetch(`${returnTo}?state=other&code=1`)).status, 404)
  t.is((await fetch(address)).status, 200)
  t.like(await login.exited, { code: 0 })
  t.regex((await konor('whoami')).out, /ana@/)
})
