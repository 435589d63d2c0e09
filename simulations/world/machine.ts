import { LocalSockets } from './local-sockets.ts'
import type { Program } from './program.ts'
import { SimulatedFiles } from './simulated-files.ts'
import type { World } from './world.ts'

/** A simulated computer with an imperfect clock, persistent files, sockets and a power supply that can fail. */
export class Machine {
  readonly name: string
  /** Number of machines that have had this name, including this one. */
  readonly build: number
  readonly world: World
  readonly files: SimulatedFiles
  readonly sockets: LocalSockets
  readonly #programs = new Set<Program>()
  /** Local milliseconds per true millisecond. */
  #rate = 1
  #baseMs = 0
  #sinceMs = 0
  #wallOffMs = 0
  #isUp = true

  constructor(world: World, name: string) {
    this.name = name
    this.world = world
    this.build = world.countBuild(name)
    this.files = new SimulatedFiles(world, name)
    this.sockets = new LocalSockets(world, name)
  }

  get isUp(): boolean {
    return this.#isUp
  }

  monotonicMs(): number {
    return this.#baseMs + (this.world.nowMs - this.#sinceMs) * this.#rate
  }

  /** A whole number, as on a real machine. The calendar accepts no other. */
  wallMs(): number {
    return Math.floor(this.world.clock.wallMs() + this.#wallOffMs)
  }

  /** Converts a delay on this machine's clock to true time. */
  trueDelayMs(delayMs: number): number {
    return delayMs / this.#rate
  }

  /** Sets the clock rate, where 1 is true time. Running timers keep their deadlines. */
  drift(rate: number): void {
    this.#baseMs = this.monotonicMs()
    this.#sinceMs = this.world.nowMs
    this.#rate = rate
  }

  /** Steps only the wall clock, as an operator or NTP may. */
  jumpWallBy(ms: number): void {
    this.#wallOffMs += ms
  }

  addProgram(program: Program): void {
    this.#programs.add(program)
  }

  removeProgram(program: Program): void {
    this.#programs.delete(program)
  }

  /** Cuts the power. All programs stop without closing their connections, and unsynced data may be lost. */
  powerOff(): void {
    if (!this.#isUp) return
    this.#isUp = false
    this.world.record(this.name, 'lost power', 'turn')
    for (const program of this.#programs) program.kill('power')
    this.files.losePower()
  }

  powerOn(): void {
    if (this.#isUp) return
    this.#isUp = true
    this.world.record(this.name, 'regained power', 'turn')
  }
}
