import { type SocketClient, connectClient } from '../../agent/sdk/connect.ts'
import type { Snapshot } from '../../agent/sdk/snapshot.ts'
import type { Machine } from '../world/machine.ts'
import { Program } from '../world/program.ts'
import { SOCKET_PATH } from './simulated-agent.ts'

/**
 * What a process makes of a change; decided by what it reads, as a real program would. `crash`: when it is told of
 * the change. `crash-loop`: also whenever it starts with it. `crash-later`: takes it, and dies of it a while later, and
 * so does each of its next lives. `crash-slowly`: the same under a supervisor with backoff, which is too slow for the
 * boot-loop guard. `fail-probe`: that supervisor stops it cleanly each time, as for a failed liveness probe.
 */
export type Behaviour =
  | 'accept'
  | 'reject'
  | 'refuse-to-prepare'
  | 'hang'
  | 'crash'
  | 'crash-loop'
  | 'slow'
  | 'slow-to-prepare'
  | 'crash-later'
  | 'crash-slowly'
  | 'fail-probe'

/** One look of a process at its group. */
export interface Sighting {
  readonly atMs: number
  readonly node: string
  readonly process: string
  readonly snapshot: Snapshot
}

/** What a process made of a change that it was told of. */
export interface Reaction {
  readonly atMs: number
  readonly node: string
  readonly process: string
  readonly group: string
  readonly activation: number
  readonly behaviour: Behaviour
}

export interface ProcessOptions {
  readonly group: string
  readonly name: string
  /** What it calls itself to its agent: copies of one program share it. Default: its name. */
  readonly process?: string
  readonly settleMs: number
  readonly behaviour: (snapshot: Snapshot) => Behaviour
  /** Told of everything that the process gets to see, in order. */
  readonly onSighting: (sighting: Sighting) => void
  /** Told of each reaction as it begins. */
  readonly onReaction?: (reaction: Reaction) => void
  /** How long after a crash its supervisor starts it again. */
  readonly restartMs: number
}

/** A process of a user: reads its configuration through the real SDK, and lives under a supervisor. */
export class SimulatedProcess {
  readonly machine: Machine
  readonly options: ProcessOptions
  #lives = 0
  #program: Program | undefined
  #client: SocketClient | undefined
  #isWanted = false
  /** Set when the supervisor waits for its backoff before the next start. */
  #isBackingOff = false

  constructor(machine: Machine, options: ProcessOptions) {
    this.machine = machine
    this.options = options
  }

  get program(): Program | undefined {
    return this.#program?.isAlive === true ? this.#program : undefined
  }

  /** What the process would read now; undefined while it does not run. */
  get snapshot(): Snapshot | undefined {
    return this.program === undefined ? undefined : this.#client?.snapshot
  }

