import { type ClusterInfo, JetStreamApiError, StorageType, type StreamConfig } from '@nats-io/jetstream'
import test from 'ava'
import { throwsCode } from '../throws-code.test.kit.ts'
import { logNames } from './log-names.ts'
import { settingMismatches, logStream } from './log-streams.ts'
import { natsAddressOf } from './nats-address.ts'
import { checkServer } from './open-jetstream.ts'
import { publishFailure } from './jetstream-log-service.ts'
import { logStatusOf } from './log-watch.ts'

const MEBIBYTE = 1024 * 1024

test('rejects server versions that are known to lose acknowledged writes', async t => {
  for (const version of ['2.9.10', '2.11.9', '2.12.2', '', '1.99.99'])
    await throwsCode(
      t,
      'KONOR_JOURNAL_UNSAFE',
      Promise.resolve().then(() => checkServer(version, MEBIBYTE)),
    )
  for (const version of ['2.12.3', '2.12.10-RC.1', '2.14.0', '2.15.3', '3.0.0'])
    t.notThrows(() => checkServer(version, MEBIBYTE))
  await throwsCode(
    t,
    'KONOR_JOURNAL_UNSAFE',
    Promise.resolve().then(() => checkServer('2.15.3', 1024)),
  )
})

test('lists the settings with which a stream could lose data', t => {
  const wanted = logStream(logNames('x'))
  const good = { ...wanted, num_replicas: 3 } as StreamConfig
  t.deepEqual(settingMismatches(good, wanted), [])
  t.deepEqual(settingMismatches({ ...good, storage: StorageType.Memory }, wanted), [
    'storage memory instead of file',
  ])
  t.is(settingMismatches({ ...good, deny_delete: false, max_age: 5, subjects: ['a'] }, wanted).length, 3)
  t.deepEqual(settingMismatches({ ...good, deny_purge: true }, wanted), [], 'as earlier versions made it')
})

test('classifies publish errors and reports unrecognized ones as unknown', t => {
  const refused = (err_code: number, description: string) =>
    publishFailure(new JetStreamApiError({ code: 400, err_code, description }))
  t.deepEqual(refused(10_071, 'wrong last sequence: 17'), { kind: 'wrong-last', lastSeq: 17 })
  t.is(refused(10_164, 'wrong last sequence').kind, 'in-flight')
  t.is(refused(10_158, 'duplicate message id is in process').kind, 'in-flight')
  t.is(refused(10_077, 'maximum bytes exceeded').kind, 'full')
  t.is(refused(10_077, 'input/output error').kind, 'unknown')
  t.is(publishFailure(new Error('timeout')).kind, 'unknown')
})

test('a silent server counts as unreachable long before NATS marks it offline', t => {
  const replica = (activeMs: number) => ({ name: `n${activeMs}`, current: true, active: activeMs * 1e6 })
  const status = (leader: string | undefined, ...ages: readonly number[]) =>
    logStatusOf([
      {
        config: { num_replicas: 3 },
        cluster: {
          ...(leader === undefined ? {} : { leader }),
          replicas: ages.map(replica),
        } as ClusterInfo,
      },
    ])
  t.like(status('n', 5, 1_500), { hasQuorum: true, detail: '3 of 3 replicas are online' })
  t.like(status('n', 5, 9_000), {
    hasQuorum: true,
    detail: '2 of 3 replicas are online; unavailable: n9000',
  })
  t.deepEqual(status('n', 5, 9_000).servers, { there: 2, away: 1 })
  t.false(status('n', 9_000, 9_001).hasQuorum)
  t.is(status(undefined, 5, 6, 7).hasQuorum, undefined, 'they are choosing')
  t.true(logStatusOf([{ config: { num_replicas: 1 } }]).hasQuorum)
})

test('a server counts only with current replicas of both streams', t => {
  const stream = (...peers: readonly object[]) => {
    const replicas = peers.map((peer, at) => ({ name: `n${at}`, current: true, active: 1, ...peer }))
    return { config: { num_replicas: 3 }, cluster: { leader: 'n', replicas } as ClusterInfo }
  }
  const behind = { current: false }
  for (const values of [stream({}, behind), stream({}, { active: 0 }), stream({})])
    t.like(logStatusOf([stream({}, {}), values]), { hasQuorum: true, servers: { there: 2, away: 1 } })
  t.like(logStatusOf([stream(behind, {}), stream({}, behind)]), { hasQuorum: true, servers: { there: 1 } })
  t.false(logStatusOf([stream({}, {}), stream(behind, behind)]).hasQuorum)
})

test('parses the servers of a log from its URL', async t => {
  const { servers, name } = natsAddressOf('nats://a:1,nats://[::1]:2, b', { name: undefined })
  t.deepEqual([servers, name], [['a:1', '[::1]:2', 'b:4222'], 'konor'])
  for (const [url, given] of [
    ['nats://user:sec,ret@a:1', 'x'],
    ['nats://a:99999', 'x'],
    ['nats://a', 'Ü'],
  ] as const)
    await throwsCode(
      t,
      'KONOR_CLI_USAGE',
      Promise.resolve().then(() => natsAddressOf(url, { name: given })),
    )
})
