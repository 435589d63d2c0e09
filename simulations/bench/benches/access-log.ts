import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { failureRateOf, type RequestCount, sumOfRequests } from '../../../actors/domain/request-counts.ts'
import { AccessLog } from '../../../agent/run/access-log/access-log.ts'
import { linesByShape } from '../../../agent/run/access-log/log-shapes.test.kit.ts'
import { RequestCounter } from '../../../agent/sdk/request-counter.ts'
import { VirtualClock } from '../../../runtime/lib/ports/virtual-clock.ts'
import type { Bench } from '../bench.ts'
import type { Figure } from '../figure.ts'

const SECONDS = 15
const WARM_UP_SECONDS = 3
const LINES_PER_SECOND = 2_000
const AGENT = 'Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0'
const CASES = [
  { name: 'a file in the combined format', shape: 'combined', isFile: true },
  { name: 'JSON output', shape: 'nested', isFile: false },
  { name: 'logfmt output', shape: 'logfmt', isFile: false },
] as const

export const accessLogBench: Bench = {
  name: 'access-log',
  about: 'the CPU time of konor run --access-log, and its accuracy when it samples',
  async run() {
    const folder = mkdtempSync(join(tmpdir(), 'konor-bench-'))
    try {
      const figures: Figure[] = []
      for (const one of CASES) figures.push(...(await figuresOf(one, join(folder, 'access.log'))))
      return figures
    } finally {
      rmSync(folder, { recursive: true, force: true })
    }
  },
}

async function figuresOf(one: (typeof CASES)[number], file: string): Promise<readonly Figure[]> {
  const usual = await measure(one, file, LINES_PER_SECOND)
  const flood = await measure(one, file, 10 * LINES_PER_SECOND)
  if (usual.count.total !== SECONDS * LINES_PER_SECOND) throw new Error('the counter missed requests')
  const unit = '%'
  return [
    {
      name: `${one.name}, share of a core at 2,000 lines/s`,
      unit,
      ours: { value: usual.percent },
      goals: [{ of: 'value', atMost: 5 }],
    },
    {
      name: `${one.name}, share of a core at 20,000 lines/s`,
      unit,
      ours: { value: flood.percent },
      note: `counted ${Math.round(flood.count.total / SECONDS)} lines/s`,
    },
    {
      name: `${one.name}, error of a sampled failure rate of 10 %`,
      unit: '%',
      ours: { value: Math.abs(100 * failureRateOf(flood.count) - 10) },
      goals: [{ of: 'value', atMost: 1 }],
    },
  ]
}

/** Time is virtual, and each line of output is one chunk. Writing the file and forwarding output are not measured. */
async function measure({ shape, isFile }: (typeof CASES)[number], file: string, rate: number) {
  const lines = Array.from({ length: rate }, (_, at) => {
    const sent = { method: 'GET', path: `/orders/${at}?page=2`, status: at % 10 ? 200 : 502, agent: AGENT }
    return Buffer.from(`${linesByShape(sent)[shape].join('\n')}\n`)
  })
  writeFileSync(file, '')
  const clock = new VirtualClock()
  const log = new AccessLog(isFile ? file : '-', { clock, revision: () => 1, warn: () => undefined })
  const [pipe, counter] = [log.openPipe(), new RequestCounter(() => 1, log.open)]
  counter.countsRoutes = true
  const poll = () =>
    new Promise<RequestCount>(resolve => void counter.answer(({ counts }) => resolve(sumOfRequests(counts))))
  const counts: RequestCount[] = []
  let cpuUs = 0
  for (let second = -WARM_UP_SECONDS; second < SECONDS; second++) {
    if (isFile) appendFileSync(file, Buffer.concat(lines))
    const before = process.cpuUsage()
    if (pipe !== undefined)
      for (const [at, line] of lines.entries()) {
        if (at % (rate / 1_000) === 0) clock.advanceBy(1)
        pipe(line)
      }
    const count = await poll()
    const { user, system } = process.cpuUsage(before)
    if (second < 0) continue
    cpuUs += user + system
    counts.push(count)
  }
  const backlog = await poll()
  counter.stop()
  if (backlog.total > 0) throw new Error('the counter fell behind')
  return { percent: cpuUs / SECONDS / 10_000, count: sumOfRequests(counts) }
}
