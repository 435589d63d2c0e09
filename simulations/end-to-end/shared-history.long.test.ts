import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import type { RecordsView } from '../../runtime/core/contract/record-views.ts'
import { natsAddressOf } from '../../runtime/journal/jetstream/nats-address.ts'
import { openJetStream } from '../../runtime/journal/jetstream/open-jetstream.ts'
import { LIVE_RECORDS_MIN } from '../../runtime/journal/retention.ts'
import { BLOB_PREFIX } from '../../runtime/journal/stream/stream-blobs.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { onlyUser, permissionsOfGuide } from '../kit/nats-permissions.test.kit.ts'
import { startNats } from '../kit/nats-servers.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { type Central, CentralsCluster } from './centrals-cluster.ts'
import { EventReader } from './event-reader.ts'

const KEY = '/api/v1/config/web/count'
/** The scenario takes minutes: 2,000 sequential writes, a minute until history is deleted, and two copies. */
const TIMEOUT_MS = 900_000
/** Polling the records takes as long as two writes. */
const WRITES_PER_POLL = 50

async function konor(t: ExecutionContext, ...args: readonly string[]) {
  const program = spawnKonor(t, args)
  const { code } = await program.exited
  return { code, text: program.stdout + program.stderr }
}

/** Fetches `first` and `last`. The limit avoids reading a whole page of records from NATS on each call. */
function records({ control }: Central): Promise<RecordsView> {
  return control.get<RecordsView>('/api/v1/records?limit=1')
}

/**
 * Kills a copy once `hasBegun` holds. Checks that no central starts on the partial copy, and that the same command
 * completes it.
 */
async function interruptCopy(
  t: ExecutionContext,
  places: readonly string[],
  hasBegun: () => boolean | Promise<boolean>,
  up: readonly string[],
): Promise<void> {
  const copy = spawnKonor(t, ['journal', 'copy', ...places])
  await pollUntil('the copy has begun', hasBegun, { timeoutMs: TIMEOUT_MS })
  await copy.kill()
  const refused = await konor(t, 'up', '--http', '127.0.0.1:0', '--link', '127.0.0.1:0', ...up)
  t.regex(refused.text, /KONOR_JOURNAL_UNFINISHED_COPY/)
  const again = await konor(t, 'journal', 'copy', ...places)
  t.is(again.code, 0, again.text)
  t.log(refused.text, again.text)
}

/** Copies the journal to a directory and then to another NATS server, interrupting each copy once. */
async function copyThereAndBack(
  t: ExecutionContext,
  { directory, journalUrl }: CentralsCluster,
  anchorSeq: number,
  nextUrl: string,
) {
  const copy = join(directory, 'copy')
  await interruptCopy(t, [journalUrl, copy], () => existsSync(join(copy, 'journal', 'copying')), [
    '--data',
    copy,
  ])
  const verified = await konor(t, 'journal', 'verify', '--data', copy)
  t.regex(verified.text, new RegExp(`journal intact\\n.*anchored after ${anchorSeq}\\)`))
  t.log(verified.text)

  const service = await openJetStream(natsAddressOf(nextUrl, { name: undefined }), 'test', silentLogger)
  t.teardown(() => service.close())
  const shared = ['--journal', nextUrl, '--cluster-key', join(directory, 'cluster.key')]
  const hasBlobs = async (): Promise<boolean> =>
    (await service.readValues(1, 100)).some(({ key }) => key.startsWith(BLOB_PREFIX))
  await interruptCopy(t, [copy, nextUrl], hasBlobs, ['--data', join(directory, 'next'), ...shared])

  const ports = ['--http', '127.0.0.1:0', '--link', '127.0.0.1:0']
  const up = async (...flags: readonly string[]) => {
    const [, url] = await spawnKonor(t, ['up', ...ports, ...flags]).waitForOutput(/http +(\S+)/, {
      timeoutMs: TIMEOUT_MS,
    })
    return (role: string) =>
      pollUntil(
        role,
        async () => ((await (await fetch(`${url}/health/ready`)).json()) as { role: string }).role === role,
        { timeoutMs: TIMEOUT_MS },
      )
  }
  const first = await up('--data', join(directory, 'next'), ...shared)
  await first('looking')
  const second = await up('--data', join(directory, 'last'), ...shared, '--take-over')
  await second('leading')
  await first('following')
}

const testWithNats = testWith('nats-server')

testWithNats(
  'centrals delete old history, and the retained records can be followed and copied across kills',
  async (t, program) => {
    t.timeout(TIMEOUT_MS)
    const flags = ['--keep-history', '20s', '--rate-limit', '10000']
    const cluster = await CentralsCluster.on(
      t,
      await startNats(t, program, 1, { others: onlyUser(permissionsOfGuide()) }),
      { count: 2, flags },
    )
    const leader = await cluster.leader()
    const follower = cluster.centrals.find(central => central !== leader)
    if (follower === undefined) return t.fail()
    await follower.member.kill()
    let value = 0
    // Write until versions that the state no longer lists are older than the records that are always retained.
    while (value < 700 || (await records(leader)).last < 2 * LIVE_RECORDS_MIN)
      for (let write = 0; write < WRITES_PER_POLL; write++)
        t.is((await leader.control.send('PUT', KEY, { value: ++value })).status, 202)
    // Central runs journal maintenance one minute after it starts.
    await leader.member.kill()
    await cluster.restart(leader)
    const hasDropped = () => /.*deleted history older than.*/.exec(leader.member.program.stderr)?.[0]
    t.log(
      await pollUntil('history is dropped', hasDropped, {
        timeoutMs: TIMEOUT_MS,
        onTimeout: () => cluster.describe(),
      }),
    )

    await cluster.restart(follower)
    const { first } = await records(follower)
    t.true(first > 1)
    t.is((await records(leader)).first, first)
    const reader = new EventReader([follower])
    await pollUntil('an event stream from before the cut restarts', () => reader.resets.length > 0)
    await reader.stop()
    await leader.member.kill()
    t.is(await cluster.leader(), follower)
    t.like(await follower.control.get(KEY), { value })
    t.is((await follower.control.send('PUT', KEY, { value: 0 })).status, 202)
    await copyThereAndBack(t, cluster, first - 1, (await startNats(t, program, 1)).url)
  },
)
