import { setTimeout as pause } from 'node:timers/promises'
import type { JobView } from '../../../runtime/core/contract/job-views.ts'
import type { BenchContext } from '../bench.ts'
import { createHttpClient, expectStatus, type HttpClient } from '../programs/http-client.ts'
import { type Manifest, range } from './repository.ts'

/** Only limits a hang. */
export const TIMEOUT_MS = 900_000
/** Rare enough that polling adds little to central's CPU time. */
export const POLL_MS = 500
const CONNECTIONS = 10
/** Keeps a job far below the 1,000 documents that the release 0.7.0 accepts. */
const SERVICES_PER_JOB = 20
/** Central answers when the job has ended, or after a minute. */
const WAIT = { prefer: 'wait=60' }
const APPLY = 'apply?keepEdits=true&skipRejected=true'

/** Writes through the REST API with one API key. */
export class TeamClient {
  readonly #http: HttpClient

  constructor(context: BenchContext, url: string, apiKey: string) {
    this.#http = createHttpClient(url, apiKey, CONNECTIONS)
    context.teardown(() => this.#http.close())
  }

  /** Returns the ID of the job as soon as central has accepted it. */
  async submit(manifests: readonly Manifest[]): Promise<string> {
    return (await this.#write('POST', APPLY, manifests, {})).id
  }

  apply(manifests: readonly Manifest[]): Promise<string> {
    return this.#succeed('POST', APPLY, manifests)
  }

  /** Applies some manifests of every service, in several jobs. */
  async applyToAll(services: number, manifestsOf: (service: number) => Manifest[]): Promise<void> {
    for (const left = range(services); left.length > 0;)
      await this.apply(left.splice(0, SERVICES_PER_JOB).flatMap(manifestsOf))
  }

  setUrgently(key: string, value: number): Promise<string> {
    return this.#succeed('PUT', `config${key}?urgent=true`, { value })
  }

  undo(job: string): Promise<string> {
    return this.#succeed('POST', `jobs/${job}/undo`, {})
  }

  /** Throws if the job ends in another state. */
  async untilSucceeded(id: string): Promise<void> {
    for (const deadlineMs = performance.now() + TIMEOUT_MS; ; await pause(POLL_MS)) {
      const job = expectStatus(await this.#http.send('GET', `/api/v1/jobs/${id}`), 200) as JobView
      if (job.state === 'succeeded') return
      if (job.finishedAt !== undefined || performance.now() > deadlineMs)
        throw new Error(`job ${id} is ${job.state}: ${job.reason}`)
    }
  }

  async #succeed(method: string, route: string, body: object): Promise<string> {
    const { id, state } = await this.#write(method, route, body, WAIT)
    if (state !== 'succeeded') await this.untilSucceeded(id)
    return id
  }

  async #write(method: string, route: string, body: object, wait: object): Promise<JobView> {
    const headers = { 'konor-message': 'Change a setting', ...wait }
    const answer = await this.#http.send(method, `/api/v1/${route}`, body, headers)
    return expectStatus(answer, answer.status === 202 ? 202 : 200) as JobView
  }
}
