import test from 'ava'
import { CLIENT, TestOidcProvider } from '../../../simulations/kit/oidc-provider.test.kit.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { OidcProvider } from './oidc-provider.ts'

const ANA = { sub: '1', email: 'Ana@Example.com', groups: ['devs'] }

function settingsFor(issuer: string) {
  return {
    ...CLIENT,
    issuer: new URL(issuer),
    audiences: [CLIENT.clientId, 'the-api'],
    nameClaim: 'email',
    scopes: ['openid', 'email'],
  }
}

test('accepts only unexpired tokens that this provider signed for this cluster', async t => {
  const at = await TestOidcProvider.start(t)
  const clock = new VirtualClock()
  const provider = new OidcProvider(settingsFor(at.issuer), clock)
  const nowMs = clock.wallMs()
  const verify = async (claims: object, atMs = nowMs) =>
    provider.verify(await at.token({ ...ANA, ...claims }, atMs))
  t.like(await verify({}), { name: 'ana@example.com', claims: { groups: ['devs'] } })
  await t.notThrowsAsync(verify({ aud: ['other', 'the-api'] }))
  // Small clock skew is allowed.
  await t.notThrowsAsync(verify({ nbf: nowMs / 1_000 + 50 }))
  for (const [claims, why] of [
    [{ aud: 'another-client' }, /the aud claim/],
    [{ iss: 'http://127.0.0.1:1' }, /the iss claim/],
    [{ exp: nowMs / 1_000 - 61 }, /has expired/],
    [{ nbf: nowMs / 1_000 + 70 }, /the nbf claim/],
    [{ email: undefined }, /no email claim .*sub\): check --oidc-name-claim/],
    [{ email: 'ana b@example.com' }, /is not a valid user name/],
    [{ email_verified: false }, /has not verified/],
  ] as const)
    await t.throwsAsync(verify(claims), { code: 'KONOR_API_UNAUTHENTICATED', message: why })
  const [head, body] = (await at.token(ANA, nowMs)).split('.')
  for (const forged of [
    `${head}.${body}.AAAA`,
    `${btoa('{"alg":"none"}')}.${body}.`,
    `${head}.${head}.${head}`,
  ])
    await t.throwsAsync(provider.verify(forged), { code: 'KONOR_API_UNAUTHENTICATED' })
})

test('follows key rotation, and retries an unreachable provider after a delay', async t => {
  const at = await TestOidcProvider.start(t)
  const provider = new OidcProvider(settingsFor(at.issuer), nodeClock, 0)
  const old = await at.token(ANA, nodeClock.wallMs())
  await provider.verify(old)
  await at.rotate()
  await t.notThrowsAsync(provider.verify(await at.token(ANA, nodeClock.wallMs())))
  await t.throwsAsync(provider.verify(old), { message: /signed with a key that .* does not publish/ })
  const clock = new VirtualClock()
  const unreachable = new OidcProvider(settingsFor(`${at.issuer}/elsewhere`), clock)
  const token = await at.token(ANA, clock.wallMs())
  await t.throwsAsync(unreachable.verify(token), { code: 'KONOR_API_PROVIDER_AWAY' })
})

test('each sign-in uses the current client secret', async t => {
  const at = await TestOidcProvider.start(t)
  at.as = ANA
  let secret = 'revoked'
  const provider = new OidcProvider({ ...settingsFor(at.issuer), clientSecret: () => secret }, nodeClock)
  const signIn = async () => {
    const { url, memory } = await provider.begin('http://127.0.0.1/back')
    const { headers } = await fetch(url, { redirect: 'manual' })
    return provider.finish(new URL(headers.get('location') ?? '').search, memory)
  }
  await t.throwsAsync(signIn(), { code: 'KONOR_API_PROVIDER_AWAY' })
  secret = CLIENT.clientSecret()
  t.like(await signIn(), { name: 'ana@example.com' })
})
