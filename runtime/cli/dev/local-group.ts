import type {
  Acknowledgement,
  GroupEvent,
  GroupService,
  PendingAck,
  ProgramStatus,
  Registration,
  ServedState,
} from '../../../agent/groups/group-service.ts'
import { listKeys } from '../../../agent/run/process-variables.ts'
import type { Labels } from '../../core/manifest/manifest-document.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { LocalValues } from './local-values.ts'

/** How long an edit waits for prepare listeners. A process at a breakpoint must not block the others. */
const PREPARE_TIMEOUT_MS = 5_000
/** The deadline that processes receive with a change. Nothing enforces it, because there is no rollback. */
const APPLY_DEADLINE_MS = 60_000

interface Generation {
  readonly state: ServedState
  readonly bytes: Uint8Array
  readonly values: ReadonlyMap<string, unknown>
}

interface PrepareRound {
  readonly candidate: Generation
  readonly waiting: Set<string>
  end(isAccepted: boolean): void
}

/** One group in memory, for the agent's socket server. It prints what an agent would report to central. */
export class LocalGroup implements GroupService {
  readonly node = 'dev'
  readonly labels: Labels
  readonly #name: string
  readonly #clock: Clock
  readonly #print: (line: string) => void
  readonly #processes = new Map<string, { prepare: boolean; notify: (event: GroupEvent) => void }>()
  readonly #observers = new Set<(group: string) => void>()
  #active: Generation | undefined
  #previous: Generation | undefined
  #round: PrepareRound | undefined
  #revision = 0

  constructor(name: string, labels: Labels, clock: Clock, print: (line: string) => void) {
    this.#name = name
    this.labels = labels
    this.#clock = clock
    this.#print = print
  }

  get hasProcesses(): boolean {
    return this.#processes.size > 0
  }

  /** Serves new values, unless a prepare listener rejects them. Calls must not overlap. */
  async serve({
    values,
    bundle: { bytes, digest, sizeBytes },
  }: LocalValues): Promise<ServedState | undefined> {
    const revision = ++this.#revision
    const state = { revision, activation: revision, digest, sizeBytes, stale: false }
    const candidate = { state, bytes, values: new Map(Object.entries(values)) }
    if (!(await this.#prepare(candidate))) return undefined
    this.#previous = this.#active
    this.#active = candidate
    for (const { notify } of this.#processes.values())
      notify({ event: 'change', group: this.#name, state, deadlineMs: APPLY_DEADLINE_MS })
    for (const observer of this.#observers) observer(this.#name)
    return state
  }

  async #prepare(candidate: Generation): Promise<boolean> {
    const validators = new Map([...this.#processes].filter(([, { prepare }]) => prepare))
    if (validators.size === 0) return true
    const cancel = this.#clock.startTimer(PREPARE_TIMEOUT_MS, () => {
      this.#print(
        `a process did not validate revision ${candidate.state.revision} in time: serving it anyway`,
      )
      this.#round?.end(true)
    })
    const isAccepted = await new Promise<boolean>(end => {
      this.#round = { candidate, waiting: new Set(validators.keys()), end }
      for (const { notify } of validators.values())
        notify({
          event: 'prepare',
          group: this.#name,
          state: candidate.state,
          deadlineMs: PREPARE_TIMEOUT_MS,
        })
    })
    cancel()
    this.#round = undefined
    return isAccepted
  }

  isMember(group: string): boolean {
    return group === this.#name
  }

  state(group: string): ServedState | undefined {
    return this.isMember(group) ? this.#active?.state : undefined
  }

  bundle(group: string, activation = this.#active?.state.activation): Uint8Array | undefined {
    const held = this.isMember(group) ? [this.#active, this.#previous, this.#round?.candidate] : []
    return held.find(one => one?.state.activation === activation)?.bytes
  }

  values(group: string): ReadonlyMap<string, unknown> | undefined {
    return this.isMember(group) ? this.#active?.values : undefined
  }

  register(registration: Registration, _held: unknown, notify: (event: GroupEvent) => void): PendingAck {
    this.#processes.set(instanceKey(registration), { prepare: registration.prepare, notify })
    this.#print(`${registration.process} connected`)
    return { owesAck: true }
  }

  acknowledge(registration: Registration, acknowledgement: Acknowledgement): void {
    const { activation, phase, outcome, reason, restartRequired } = acknowledgement
    if (phase === 'applied' && outcome === 'ok' && restartRequired !== undefined)
      this.#print(`${registration.process} needs a restart to use ${listKeys(restartRequired)}`)
    if (outcome === 'rejected')
      this.#print(`${registration.process} rejected revision ${activation}: ${reason ?? 'no reason given'}`)
    if (activation !== this.#round?.candidate.state.activation) return
    if (outcome === 'rejected') this.#round.end(false)
    else this.#stopWaitingFor(registration)
  }

  status({ process }: Registration, { unhealthy }: ProgramStatus): void {
    if (unhealthy !== undefined) this.#print(`${process} is unhealthy: ${unhealthy}`)
  }

  bye(registration: Registration): void {
    this.disconnected(registration)
  }

  disconnected(registration: Registration): void {
    this.#processes.delete(instanceKey(registration))
    this.#stopWaitingFor(registration)
  }

  onServed(listener: (group: string) => void): () => void {
    this.#observers.add(listener)
    return () => this.#observers.delete(listener)
  }

  #stopWaitingFor(registration: Registration): void {
    this.#round?.waiting.delete(instanceKey(registration))
    if (this.#round?.waiting.size === 0) this.#round.end(true)
  }
}

function instanceKey({ process, instance }: Registration): string {
  return JSON.stringify([process, instance])
}
