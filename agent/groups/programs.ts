import type { ProgramReport } from '../../actors/vocabulary/report.ts'
import type { Revision } from '../../actors/vocabulary/revision.ts'
import type { Now } from './group-input.ts'
import type { ProgramStatus } from './group-service.ts'
import { bounded, RECONNECT_MS } from './round.ts'

/** A program that broke off is called gone when it has not come back by then: most restarts are over. */
export const GONE_AFTER_MS = 3_000
/** A program that is gone, and that nobody expects, is forgotten then: one that was retired holds up no rollout. */
export const PROGRAM_FORGOTTEN_MS = 3_600_000
/** Instances in a row that broke off before they said a word of what is served: then the program has refused it. */
export const UNHEARD_ENDS_MAX = 3
/** Names that are remembered while nobody of them is here; of more, those that left last. */
const PROGRAMS_MISSED_MAX = 64

/** An instance that is connected. */
export interface ProgramHere {
  readonly process: string
  readonly instance: string
  /** What it said last that it runs with. */
  readonly revision: Revision | null
  readonly state: 'running' | 'refused'
  /** Wall milliseconds. */
  readonly sinceMs: number
  /** Why it refused. */
  readonly said?: string | undefined
  /** What it said of itself, besides. */
  readonly status?: ProgramStatus | undefined
  /** Monotonic milliseconds. */
  readonly cameMs: number
  /** The activation that it answered for last; 0 before the first. */
  readonly answered: number
}

/**
 * A program, by its name, of which nobody is here; or whose refusal stands although its instance has left, until
 * another one takes the values.
 */
export interface ProgramMissed {
  readonly process: string
  /** The one that was here last; empty when none ever was. */
  readonly instance: string
  readonly revision: Revision | null
  /** `away`: it may be back in a moment, and nobody is told yet. */
  readonly state: 'away' | 'gone' | 'refused'
  readonly sinceMs: number
  readonly said?: string | undefined
  /** Monotonic milliseconds: when it is called gone, or forgotten. */
  readonly dueMs: number
  readonly unheardEnds: number
}

/** What is known of the programs that read a group on this node. */
export interface Programs {
  readonly here: ReadonlyMap<string, ProgramHere>
  readonly missed: ReadonlyMap<string, ProgramMissed>
}

export const NO_PROGRAMS: Programs = { here: new Map(), missed: new Map() }

interface Instance {
  readonly process: string
  readonly instance: string
}

/** An instance has connected, perhaps again. */
export function withArrived(programs: Programs, { process, instance }: Instance, now: Now): Programs {
  const key = keyOf({ process, instance })
  if (programs.here.has(key)) return programs
  const before = programs.missed.get(process)
  const revision = before?.instance === instance ? before.revision : null
  const since = { sinceMs: now.wallMs, cameMs: now.monotonicMs }
  const here = { process, instance, revision, state: 'running', ...since, answered: 0 } as const
  return { ...programs, here: new Map(programs.here).set(key, here) }
}

/** What an instance says of the generation that is served: `refusal` is why it does not run with it. */
export function withAnswer(
  programs: Programs,
  one: Instance,
  served: { readonly revision: Revision; readonly activation: number },
  refusal: string | undefined,
  now: Now,
): Programs {
  const before = programs.here.get(keyOf(one))
  if (before === undefined) return programs
  const state = refusal === undefined ? 'running' : 'refused'
  const answer: ProgramHere = {
    ...before,
    revision: refusal === undefined ? served.revision : before.revision,
    state,
    sinceMs: before.state === state ? before.sinceMs : now.wallMs,
    said: refusal,
    answered: served.activation,
  }
  const here = new Map(programs.here).set(keyOf(one), answer)
  return { here, missed: refusal === undefined ? without(programs.missed, one.process) : programs.missed }
}

/** What an instance says of itself between two changes. */
export function withStatus(programs: Programs, one: Instance, status: ProgramStatus): Programs {
  const before = programs.here.get(keyOf(one))
  if (before === undefined) return programs
  return { ...programs, here: new Map(programs.here).set(keyOf(one), { ...before, status }) }
}

/** What a program that is gone said last, or wrote. */
export function lastWords({ missed }: Programs, process: string): string | undefined {
  return missed.get(process)?.said
}

/** An instance said `bye`. What it refused stands; otherwise nobody misses it. */
export function withFarewell(programs: Programs, one: Instance, now: Now): Programs {
  const left = programs.here.get(keyOf(one))
  if (left === undefined) return programs
  const here = without(programs.here, keyOf(one))
  if (left.state === 'refused') return { here, missed: withMissed(programs.missed, refusedBy(left, now)) }
  const isStanding = hasInstance(here, one.process) || programs.missed.get(one.process)?.state === 'refused'
  return { here, missed: isStanding ? programs.missed : without(programs.missed, one.process) }
}

