import test from 'ava'
import type { Traffic } from '../../actors/domain/traffic.ts'
import { TrafficMeter } from './traffic-meter.ts'

const [MINUTE, HOUR, DAY] = [60, 3_600, 86_400]

/** Returns the reports of a process that serves `requestsAt(second)` requests, spread over three routes. */
function reportsOf(seconds: number, requestsAt: (second: number) => number): readonly Traffic[] {
  const meter = new TrafficMeter()
  const reports = new Set<Traffic>()
  for (let second = 0; second < seconds; second++) {
    const count = { total: requestsAt(second), failed: 0 }
    const routes = [
      { ...count, route: `GET /${second % 3}` },
      { total: 1, failed: 0, refused: 1, path: `/${second}` },
    ]
    if (count.total > 0) meter.add({ ...count, revision: 1, routes }, second * 1_000)
    reports.add(meter.read(second * 1_000, second * 1_000))
  }
  return [...reports]
}

test('one request is no traffic, and a request every 15 seconds is', t => {
  t.like(reportsOf(HOUR, second => Number(second === 0)).at(-1), { peak: 1, busiestHour: 1 })
  t.like(reportsOf(HOUR, second => Number(second % 25 === 0)).at(-1), { peak: 8 })
  t.like(reportsOf(HOUR, second => Number(second % 15 === 0)).at(-1), { peak: 10 })
})

test('steady traffic has its rate within seconds, and only the routes with a success', t => {
  const { perHour = 0, routes } = reportsOf(15, () => 5).at(-1) ?? {}
  t.true(perHour >= 5 * HOUR && perHour <= 6.25 * HOUR, String(perHour))
  t.is(routes, 3)
})

test('a daily cycle causes fewer than 40 reports a day, and the last one is at most six hours old', t => {
  const reports = reportsOf(2 * DAY, second => Math.round(11 + 10 * Math.sin((2 * Math.PI * second) / DAY)))
  t.true(reports.length < 80, String(reports.length))
  const { peakAtMs = 0 } = reportsOf(DAY, () => 5).at(-1) ?? {}
  t.true(peakAtMs >= (DAY - 6 * HOUR) * 1_000)
})

test('a busy period counts for a day', t => {
  const busyAtFirst = (second: number): number => Number(second < 10 * MINUTE)
  t.like(reportsOf(DAY, busyAtFirst).at(-1), { perHour: 0, routes: 0, peak: 10, busiestHour: 600 })
  t.like(reportsOf(DAY + HOUR, busyAtFirst).at(-1), { peak: 0 })
})

test('failed requests have a rate, but no peak', t => {
  const meter = new TrafficMeter()
  meter.add({ revision: 1, total: 100, failed: 100 }, 0)
  t.like(meter.read(60_000, 60_000), { perHour: 6_000, peak: 0, busiestHour: 0 })
})
