// Before fold version 31, decisions read an agent's reason. These functions judge only a status that was recorded
// then, which has no `outcomes`. Stored journals depend on them, so they must not change.

import type { Fault, NodeCondition } from './node-condition.ts'

/** The `NODE: REASON` of a process that timed out. */
const SILENT_PROCESS = /^\S+: (?:unacknowledged: |(?:(?!: ).)+ did not (?:acknowledge|answer) in time)/

/** Whether a rejection only repeats a fault. */
export function legacyIsSymptom(reason: string, { cause, process }: Omit<Fault, 'since'>): boolean {
  if (cause === 'unhealthy') return reason.startsWith(`${process} did not become healthy in time: `)
  if (cause === 'hung') return reason.startsWith(`${process} did not acknowledge in time`)
  const subject = reason.replace(/^crash-loop: /, '')
  const isCrash = subject !== reason || reason.startsWith(`${process} disconnected `)
  return (
    (cause === 'failing' || (cause === 'crashing' && isCrash)) &&
    (subject.startsWith(`${process}: `) || subject.startsWith(`${process} `))
  )
}

/** Whether a rejection is that of a process. The reason of an agent's fallback precedes the name. */
export function legacyNamesProcess(reason: string, process: string): boolean {
  return legacyIsSymptom(reason.replace(/^(?:unhealthy|unacknowledged): /, ''), { cause: 'failing', process })
}

export function legacyRejectsValues(node: string, reason: string, condition?: NodeCondition): boolean {
  // The reason of a process that did not return quotes its last output.
  if (
    condition?.faults?.some(({ cause, process }) => cause === 'missing' && reason.startsWith(`${process}: `))
  )
    return false
  const isFault = (process: string): boolean =>
    (['unhealthy', 'crashing'] as const).some(cause => legacyIsSymptom(reason, { cause, process }))
  return !SILENT_PROCESS.test(`${node}: ${reason}`) && condition?.services.some(isFault) !== true
}

/** Classifies an entry of a rollout's `refusals`. */
export function legacyRefusalCode(refusal: string): 'host-crash' | 'unacknowledged' | 'rejected' {
  if (refusal.endsWith(', together with its host or agent')) return 'host-crash'
  return SILENT_PROCESS.test(refusal) ? 'unacknowledged' : 'rejected'
}