  start(): void {
    this.#isWanted = true
    if (this.program !== undefined || !this.machine.isUp) return
    const { name, restartMs } = this.options
    const program = new Program(this.machine, `${this.machine.name}/${name}`, ++this.#lives)
    this.#program = program
    this.#client = undefined
    this.#isBackingOff = false
    program.onEnd(end => {
      const delayMs = this.#isBackingOff ? BACKOFF_MS : restartMs
      if (end === 'crash' || this.#isBackingOff)
        program.machine.world.after(delayMs, () => this.#isWanted && this.machine.isUp && this.start())
    })
    void this.#run(program, this.#lives)
  }

  /** Says `bye` and ends. */
  async stop(): Promise<void> {
    this.#isWanted = false
    const { program } = this
    await this.#client?.close()
    program?.kill('exit')
  }

  async #run(program: Program, life: number): Promise<void> {
    const { group, name, settleMs } = this.options
    const { clock, random, faults, machine } = program
    const client = await connectClient(
      {
        group,
        process: this.options.process ?? name,
        instance: `${name}-${life}`,
        socket: SOCKET_PATH,
        settleMs,
      },
      {
        clock,
        random,
        faults,
        dial: machine.sockets.dialAs(program),
        pid: life,
        // A warning of a simulated process must not be one of the program that simulates it.
        warn: message => machine.world.tell(program.name, message),
      },
    ).catch((error: unknown) => {
      // The group may not be there yet: a supervisor tries again.
      program.machine.world.tell(program.name, `could not connect: ${String(error)}`)
      program.kill('crash')
      return undefined
    })
    if (client === undefined || !program.isAlive) return
    this.#client = client
    this.#look(program, client.snapshot)
    if (this.options.behaviour(client.snapshot) === 'crash-loop') {
      this.#tell(program, client.snapshot, 'crash-loop')
      return program.kill('crash')
    }
    this.#mayDieLater(program, client, client.snapshot)
    this.#prepares(program, client)
    client.onChange(change => {
      const { next } = change
      this.#look(program, next)
      this.#mayDieLater(program, client, next)
      return this.#react(program, next)
    })
    // Another part of the program listens too, and has nothing against anything.
    client.onChange(() => undefined)
  }

  #prepares(program: Program, client: SocketClient): void {
    client.onPrepare(({ next }) => {
      const behaviour = this.options.behaviour(next)
      if (behaviour === 'refuse-to-prepare') throw new Error('this value cannot be prepared')
      return behaviour === 'slow-to-prepare' ? takesItsTime(program) : undefined
    })
    client.onPrepare(() => undefined)
  }

  #react(program: Program, next: Snapshot): void | Promise<void> {
    const behaviour = nowOf(this.options.behaviour(next))
    this.#tell(program, next, behaviour)
    switch (behaviour) {
      case 'reject':
        throw new Error('this value does not work here')
      case 'hang':
        return new Promise(() => {})
      case 'slow':
        return takesItsTime(program)
      case 'crash':
      case 'crash-loop':
        return program.kill('crash')
      default:
    }
  }

  /** Something else that comes before its time saves it. */
  #mayDieLater(program: Program, client: SocketClient, snapshot: Snapshot): void {
    const { clock, random } = program
    const behaviour = this.options.behaviour(snapshot)
    if (!ENDS_LATER.has(behaviour)) return
    const { activation } = snapshot
    const lifetime = random.fork(`lifetime ${clock.monotonicMs()}`).fraction()
    clock.startTimer(Math.min(LIFETIME_MS_MAX, -Math.log(1 - lifetime) * LIFETIME_MS_MEAN), () => {
      if (client.snapshot.activation !== activation) return
      this.#tell(program, snapshot, behaviour)
      this.#isBackingOff = behaviour !== 'crash-later'
      if (behaviour === 'fail-probe') void client.close().then(() => program.kill('exit'))
      else program.kill('crash')
    })
  }

  #tell(program: Program, { group, activation }: Snapshot, behaviour: Behaviour): void {
    const { world, name: node } = program.machine
    const about = { node, process: this.options.name, group, activation, behaviour }
    if (program.isAlive) this.options.onReaction?.({ atMs: world.nowMs, ...about })
  }

  #look(program: Program, snapshot: Snapshot): void {
    const { world, name: node } = program.machine
    if (program.isAlive)
      this.options.onSighting({ atMs: world.nowMs, node, process: this.options.name, snapshot })
  }
}

/** Often short enough for three deaths within the time in which an agent counts them, sometimes not. */
const LIFETIME_MS_MEAN = 1_200
const LIFETIME_MS_MAX = 30_000
/** At most two restarts fit into the window of the boot-loop guard. */
const BACKOFF_MS = 15_000
const ENDS_LATER: ReadonlySet<Behaviour> = new Set(['crash-later', 'crash-slowly', 'fail-probe'])

/** What it makes of a change at first. */
function nowOf(behaviour: Behaviour): Behaviour {
  return ENDS_LATER.has(behaviour) ? 'accept' : behaviour
}

/** Mostly a moment, sometimes longer than anybody waits. */
const SLOW_MS_MEAN = 2_000
const SLOW_MS_MAX = 40_000

/** A listener that works for a while, and is gone with its program. */
function takesItsTime(program: Program): Promise<void> {
  const { clock, random } = program
  const ms = Math.min(
    SLOW_MS_MAX,
    -Math.log(1 - random.fork(`slow ${clock.monotonicMs()}`).fraction()) * SLOW_MS_MEAN,
  )
  return new Promise(resolve => clock.startTimer(ms, resolve))
}
