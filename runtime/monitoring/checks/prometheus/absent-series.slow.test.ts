// A check on a metric that only some nodes have never passed. These tests query a real Prometheus with a prepared past.

import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { ChildProgram } from '../../../../simulations/kit/child-program.test.kit.ts'
import { freePort } from '../../../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../../simulations/kit/test-with.test.kit.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { evaluateChecks } from '../evaluate-checks.ts'
import { gatherEvidence } from './gather-evidence.ts'
import type { QueryPrometheus } from './prometheus.ts'

const MINUTE_MS = 60_000
const [OFFER, BAKE, NOW] = [20, 58, 60]

/** A series has its value each minute, from the minute `from` to the minute `to`. */
type Samples = readonly [metric: string, job: string, to?: number, value?: number, from?: number]

const HOST: Samples = ['up', 'host']
const APP: Samples = ['up', 'app']
const NODES: Record<string, readonly Samples[]> = {
  peer: [HOST, APP, ['clients', 'app'], ['slots', 'app'], ['errors', 'app']],
  'other-role': [HOST],
  follower: [HOST, APP],
  'former-leader': [HOST, APP, ['clients', 'app', 10]],
  'long-dead-exporter': [HOST, ['up', 'other', NOW, 0]],
  'lost-series': [HOST, APP, ['clients', 'app', OFFER], ['slots', 'app', OFFER]],
  'killed-exporter': [HOST, ['up', 'other', OFFER], ['up', 'other', NOW, 0, OFFER + 1]],
  'dead-app': [HOST, ['up', 'app', NOW, 0]],
  deregistered: [HOST, ['up', 'app', OFFER]],
  'slow-scrape': [HOST, ['up', 'app', BAKE]],
  unscraped: [],
}
const PASSED = /^passed.*matches no series there/
const CASES = [
  ['other-role', 'max(clients)', PASSED],
  ['other-role', 'sum(rate(errors[5m]))', PASSED],
  ['other-role', 'max({__name__=~"clients|slots"})', PASSED],
  ['other-role', 'max(clients) * 2', /^failed/],
  ['other-role', 'clients / slots', /^unknown.*divisor.*\(clients \/ slots\) >= -Inf/],
  ['other-role', '(clients / slots) >= -Inf', PASSED],
  ['follower', 'max(clients)', PASSED],
  ['former-leader', 'max(clients)', PASSED],
  ['long-dead-exporter', 'max(clients)', PASSED],
  ['lost-series', 'max(clients)', /^unknown.*of lost-series ended/],
  ['lost-series', '(clients / slots) >= -Inf', /^unknown.*of lost-series ended/],
  ...['killed-exporter', 'dead-app', 'deregistered', 'slow-scrape', 'unscraped'].flatMap(node =>
    ['max(clients)', 'sum(rate(errors[5m]))'].map(
      query => [node, query, /^unknown.*targets are up/] as const,
    ),
  ),
] as const

testWith('promtool')(
  'a canary passes without a series only if it is scraped and lost none',
  async (t, promtool) => {
    const url = await startPrometheus(t, promtool)
    for (const [node, query, expected] of CASES)
      t.regex(await judge(url, node, query), expected, `${node}: ${query}`)
  },
)

async function startPrometheus(t: ExecutionContext, promtool: string): Promise<string> {
  const cwd = tempDir(t)
  const lines = Object.entries(NODES).flatMap(([node, all]) =>
    all.flatMap(([metric, job, to = NOW, value = 1, from = 1]) =>
      Array.from(
        { length: to - from + 1 },
        (_, at) => `${metric}{job="${job}",instance="${node}:9100"} ${value} ${(from + at) * 60}\n`,
      ),
    ),
  )
  writeFileSync(join(cwd, 'samples'), `${lines.join('')}# EOF\n`)
  writeFileSync(join(cwd, 'prometheus.yml'), '{}')
  execFileSync(promtool, ['tsdb', 'create-blocks-from', 'openmetrics', 'samples', 'data'], { cwd })
  const address = `127.0.0.1:${await freePort()}`
  const flags = [
    '--config.file=prometheus.yml',
    '--storage.tsdb.path=data',
    `--web.listen-address=${address}`,
  ]
  const server = new ChildProgram(t, join(dirname(promtool), 'prometheus'), flags, { cwd })
  await pollUntil(
    'Prometheus is ready',
    async () => server.running && (await fetch(`http://${address}/-/ready`)).ok,
  )
  return `http://${address}`
}

/** Returns the verdict and its findings. Each timer fires at once, and advances the time by a minute. */
async function judge(url: string, canary: string, query: string): Promise<string> {
  let nowMs = NOW * MINUTE_MS
  const clock = {
    wallMs: () => nowMs,
    startTimer(_: number, fire: () => void) {
      nowMs += MINUTE_MS
      fire()
    },
  } as Clock
  const askPrometheus: QueryPrometheus = async asked => {
    const body = new URLSearchParams({ query: asked, time: String(nowMs / 1_000) })
    const response = await fetch(`${url}/api/v1/query`, { method: 'POST', body })
    if (!response.ok) return { failure: await response.text() }
    const { data } = (await response.json()) as {
      data: { result: { metric: Record<string, string>; value: [number, string] }[] }
    }
    const series = data.result.map(({ metric, value }) => ({
      labels: metric,
      value: Number(value[1].replace('Inf', 'Infinity')),
    }))
    return { series }
  }
  const nodes = {
    offeredAtMs: OFFER * MINUTE_MS,
    fromMs: BAKE * MINUTE_MS,
    candidates: new Set([canary]),
    group: new Set(Object.keys(NODES)),
    isNode: (name: string) => name in NODES,
  }
  const answer = await gatherEvidence(
    { askPrometheus, clock, closing: new AbortController().signal },
    query,
    nodes,
  )
  const evidence = { metrics: {}, heartbeats: {}, prometheus: { [query]: answer } }
  const { verdict, findings } = evaluateChecks([{ source: { prometheus: query }, max: 1 }], evidence)
  return `${verdict}: ${findings.join()}`
}
