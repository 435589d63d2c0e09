import { Buffer } from 'node:buffer'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'
import { labKey } from './hosted-member.ts'
import { INITIAL_KEY, type ObservedStatus } from './member-protocol.ts'
import { insideNamespace } from './namespaces.ts'
import { nowMs, type LabCluster, SEEDS, watchForCrash } from './lab-cluster.ts'
import { MemberViews } from './member-views.ts'

const OBSERVED_STATUSES: Readonly<Record<string, ObservedStatus>> = {
  EventMemberJoin: 'up',
  EventMemberFailed: 'down',
  EventMemberLeave: 'left',
}
const LOOPBACK = '127.0.0.1'

interface MemberSlot {
  readonly process: ChildProgram
  readonly address: string
}

/**
 * A cluster of HashiCorp serf agents from the system package. They use the `lan` profile and, like ours, a 32-byte
 * encryption key. Events are parsed from their logs.
 */
export class SerfCluster implements LabCluster {
  readonly name = 'serf'
  readonly observations = new MemberViews()
  readonly #t: TeardownContext
  readonly #program: string
  readonly #namespace: string | undefined
  readonly crashes: string[] = []
  readonly #slots = new Map<string, MemberSlot>()
  readonly #killed = new Set<string>()
  #nextId = 0
  #nextPort = 10_000

  constructor(t: TeardownContext, program: string, namespace?: string) {
    this.#t = t
    this.#program = program
    this.#namespace = namespace
  }

  get members(): readonly string[] {
    return [...this.#slots.keys()]
  }

  get pids(): readonly number[] {
    return [...this.#slots.values()].map(({ process }) => process.pid)
  }

  async add(): Promise<string> {
    const name = `s${this.#nextId++}`
    const address = `${LOOPBACK}:${await this.#port()}`
    const args = [
      'agent',
      `-node=${name}`,
      `-bind=${address}`,
      `-rpc-addr=${LOOPBACK}:${await this.#port()}`,
      `-encrypt=${Buffer.from(labKey(INITIAL_KEY)).toString('base64')}`,
      ...[...this.#slots.values()].slice(0, SEEDS).map(slot => `-join=${slot.address}`),
    ]
    const [file, commandArgs] = insideNamespace(this.#namespace, this.#program, args)
    this.observations.recordStart(name, nowMs())
    const process = new ChildProgram(this.#t, file, commandArgs, {
      onLine: line => this.#onLogLine(name, line),
    })
    watchForCrash(process, () => this.#killed.has(name), this.crashes)
    await process.waitForOutput(/Serf agent running!/)
    this.#slots.set(name, { process, address })
    return name
  }

  async kill(member: string): Promise<number> {
    const { process } = this.#slot(member)
    this.observations.expectExit(member)
    this.#killed.add(member)
    this.#slots.delete(member)
    const atMs = nowMs()
    await process.kill()
    return atMs
  }

  signal(member: string, signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#slot(member).process.signal(signal)
  }

  describe(): string {
    return this.observations.describe()
  }

  /** All ports are free in a dedicated namespace, and `freePort` would check the wrong namespace. */
  async #port(): Promise<number> {
    if (this.#namespace === undefined) return freePort()
    return this.#nextPort++
  }

  #onLogLine(by: string, line: string): void {
    const [, event = '', of = ''] = /serf: (EventMember\w+): (\S+)/.exec(line) ?? []
    const sight = OBSERVED_STATUSES[event]
    if (sight !== undefined && of !== by) this.observations.add({ by, sight, of, atMs: nowMs() })
  }

  #slot(member: string): MemberSlot {
    const slot = this.#slots.get(member)
    if (slot === undefined) throw new Error(`Serf agent ${member} not found.`)
    return slot
  }
}
