import { execFile } from 'node:child_process'
import { performance } from 'node:perf_hooks'
import { promisify } from 'node:util'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import type { PollOptions } from '../../simulations/kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../../simulations/kit/teardown-context.test.kit.ts'
import type { Language } from './languages.test.kit.ts'

export const GROUP = 'payments-prod'
export const PROCESS = 'billing'

const built = new Map<string, Promise<unknown>>()

interface Line {
  readonly text: string
  /** Arrival time on the monotonic clock. */
  readonly atMs: number
}

/** A running conformance client, driven through a line protocol. */
export class ClientProgram {
  readonly #child: ChildProgram
  readonly #lines: Line[]

  static async start(
    t: TeardownContext,
    language: Language,
    socket: string,
    name: string = PROCESS,
  ): Promise<ClientProgram> {
    await build(language)
    return new ClientProgram(t, language, socket, name)
  }

  private constructor(t: TeardownContext, { command }: Language, socket: string, name: string) {
    const [program = '', ...args] = command
    const lines: Line[] = []
    this.#lines = lines
    this.#child = new ChildProgram(t, program, [...args, GROUP, name], {
      env: { KONOR_SOCKET: socket },
      onLine: line => void lines.push({ text: line.trimEnd(), atMs: performance.now() }),
    })
  }

  /** Returns the client's next output line. */
  async readLine(): Promise<string> {
    return (await this.#nextLine()).text
  }

  async request(command: string): Promise<string> {
    return (await this.requestTimed(command)).text
  }

  /** Like `request`, but also returns the arrival time of the response. */
  requestTimed(command: string, pollOptions: PollOptions = {}): Promise<Line> {
    this.#child.write(`${command}\n`)
    return this.#nextLine(pollOptions)
  }

  get stderr(): string {
    return this.#child.stderr
  }

  get pid(): number {
    return this.#child.pid
  }

  /** Kills the client without cleanup. */
  async kill(): Promise<void> {
    await this.#child.kill()
  }

  /** Waits for the client to exit and returns its exit code. */
  async ended(): Promise<number | null> {
    return (await this.#child.exited).code
  }

  #nextLine(pollOptions: PollOptions = {}): Promise<Line> {
    return this.#child.waitUntil('the process prints a line', () => this.#lines.shift(), pollOptions)
  }
}

/** Builds a language's client once, however many tests need it. */
export function build({ name, build: command }: Language): Promise<unknown> | undefined {
  if (command === undefined) return undefined
  const [program = '', ...args] = command
  const running = built.get(name) ?? promisify(execFile)(program, args)
  built.set(name, running)
  return running
}
