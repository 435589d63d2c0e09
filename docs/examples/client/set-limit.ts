// Sets a key, waits for the rollout, and prints the events up to the end of the job.
import process from 'node:process'
import { createClient, isClientError } from '../../../runtime/client/index.ts'

const konor = createClient({
  url: process.env['KONOR_URL'] ?? 'http://127.0.0.1:7600',
  apiKey: process.env['KONOR_API_KEY'],
})

const since = await konor.position()
const limit = { path: '/teams/payments', key: 'rate-limit' }
const { version } = await konor.getConfigPathKey(limit)
const job = await konor.putConfigPathKey(
  { ...limit, body: { value: 2000 } },
  { ifVersion: version, message: 'for the sale' },
)

try {
  const { groups } = await konor.waitForJob(job, { timeoutMs: 60_000 })
  for (const { group, outcome } of groups) console.log(group, outcome)
} catch (error) {
  if (!isClientError(error, 'KONOR_API_JOB_FAILED')) throw error
  console.error(error.message)
  process.exitCode = 1
}

for await (const group of konor.list('getGroups')) console.log(group.name, group.state)

for await (const event of konor.events({ since })) {
  if (event.kind === 'gap') throw new Error(`events are missing: ${event.reason}`)
  console.log(event.id, event.type, event.address)
  if (event.type === 'job.ended' && event.data['job'] === job.id) break
}
