import { fileURLToPath } from 'node:url'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { pollUntil } from '../../kit/poll-until.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import { createToken } from '../programs/central.ts'
import type { HttpClient } from '../programs/http-client.ts'
import { type Environment, ENVIRONMENTS, groupOf, range } from './repository.ts'
import { TIMEOUT_MS } from './team-client.ts'

export const NODES_PER_GROUP: Readonly<Record<Environment, number>> = { dev: 1, staging: 1, prod: 2 }

/** A node has applied a revision. */
export interface Arrival {
  readonly group: string
  /** By `machineMs`, as read by the node. */
  readonly atMs: number
}

/** The monotonic clock that all processes of the machine share. */
export const machineMs = (): number => Number(process.hrtime.bigint()) / 1e6

/** The company's simulated agents, in one process for each environment. */
export class CompanyNodes {
  /** In the order in which they were printed. */
  readonly arrivals: Arrival[] = []
  /** Called as soon as this process learns of an arrival. */
  onArrival: (group: string) => void = () => {}
  /** The processes in which some agent has no link. */
  readonly #unlinked = new Set<Environment>()

  async join(context: BenchContext, root: HttpClient, services: number): Promise<void> {
    const script = fileURLToPath(new URL('../programs/crowd.js', import.meta.url))
    for (const environment of ENVIRONMENTS) {
      const nodes = NODES_PER_GROUP[environment]
      const tokens = await Promise.all(
        range(services).map(service => createToken(root, groupOf(service, environment), nodes)),
      )
      const args = [script, environment, String(services * nodes), tokens.join()]
      const mode = ['serve-requests', 'one-group-each', 'print-arrivals']
      this.#unlinked.add(environment)
      const crowd = new ChildProgram(context, process.execPath, [...args, ...mode], {
        onLine: line => this.#read(environment, line),
      })
      await crowd.waitUntil('all agents are linked', () => !this.#unlinked.has(environment), {
        timeoutMs: TIMEOUT_MS,
      })
    }
  }

  async untilLinked(): Promise<void> {
    await pollUntil('all agents are linked', () => this.#unlinked.size === 0, { timeoutMs: TIMEOUT_MS })
  }

  /** Starts the work, and returns the time until the first node of a matching group applied a revision. */
  async firstArrivalMs(matches: (group: string) => boolean, work: () => Promise<unknown>): Promise<number> {
    const from = this.arrivals.length
    const startMs = machineMs()
    await work()
    const found = await pollUntil('a node applies the change', () => {
      const times = this.arrivals.slice(from).flatMap(({ group, atMs }) => (matches(group) ? [atMs] : []))
      return times.length > 0 && times
    })
    return Math.min(...found) - startMs
  }

  #read(environment: Environment, line: string): void {
    const [word, group = '', nanoseconds] = line.split(' ')
    if (word === 'applied') {
      this.arrivals.push({ group, atMs: Number(nanoseconds) / 1e6 })
      this.onArrival(group)
    } else if (word === 'up') this.#unlinked.delete(environment)
    else if (word === 'lost') this.#unlinked.add(environment)
  }
}
