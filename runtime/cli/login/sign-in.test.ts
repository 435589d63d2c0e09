import test, { type ExecutionContext } from 'ava'
import {
  type Quirks,
  TERMINAL_CLIENT_ID,
  TestOidcProvider,
} from '../../../simulations/kit/oidc-provider.test.kit.ts'
import type { TerminalClient } from '../../core/identity/identity-provider.ts'
import {
  type TerminalSignInOptions,
  TerminalSignIn,
  type Tokens,
} from '../../core/identity/terminal-sign-in.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { signIn } from './sign-in.ts'

async function providerWith(t: ExecutionContext, quirks: Quirks) {
  const provider = Object.assign(await TestOidcProvider.start(t), { as: { sub: '1' }, quirks })
  const terminal: TerminalClient = {
    issuer: provider.issuer,
    clientId: TERMINAL_CLIENT_ID,
    scopes: ['openid'],
  }
  return { provider, terminal }
}

async function byBrowser(terminal: TerminalClient, choices: TerminalSignInOptions = {}): Promise<Tokens> {
  const provider = await TerminalSignIn.discover(terminal, nodeClock, choices)
  const { url, finish } = await provider.byBrowser('http://127.0.0.1/callback')
  const back = await fetch(url, { redirect: 'manual' })
  return finish(new URL(back.headers.get('location') ?? '').search)
}

function byDevice(
  terminal: TerminalClient,
  lines: string[] = [],
  choices: TerminalSignInOptions = {},
): Promise<Tokens> {
  return signIn(terminal, {
    flow: 'device',
    port: 0,
    timeoutMs: 120_000,
    print: line => void lines.push(line),
    ...choices,
  })
}

test('Entra ID: a backdated token is renewed before it expires, also when the local clock is behind', async t => {
  const { terminal } = await providerWith(t, { backdatedMs: 300_000 })
  const { lifeMs, refreshToken = '' } = await byBrowser(terminal)
  t.true(lifeMs <= 3_600_000)
  const renewed = await (await TerminalSignIn.discover(terminal, new VirtualClock())).refresh(refreshToken)
  t.true(renewed.lifeMs <= 3_600_000)
})

test('Entra ID: consent is requested only on demand', async t => {
  const { provider, terminal } = await providerWith(t, { refusesConsent: true })
  t.truthy((await byBrowser(terminal)).refreshToken)
  t.is(provider.lastRequest.get('scope'), 'openid offline_access')
  await t.throwsAsync(byBrowser(terminal, { consent: true }), { message: /access_denied/ })
})

test('Google: the client secret is sent, and verification_url is understood', async t => {
  const { terminal } = await providerWith(t, { googleSecret: 'published' })
  await t.throwsAsync(byBrowser(terminal), { message: /--oidc-cli-client-secret-file/ })
  const client = { ...terminal, clientSecret: 'published' }
  t.truthy((await byBrowser(client)).token)
  const lines: string[] = []
  const { refreshToken = '' } = await byDevice(client, lines)
  t.regex(lines.join(), /\/confirm$/)
  t.truthy((await (await TerminalSignIn.discover(client, nodeClock)).refresh(refreshToken)).token)
})

test('Keycloak: the device flow uses PKCE where the client requires it', async t => {
  const { terminal } = await providerWith(t, { requiresDevicePkce: true })
  t.truthy((await byDevice(terminal)).token)
})

test('Keycloak: a user without offline access signs in without that scope', async t => {
  const { terminal } = await providerWith(t, { refusesOffline: true })
  const [first, second]: [string[], string[]] = [[], []]
  t.truthy((await byDevice(terminal, first)).token)
  t.regex(first[1] ?? '', /denied offline access/)
  t.truthy((await byDevice(terminal, second, { offlineAccess: false })).token)
  t.is(second.length, 1)
})
