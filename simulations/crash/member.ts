import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { KONOR_MAIN, QUICK_START } from '../kit/spawn-konor.test.kit.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'
import { journalVariables } from '../kit/test-journal.test.kit.ts'

export type MemberKind = 'central' | 'agent' | 'process'

/** The armed fault point, and the hit at which the process stops. */
export interface ArmedFaultPoint {
  readonly point: string
  readonly nth: number
}

/**
 * A cluster member that runs as an OS process. It can be killed and restarted, with or without an armed fault point.
 * It retains the logs of all its runs.
 */
export class Member {
  readonly name: string
  readonly kind: MemberKind
  /** Standard error of earlier runs. */
  readonly pastLogs: string[] = []
  readonly #t: TeardownContext
  readonly #args: () => readonly string[]
  #program: ChildProgram | undefined

  constructor(t: TeardownContext, name: string, kind: MemberKind, args: () => readonly string[]) {
    this.#t = t
    this.name = name
    this.kind = kind
    this.#args = args
  }

  get program(): ChildProgram {
    if (this.#program === undefined) throw new Error(`${this.name} was never started`)
    return this.#program
  }

  get isRunning(): boolean {
    return this.#program?.running ?? false
  }

  /** Standard error of all runs. */
  get log(): string {
    return [...this.pastLogs, this.#program?.stderr ?? ''].join('\n')
  }

  start(armed?: ArmedFaultPoint): ChildProgram {
    const inherited = Object.keys(process.env).filter(name => name.startsWith('KONOR_'))
    const env: Record<string, string | undefined> = {
      ...Object.fromEntries(inherited.map(name => [name, undefined])),
      ...QUICK_START,
      NO_COLOR: '1',
      KONOR_GOSSIP: '127.0.0.1:0',
      KONOR_FAULT_POINT: armed === undefined ? undefined : `${armed.point}:${armed.nth}`,
    }
    const args = this.#args()
    // Skip the script path that `konorArgs` prepends.
    Object.assign(env, journalVariables(args.slice(1)))
    this.#program = new ChildProgram(this.#t, process.execPath, [...args], { env })
    return this.#program
  }

  async kill(): Promise<void> {
    if (this.#program === undefined || !this.#program.running) return
    await this.#program.kill()
    this.pastLogs.push(this.#program.stderr)
    this.#program = undefined
  }

  async restart(armed?: ArmedFaultPoint): Promise<ChildProgram> {
    await this.kill()
    return this.start(armed)
  }
}

/** Returns the Node arguments that run a command of the built `konor`. */
export function konorArgs(args: readonly string[]): readonly string[] {
  return [KONOR_MAIN, ...args]
}
