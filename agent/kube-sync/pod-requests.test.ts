import test from 'ava'
import { sumOfDurations } from '../../actors/domain/durations.ts'
import { sumOfRequests } from '../../actors/domain/request-counts.ts'
import { RequestCounter } from '../sdk/request-counter.ts'
import { PodRequests } from './pod-requests.ts'

const BINDING = {
  group: 'shop',
  namespace: 'shop',
  configMap: 'config',
  canary: { deployment: 'web', forMs: 1_000, scrape: '80' },
}

/** The successes and failures of a pod of that age, its scrape's problem, or undefined if it hangs. */
type Traffic = (ageS: number) => readonly [number, number] | string | undefined

interface Pod {
  readonly startS?: number
  readonly isCurrent?: boolean
  readonly traffic: Traffic
}

/** Polls once a second, while revision 2 is active. */
async function poll(seconds: number, pods: readonly Pod[]) {
  let second = 0
  const scraped = new Set<string>()
  const scrape = async ({ hostname }: URL) => {
    scraped.add(hostname)
    const { traffic, startS = 0 } = pods[Number(hostname.split('.')[3])] as Pod
    const answer = traffic(second - startS) ?? (await new Promise<never>(() => {}))
    if (typeof answer === 'string') return answer
    const [good, bad] = answer
    const timer = `http_request_duration_ms_count{code="200"} ${good}\nhttp_request_duration_ms_sum{code="200"} ${2 * good}`
    return Buffer.from(
      `http_requests_total{code="200"} ${good}\nhttp_requests_total{code="500"} ${bad}\n${timer}`,
    )
  }
  const requests = new PodRequests(Object({ scrape }), Object({ monotonicMs: () => 1_000 * second }))
  const counter = new RequestCounter(() => 2, requests.open)
  counter.countsDurations = true
  const answers: Parameters<Parameters<typeof counter.answer>[0]>[0][] = []
  for (; second < seconds; second++) {
    const serving = pods.flatMap(({ startS = 0, isCurrent = true }, index) => {
      const pod = Object({ metadata: { name: `web-${index}` }, status: { podIP: `127.0.0.${index}` } })
      return startS > second ? [] : { pod, isCurrent }
    })
    requests.observe(BINDING, 2, serving)
    await counter.answer(answer => answers.push(answer))
    await new Promise(resolve => setImmediate(resolve))
  }
  return {
    count: sumOfRequests(answers.flatMap(({ counts }) => counts)),
    durations: sumOfDurations(answers.flatMap(({ counts }) => counts.map(one => one.durations))),
    heldUntilS: answers.findLastIndex(({ deferred }) => deferred),
    scraped: scraped.size,
  }
}

const good: Traffic = ageS => [10 * ageS, 0]
const bad: Traffic = ageS => [0, 10 * ageS]

test('the warm-ups of a rolling update count no failure, and hold the bake until they end', async t => {
  const traffic: Traffic = ageS => [10 * Math.max(0, ageS - 15), 10 * Math.min(15, ageS)]
  const pods = [0, 10, 20].map(startS => ({ startS, traffic }))
  t.like(await poll(52, pods), {
    count: { total: 750, failed: 0 },
    durations: [0, 0, 0, 0, 750],
    heldUntilS: 40,
  })
})

test('a pod that still fails after its warm-up counts before the bake can end', async t => {
  t.like(await poll(31, [{ traffic: bad }]), { count: { total: 0 }, heldUntilS: 30 })
  t.like(await poll(32, [{ traffic: bad }]), { count: { total: 50, failed: 50 }, heldUntilS: 30 })
})

test('the only request of a quiet pod counts, although it failed during the warm-up', async t => {
  t.like(await poll(32, [{ traffic: ageS => [0, Number(ageS > 7)] }]), { count: { total: 1, failed: 1 } })
})

test('requests from before the first scrape, and pods with other values, are no evidence', async t => {
  const pods = [{ traffic: (ageS: number) => [10 * ageS, 900] as const }, { traffic: good, isCurrent: false }]
  // The bake waits only for the second scrape.
  t.like(await poll(42, pods), { count: { total: 400, failed: 0 }, heldUntilS: 5 })
})

test('a bake waits for the first counts of the updated pods, but not for those of each further pod', async t => {
  const pods = [2, 20].map(startS => ({ startS, traffic: good }))
  t.like(await poll(40, pods), { heldUntilS: 10 })
  t.like(await poll(40, [{ traffic: () => undefined }]), { heldUntilS: 29 })
})

test('a failed scrape does not end the wait for the first counts', async t => {
  const traffic = (ageS: number) => (ageS < 3 ? 'refused' : good(ageS))
  t.like(await poll(40, [{ startS: 5, traffic }]), { heldUntilS: 15 })
})

test('a large Deployment is sampled, and a hung pod delays no answer', async t => {
  t.like(
    await poll(
      12,
      Array.from({ length: 200 }, () => ({ traffic: good })),
    ),
    { count: { total: 1_000 }, scraped: 10 },
  )
  t.like(await poll(12, [{ traffic: () => undefined }]), { count: { total: 0 } })
})
