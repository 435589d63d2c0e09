import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import test, { type ExecutionContext } from 'ava'
import { findNamespaces, insideNamespace } from '../gossip-lab/namespaces.ts'
import { needSystemProgram } from '../kit/system-program.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'
import { type Call, historyProblems, longestPauseMs } from './partition-history.ts'
import type { PartitionFault } from './partition-run.ts'

const RUN = fileURLToPath(new URL('partition-run.js', import.meta.url))
const [namespaces, nats, iptables] = [
  await findNamespaces(),
  needSystemProgram('nats-server'),
  needSystemProgram('iptables'),
]
const missing = namespaces.missing ?? nats.missing ?? iptables.missing
const testInNamespace = missing === undefined ? test.serial : testWithout(missing)

/** For each fault, the centrals that must accept writes while it lasts. */
const WRITERS: Readonly<Record<PartitionFault, readonly Call['at'][]>> = {
  'leader-unreachable': ['other'],
  'follower-cut-from-leader': ['other', 'victim'],
  'leader-cut-from-nats': ['other'],
  'follower-cut-from-nats': ['other'],
  'leader-paused': ['other'],
}

for (const [fault, writers] of Object.entries(WRITERS))
  testInNamespace(`${fault}: writes continue, and every response is true`, async (t: ExecutionContext) => {
    t.timeout(5 * 60_000)
    const [file, args] = insideNamespace(await namespaces.make?.(t), process.execPath, [
      RUN,
      nats.path ?? '',
      fault,
    ])
    const { stdout } = await promisify(execFile)(file, args, { maxBuffer: 2 ** 24 })
    const { faultMs, calls } = JSON.parse(stdout) as {
      readonly faultMs: number
      readonly calls: readonly Call[]
    }
    t.deepEqual(historyProblems(calls), [])
    const during = calls.filter(
      ({ outcome, fromMs, toMs }) => outcome === 'done' && fromMs > 0 && toMs < faultMs,
    )
    for (const at of writers)
      t.true(
        during.some(one => one.kind === 'write' && one.at === at),
        at,
      )
    t.true(during.some(({ kind, value }) => kind === 'fresh-read' && value !== null))
    for (const at of writers)
      t.log(`longest pause of writes (${at}): ${(longestPauseMs(calls, at) / 1_000).toFixed(1)} s`)
  })
