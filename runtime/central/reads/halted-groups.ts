import type { JobContext } from '../../../actors/job/context.ts'
import { groupAddress, policyRunAddress } from '../../../actors/vocabulary/addresses.ts'
import { awaitsPerson } from '../../engine/awaits-person.ts'
import { contextOf, isIn } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { missingPrograms } from './known-programs.ts'
import { stateText } from './state-text.ts'
import { waitsFor } from './waits-for.ts'

/** A group whose rollout goes on only when somebody says so. */
export interface HaltedGroup {
  readonly group: string
  /** `konor rollout resume` goes on with it; otherwise its policy says what does. */
  readonly isPaused: boolean
  readonly reason: string | undefined
}

/** The groups of a job that wait for a person. The job itself only knows what it heard last, of whichever group. */
export function haltedGroups(view: StateView, { id, outcomes }: JobContext): readonly HaltedGroup[] {
  return outcomes
    .filter(({ outcome }) => outcome === 'pending')
    .flatMap(({ group }) => haltedGroup(view, id, group) ?? [])
}

function haltedGroup(view: StateView, job: string, name: string): HaltedGroup | undefined {
  const record = view.get(groupAddress(name))
  if (record === undefined || !isIn(record, 'rolling')) return undefined
  const { holder, candidate, reason } = contextOf(record)
  if (holder !== job || candidate === null) return undefined
  if (stateText(record) === 'rolling.paused')
    return { group: name, isPaused: true, reason: reason ?? undefined }
  const run = view.get(policyRunAddress(name, candidate.revision))
  if (run === undefined || !awaitsPerson(run)) return undefined
  return { group: name, isPaused: false, reason: waitsFor(run, 0, () => missingPrograms(view, name)) }
}

/** Why a job waits; with several groups each says for itself. */
export function haltText({ groups }: JobContext, halted: readonly HaltedGroup[]): string | undefined {
  const [first] = halted
  if (first === undefined) return undefined
  if (groups.length < 2 && halted.length < 2) return first.reason
  return halted.map(({ group, reason }) => (reason === undefined ? group : `${group}: ${reason}`)).join('; ')
}