/** An instance broke off. While others of its program run, nobody is missed: a pool ends its workers like that. */
export function withBrokenOff(programs: Programs, one: Instance, now: Now): Programs {
  const left = programs.here.get(keyOf(one))
  if (left === undefined) return programs
  const here = without(programs.here, keyOf(one))
  if (left.state === 'refused') return { here, missed: withMissed(programs.missed, refusedBy(left, now)) }
  if (hasInstance(here, one.process)) return { ...programs, here }
  const before = programs.missed.get(one.process)
  const unheardEnds = left.answered > 0 ? 0 : (before?.unheardEnds ?? 0) + 1
  const { process, instance, revision, status } = left
  const said = (status?.state === 'failed' ? status.said : undefined) ?? before?.said
  const known = { process, instance, revision, said, unheardEnds, sinceMs: now.wallMs }
  if (before?.state === 'refused' || unheardEnds >= UNHEARD_ENDS_MAX) {
    const words = said ?? `exited at startup ${unheardEnds} times in a row`
    const dueMs = now.monotonicMs + PROGRAM_FORGOTTEN_MS
    const sinceMs = before?.state === 'refused' ? before.sinceMs : now.wallMs
    return {
      here,
      missed: withMissed(programs.missed, { ...known, state: 'refused', said: words, dueMs, sinceMs }),
    }
  }
  const dueMs = now.monotonicMs + GONE_AFTER_MS
  return { here, missed: withMissed(programs.missed, { ...known, state: 'away', dueMs }) }
}

/** Another generation is served: what was refused before says nothing of it. */
export function withActivation(programs: Programs, now: Now): Programs {
  const here = [...programs.here].map(([key, one]) => {
    const asked = { ...one, answered: 0 }
    return [key, one.state === 'refused' ? { ...asked, ...unsaid, sinceMs: now.wallMs } : asked] as const
  })
  const missed = [...programs.missed].map(([process, one]) => {
    const asked = { ...one, unheardEnds: 0 }
    return [process, one.state === 'refused' ? ({ ...asked, state: 'gone' } as const) : asked] as const
  })
  return { here: new Map(here), missed: new Map(missed) }
}

const unsaid = { state: 'running', said: undefined } as const

/** Programs that the group expects are missed also when they never came; others are forgotten in time. */
export function withTime(programs: Programs, expected: readonly string[], now: Now): Programs {
  if (expected.length === 0 && programs.missed.size === 0) return programs
  const names = new Set(expected)
  const missed = new Map<string, ProgramMissed>()
  let isSame = true
  for (const [process, one] of programs.missed) {
    const next = turned(one, names.has(process), now)
    if (next !== undefined) missed.set(process, next)
    isSame &&= next === one
  }
  for (const process of names) {
    if (missed.has(process) || hasInstance(programs.here, process)) continue
    isSame = false
    const never = { instance: '', revision: null, sinceMs: now.wallMs, unheardEnds: 0 }
    missed.set(process, { process, ...never, state: 'gone', dueMs: Infinity })
  }
  return isSame ? programs : { ...programs, missed }
}

function turned(one: ProgramMissed, isExpected: boolean, now: Now): ProgramMissed | undefined {
  // It never came, and is not expected any more.
  if (one.instance === '' && !isExpected) return undefined
  const forgottenMs = isExpected ? Infinity : now.monotonicMs + PROGRAM_FORGOTTEN_MS
  if (one.state === 'away')
    return one.dueMs > now.monotonicMs ? one : { ...one, state: 'gone', dueMs: forgottenMs }
  if (isExpected) return one.dueMs === Infinity ? one : { ...one, dueMs: Infinity }
  if (one.dueMs === Infinity) return { ...one, dueMs: forgottenMs }
  return one.dueMs > now.monotonicMs ? one : undefined
}

/** When time alone changes something, in monotonic milliseconds. */
export function programsDueAtMs({ missed }: Programs): number {
  return Math.min(Infinity, ...[...missed.values()].map(({ dueMs }) => dueMs))
}

/** A program that refuses what is served, in its words; undefined when none does. */
export function refusingProgram({ here, missed }: Programs): string | undefined {
  for (const programs of [here, missed])
    for (const one of programs.values())
      if (one.state === 'refused') return bounded(`${one.process}: ${one.said ?? 'rejected'}`)
  return undefined
}

