import { join } from 'node:path'
import * as flagd from '@openfeature/flagd-core'
import { OpenFeature, ProviderEvents, ProviderStatus } from '@openfeature/server-sdk'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { RULE_CASES } from '../conformance/flags/rule-cases.test.kit.ts'
import { type TestClient, connect, createTestClient } from '../sdk/index.ts'
import { type FlagdLibrary, isCompatible } from './flagd-flag.ts'
import { KonorProvider } from './konor-provider.ts'

const VALUES = { limit: 10, ratio: 0.5, on: false, name: '', tags: ['a'], nothing: null }

async function clientOf(konor: TestClient, domain: string) {
  await OpenFeature.setProviderAndWait(domain, new KonorProvider(konor))
  return OpenFeature.getClient(domain)
}

test('keys resolve as flags, with reasons, errors and defaults', async t => {
  const konor = createTestClient(VALUES)
  const client = await clientOf(konor, t.title)
  t.like(await client.getNumberDetails('limit', 1), { value: 10, reason: 'STATIC' })
  t.deepEqual((await client.getNumberDetails('ratio', 1)).flagMetadata, { revision: 1 })
  t.like(await client.getBooleanDetails('on', true), { value: false, reason: 'STATIC' })
  t.like(await client.getStringDetails('name', 'x'), { value: '', reason: 'STATIC' })
  t.like(await client.getObjectDetails('tags', []), { value: ['a'], reason: 'STATIC' })
  for (const key of ['name', 'tags', 'nothing'])
    t.like(await client.getNumberDetails(key, 1), { value: 1, reason: 'ERROR', errorCode: 'TYPE_MISMATCH' })
  for (const key of ['missing', 'toString'])
    t.like(await client.getStringDetails(key, 'x'), {
      value: 'x',
      reason: 'ERROR',
      errorCode: 'FLAG_NOT_FOUND',
    })
  konor.setStale(true)
  t.like(await client.getNumberDetails('limit', 1), { value: 10, reason: 'STALE' })
})

test('a client that started without values makes the provider not ready', async t => {
  const socket = join(tempDir(t), 'none.sock')
  const konor = await connect({ group: 'g', socket, require: false, connectTimeoutMs: 1 })
  t.teardown(() => konor.close())
  const ready = OpenFeature.setProviderAndWait(t.title, new KonorProvider(konor))
  await t.throwsAsync(ready, { code: 'PROVIDER_NOT_READY' })
  const details = await OpenFeature.getClient(t.title).getNumberDetails('limit', 1)
  t.like(details, { value: 1, reason: 'ERROR', errorCode: 'PROVIDER_NOT_READY' })
})

/** An application's configuration type. */
interface Limits {
  limit: number
  tags?: string[]
}

test('a client with a custom configuration type is accepted', async t => {
  const konor = createTestClient<Limits>({ limit: 10 })
  await OpenFeature.setProviderAndWait(t.title, new KonorProvider(konor))
  t.is(await OpenFeature.getClient(t.title).getNumberValue('limit', 1), 10)
})

test('an application receives change and staleness events until it replaces the provider', async t => {
  const konor = createTestClient(VALUES)
  const client = await clientOf(konor, t.title)
  const received: string[] = []
  client.addHandler(
    ProviderEvents.ConfigurationChanged,
    details => void received.push(`changed ${details?.flagsChanged?.join(' ')}`),
  )
  client.addHandler(ProviderEvents.Stale, () => void received.push('stale'))
  await konor.push({ ...VALUES, limit: 11, more: 1 })
  konor.setStale(true)
  t.is(client.providerStatus, ProviderStatus.STALE)
  client.addHandler(ProviderEvents.Ready, () => void received.push('ready'))
  konor.setStale(false)
  t.is(client.providerStatus, ProviderStatus.READY)
  t.deepEqual(received, ['changed limit more', 'stale', 'ready'])
  await clientOf(createTestClient(), t.title)
  received.length = 0
  await konor.push(VALUES)
  konor.setStale(true)
  t.deepEqual(received, [])
})

const SWITCH = { state: 'ENABLED', variants: { on: true, off: false }, defaultVariant: 'off' }

function split(percent: number) {
  const fractional = [
    ['on', percent],
    ['off', 100 - percent],
  ]
  return { 'new-checkout': { $flag: { ...SWITCH, targeting: { fractional } } } }
}

test('a user enters a split at the bucket that flagd computes', async t => {
  const konor = createTestClient(split(0))
  const client = await clientOf(konor, t.title)
  for (const [targetingKey, bucket] of Object.entries({ 'user-1': 49, zoë: 9, '用户-7': 57, '🙂': 92 }))
    for (const [percent, variant] of [
      [bucket, 'off'],
      [bucket + 1, 'on'],
    ] as const) {
      await konor.push(split(percent))
      const details = await client.getBooleanDetails('new-checkout', false, { targetingKey })
      t.like(details, { value: variant === 'on', variant, reason: 'TARGETING_MATCH' })
    }
  t.like(await client.getBooleanDetails('new-checkout', true), { value: false, reason: 'DEFAULT' })
})

test('a flag that is disabled, invalid or of another type returns the default', async t => {
  const konor = createTestClient({
    fixed: { $flag: { ...SWITCH, metadata: { team: 'shop' } } },
    disabled: { $flag: { ...SWITCH, state: 'DISABLED' } },
    open: { $flag: { ...SWITCH, defaultVariant: null } },
    broken: { $flag: 7 },
    plain: { $flag: 7, other: 1 },
  })
  const client = await clientOf(konor, t.title)
  const flagMetadata = { team: 'shop', revision: 1 }
  t.like(await client.getBooleanDetails('fixed', true), { value: false, reason: 'STATIC', flagMetadata })
  t.like(await client.getStringDetails('fixed', 'x'), { value: 'x', errorCode: 'TYPE_MISMATCH' })
  t.like(await client.getBooleanDetails('disabled', true), {
    value: true,
    reason: 'DISABLED',
    errorCode: undefined,
  })
  t.like(await client.getBooleanDetails('open', true), {
    value: true,
    reason: 'DEFAULT',
    errorCode: undefined,
  })
  t.like(await client.getBooleanDetails('broken', true), { value: true, errorCode: 'PARSE_ERROR' })
  t.deepEqual(await client.getObjectValue('plain', {}), { $flag: 7, other: 1 })
})

test('rules have the results of flagd, also for missing attributes', async t => {
  const konor = createTestClient(Object.fromEntries(RULE_CASES.map(({ key, entry }) => [key, entry])))
  const client = await clientOf(konor, t.title)
  for (const { key, entry, contexts, expected } of RULE_CASES) {
    const { variant, errorCode } = await client.getBooleanDetails(key, false, contexts[0])
    t.is(variant ?? errorCode, expected, JSON.stringify(entry.$flag.targeting))
  }
})

test('a library that computes its own buckets is incompatible', t => {
  // Like the versions before 4, this one compiles the rule and keeps no engine.
  class FeatureFlag extends flagd.FeatureFlag {
    constructor(...[key, flag, logger]: ConstructorParameters<typeof flagd.FeatureFlag>) {
      super(key, flag, logger)
    }
  }
  t.true(isCompatible(flagd))
  t.false(isCompatible({ FeatureFlag }))
  t.false(isCompatible({} as FlagdLibrary))
})
