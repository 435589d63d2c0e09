// Typed uses that compiled with the client of 0.2.0.

import {
  type Client,
  createClient,
  isClientError,
  type Job,
  type PutConfigPathKeyParameters,
} from '../index.ts'

export const connect = (): Client =>
  createClient({ url: ['http://127.0.0.1:7600'], token: () => 'token', timeoutMs: 1_000, retries: 2 })

export async function setKey(client: Client, parameters: PutConfigPathKeyParameters): Promise<string[]> {
  const { version } = await client.getConfigPathKey(parameters)
  const job: Job = await client.putConfigPathKey(parameters, { ifVersion: version, message: 'why' })
  try {
    const { groups } = await client.waitForJob(job, { timeoutMs: 60_000 })
    return groups.map(({ group, outcome }) => `${group} ${outcome}`)
  } catch (error) {
    return isClientError(error, 'KONOR_API_JOB_FAILED') ? [error.message] : []
  }
}

export const apply = async (client: Client): Promise<string> =>
  (await client.apply('', { supersede: true })).id

export async function* watch(client: Client): AsyncIterable<string> {
  for await (const group of client.list('getGroups')) yield `${group.name} ${group.rollout?.waitsFor}`
  for await (const event of client.events({ since: await client.position(), awayMsMax: 1_000 }))
    yield event.kind === 'gap' ? event.reason : event.address
}
