import test from 'ava'
import { TERMINAL_CLIENT_ID, TestOidcProvider } from '../../../simulations/kit/oidc-provider.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { TerminalSignIn } from '../../core/identity/terminal-sign-in.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { loginOf, SavedLogin } from './saved-login.ts'

const CENTRAL = 'https://konor.example:7600'

test('concurrent commands refresh a sign-in only once, and a sign-in belongs to one central', async t => {
  const at = await TestOidcProvider.start(t)
  at.as = { sub: '1' }
  const provider = { issuer: at.issuer, clientId: TERMINAL_CLIENT_ID, scopes: ['openid'] }
  const { url, finish } = await (
    await TerminalSignIn.discover(provider, nodeClock)
  ).byBrowser('http://127.0.0.1/callback')
  const back = await fetch(url, { redirect: 'manual' })
  const login = loginOf(CENTRAL, provider, await finish(new URL(back.headers.get('location') ?? '').search))
  const environment = { XDG_CONFIG_HOME: tempDir(t) }
  const saved = (central = CENTRAL) => new SavedLogin(central, environment)

  await saved().save({ ...login, renewAtMs: 0, endsAtMs: 0 })
  const tokens = await Promise.all([saved().token(), saved().token(), saved(`${CENTRAL}/`).token()])
  t.is(new Set(tokens).size, 1)
  t.not(tokens[0], login.token)
  t.is(at.refreshes, 1)
  t.false(saved('http://konor.example:7600').exists)

  await saved().save({ ...login, renewAtMs: 0 })
  t.is(await saved().token(), login.token, 'a token that cannot be renewed serves until its end')
  await saved().save({ ...login, renewAtMs: 0, endsAtMs: 0 })
  await t.throwsAsync(saved().token(), { code: 'KONOR_CLI_LOGIN' })
})
