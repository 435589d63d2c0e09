import { readEventStream } from '../../runtime/client/event-stream.ts'
import type { Central } from './centrals-cluster.ts'

/** Reads a cluster's event stream as a browser does, resuming from the last event ID on any available central. */
export class EventReader {
  readonly ids: string[] = []
  readonly resets: string[] = []
  readonly #stopping = new AbortController()
  readonly #ended: Promise<void>

  constructor(centrals: readonly Central[]) {
    this.#ended = this.#run(centrals)
  }

  async stop(): Promise<readonly string[]> {
    this.#stopping.abort()
    await this.#ended
    return this.ids
  }

  async #run(centrals: readonly Central[]): Promise<void> {
    for (let turn = 0; !this.#stopping.signal.aborted; turn++) {
      const central = centrals[turn % centrals.length]
      if (central !== undefined) await this.#read(central).catch(() => {})
      await new Promise(resolve => setTimeout(resolve, 100))
    }
  }

  async #read({ control }: Central): Promise<void> {
    const headers = { 'X-API-Key': control.apiKey(), 'Last-Event-ID': this.ids.at(-1) ?? '1-0.0' }
    const answer = await fetch(`${control.url}/api/v1/events`, { headers, signal: this.#stopping.signal })
    if (!answer.ok || answer.body === null) return
    for await (const { id, event } of readEventStream(answer.body, () => {})) {
      if (event === 'reset') this.resets.push(id ?? '')
      else if (id !== undefined) this.ids.push(id)
    }
  }
}
