import test from 'ava'
import * as fc from 'fast-check'
import { Machine } from '../../simulations/world/machine.ts'
import { Program } from '../../simulations/world/program.ts'
import { World } from '../../simulations/world/world.ts'
import { startSocketServer } from '../socket/socket-server.ts'
import { MemoryGroups } from '../socket/memory-groups.test.kit.ts'
import { connectClient, type SocketClient } from './connect.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 2_000 : 60
const SOCKET = '/run/konor.sock'
const PROCESSES = ['api', 'job'] as const
const SETTLE_MS = 200
const DOWNTIME_MS = 400
/** Longer than any reconnect backoff. */
const CALM_MS = 8_000
/** Too large to be inlined in a message. */
const LARGE_BYTES = 300_000

const step = fc.record({
  do: fc.constantFrom('activate', 'activate', 'prepare', 'cut', 'pause', 'resume', 'restart'),
  who: fc.nat(PROCESSES.length - 1),
  isLarge: fc.integer({ min: 0, max: 9 }).map(draw => draw === 0),
  passMs: fc.constantFrom(0.02, 1, 1, 50, 300, 1_500),
})
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never

/** The production socket server and several production clients on one simulated machine. */
class Node {
  readonly #world: World
  readonly #machine: Machine
  readonly #groups = new MemoryGroups().join('web')
  readonly #programs: readonly Program[]
  readonly #clients = new Map<string, SocketClient>()
  readonly wrong: string[] = []
  #agent: Program | undefined
  #lives = 0

  constructor(seed: number) {
    this.#world = new World(`socket ${seed}`)
    this.#machine = new Machine(this.#world, 'n1')
    this.#programs = PROCESSES.map(name => new Program(this.#machine, name, 1))
  }

  async begin(): Promise<void> {
    this.#serve()
    this.#groups.activate('web', { number: 0 })
    for (const program of this.#programs) {
      const { name, clock, random } = program
      const options = { group: 'web', process: name, instance: name, socket: SOCKET, settleMs: SETTLE_MS }
      const dial = this.#machine.sockets.dialAs(program)
      void connectClient(options, { clock, random, dial, pid: 1 }).then(client => {
        this.#clients.set(name, client)
        let known = client.snapshot.activation
        client.onChange(({ previous, next }) => {
          if (previous.activation !== known || next.activation <= known)
            this.wrong.push(
              `${name} knows ${known}, and is led from ${previous.activation} to ${next.activation}`,
            )
          known = next.activation
        })
      })
    }
    await this.#world.run(CALM_MS)
  }

  #serve(): void {
    const program = new Program(this.#machine, 'agent', ++this.#lives)
    const { clock, random, logger, faults } = program
    this.#agent = program
    const listen = this.#machine.sockets.listenAs(program)
    void startSocketServer({ path: SOCKET, service: this.#groups, clock, random, logger, faults, listen })
  }

  async take({ do: what, who, isLarge, passMs }: Step): Promise<void> {
    const program = this.#programs[who]
    const number = (this.#groups.state('web')?.activation ?? 0) + 1
    const values = { number, rest: new Uint8Array(isLarge ? LARGE_BYTES : 0) }
    if (what === 'activate') this.#groups.activate('web', values)
    else if (what === 'prepare') this.#groups.prepare('web', values)
    else if (what === 'cut') this.#machine.sockets.cut(program?.name ?? '', 0)
    else if (what === 'pause') program?.pause()
    else if (what === 'resume') program?.resume()
    else await this.#restart()
    await this.#world.run(passMs)
  }

  /** While the agent is down, no running client may report its snapshot as fresh. */
  async #restart(): Promise<void> {
    this.#agent?.kill('crash')
    await this.#world.run(DOWNTIME_MS)
    for (const { name, lifetime } of this.#programs) {
      const isStill = lifetime.suspensions.some(({ toMs }) => toMs === undefined)
      if (!isStill && this.#clients.get(name)?.snapshot.stale === false)
        this.wrong.push(`${name} has no agent, and calls fresh what it holds`)
    }
    this.#serve()
  }

  /** Resumes all processes, and returns those that do not hold or have not acknowledged the served state. */
  async calm(): Promise<readonly string[]> {
    for (const program of this.#programs) program.resume()
    await this.#world.run(CALM_MS)
    const served = this.#groups.state('web')
    return PROCESSES.flatMap(name => {
      const { activation, digest, stale, values } = this.#clients.get(name)?.snapshot ?? {}
      const isAcknowledged = this.#groups.events.some(
        one =>
          one.what === 'acknowledged' &&
          one.instance === name &&
          one.acknowledgement.phase === 'applied' &&
          one.acknowledgement.activation === served?.activation,
      )
      const isHeld = digest === served?.digest && activation === served?.activation && stale === false
      return [
        ...(isHeld ? [] : [`${name} holds ${activation}, and ${served?.activation} is served`]),
        ...(values?.['number'] === (activation ?? 0) || activation === 1 ? [] : [`${name} holds a mixture`]),
        ...(isAcknowledged ? [] : [`${name} has not reported that it holds ${served?.activation}`]),
      ]
    })
  }
}

test('however connections break, each process sees changes in order and converges on the served state', async t => {
  await fc.assert(
    fc.property(fc.integer(), fc.array(step, { maxLength: 25 }), async (seed, steps) => {
      const node = new Node(seed)
      await node.begin()
      for (const one of steps) await node.take(one)
      t.deepEqual(await node.calm(), [])
      t.deepEqual(node.wrong, [])
    }),
    { numRuns: RUNS, seed: 1 },
  )
})