/** Whether an instance of the program runs with what is served, by its own word. */
export function isRunByAnother({ here }: Programs, one: Instance, activation: number): boolean {
  return [...here.values()].some(
    other =>
      other.process === one.process &&
      other.instance !== one.instance &&
      other.state !== 'refused' &&
      other.answered === activation,
  )
}

/** Whether an instance of the program is connected. */
export function hasInstance(here: Programs['here'], process: string): boolean {
  return [...here.values()].some(one => one.process === process)
}

/** One for each instance that is here, and for each program that is missed; those in trouble first. */
export function listPrograms({ here, missed }: Programs): readonly ProgramReport[] {
  const absent = [...missed.values()].filter(
    ({ state, process }) => state === 'refused' || !hasInstance(here, process),
  )
  const listed = [...absent, ...here.values()].map(reportOf)
  return listed.toSorted((one, other) => RANK[one.state] - RANK[other.state])
}

const RANK = { refused: 0, gone: 1, stale: 2, running: 3 } as const

/** One that may be back in a moment is told as it was. */
function reportOf(one: ProgramHere | ProgramMissed): ProgramReport {
  const { process, instance, revision, sinceMs } = one
  const status = 'status' in one ? one.status : undefined
  const said = one.said ?? status?.said
  const report = { process, instance, revision, state: stateOf(one), sinceMs: Math.trunc(sinceMs) }
  return said === undefined ? report : { ...report, said }
}

function stateOf(one: ProgramHere | ProgramMissed): ProgramReport['state'] {
  if (one.state === 'away') return 'running'
  const isStale = one.state === 'running' && one.status?.state === 'stale'
  return isStale ? 'stale' : one.state
}

function refusedBy({ process, instance, revision, sinceMs, said }: ProgramHere, now: Now): ProgramMissed {
  const dueMs = now.monotonicMs + PROGRAM_FORGOTTEN_MS
  return { process, instance, revision, state: 'refused', sinceMs, said, dueMs, unheardEnds: 0 }
}

function withMissed(missed: Programs['missed'], one: ProgramMissed): Programs['missed'] {
  const next = new Map(without(missed, one.process)).set(one.process, one)
  return next.size <= PROGRAMS_MISSED_MAX ? next : new Map([...next].slice(-PROGRAMS_MISSED_MAX))
}

function without<T>(map: ReadonlyMap<string, T>, key: string): ReadonlyMap<string, T> {
  if (!map.has(key)) return map
  const rest = new Map(map)
  rest.delete(key)
  return rest
}

function keyOf({ process, instance }: Instance): string {
  return `${process}\0${instance}`
}

/** One of each program, for a later life of the agent: those in trouble, and one of each that runs. */
export function programsToRemember(programs: Programs): readonly ProgramReport[] {
  const byName = new Map<string, ProgramReport>()
  for (const one of listPrograms(programs)) if (!byName.has(one.process)) byName.set(one.process, one)
  return [...byName.values()].slice(0, PROGRAMS_MISSED_MAX)
}

/**
 * What an earlier life of the agent knew. Programs do not end because their agent does: until they have had the time to
 * connect again, they count as they did.
 */
export function rememberedPrograms(known: readonly ProgramReport[], now: Now): Programs {
  const missed = known.map(({ process, instance, revision, state, sinceMs, said }): ProgramMissed => {
    const isMissed = state === 'gone' || state === 'refused'
    const forgottenMs = Math.max(0, sinceMs + PROGRAM_FORGOTTEN_MS - now.wallMs)
    const dueMs = now.monotonicMs + (isMissed ? Math.min(forgottenMs, PROGRAM_FORGOTTEN_MS) : RECONNECT_MS)
    const program = { process, instance, revision, sinceMs, said, dueMs, unheardEnds: 0 }
    return { ...program, state: isMissed ? state : 'away' }
  })
  return { here: new Map(), missed: new Map(missed.map(one => [one.process, one])) }
}

/** Whether the same programs are here and missed, in the same states: only what they run with may differ. */
export function areAlike(one: Programs, other: Programs): boolean {
  if (one === other) return true
  if (one.missed !== other.missed || one.here.size !== other.here.size) return false
  for (const [key, program] of one.here) {
    const same = other.here.get(key)
    if (same?.state !== program.state || same.status !== program.status) return false
  }
  return true
}

/**
 * Whether a record is behind: which programs are known, and which are missed. What they run with changes with every
 * revision.
 */
export function isRemembered(programs: Programs, known: readonly ProgramReport[]): boolean {
  return namesAndStates(programsToRemember(programs)) === namesAndStates(known)
}

function namesAndStates(programs: readonly ProgramReport[]): string {
  return programs
    .map(({ process, state }) => `${process}\0${state}`)
    .toSorted()
    .join('\0')
}
