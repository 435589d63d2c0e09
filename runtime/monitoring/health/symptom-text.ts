// Describes a failure for the person who is paged: which processes fail, how, and with which reason.

import { isErrorLine } from '../../../actors/domain/reason-excerpt.ts'
import type { GroupFailure } from '../../core/leader/suspected-change.ts'
import { formatNames } from '../../lib/text/format-names.ts'
import { visibleText } from '../../lib/text/printable-text.ts'
import type { ProcessSymptom, Symptom } from './anomalies/failing-process.ts'

const PROCESSES_NAMED_MAX = 3
const REASON_LENGTH_MAX = 200
/** Node.js and Python print the source line that threw before this line, and that line often names an error too. */
const EXCEPTION_LINE = /^[\w.$]*(?:Error|Exception)(?: \[\w+\])?: /

const SYMPTOM_TEXTS: Readonly<Record<Symptom['is'], string>> = {
  crashing: 'crash repeatedly',
  exiting: 'exit repeatedly',
  unhealthy: 'stay unhealthy',
  hung: 'hang',
  missing: 'are not running',
  flagged: 'fail more requests than before',
}

export function describeSymptoms(
  nodes: readonly { readonly symptoms: readonly ProcessSymptom[] }[],
): Pick<GroupFailure, 'symptom' | 'reason' | 'hasLostNodes' | 'mayBePartition'> {
  const symptoms = nodes.flatMap(one => one.symptoms)
  const names = commonestFirst(symptoms, ({ process }) => process).map(({ process }) => visibleText(process))
  const rates = ratesOf(symptoms)
  const others = symptoms.filter(({ is }) => is !== 'flagged' || rates.length === 0)
  const kinds = [...rates, ...new Set(others.map(({ is }) => SYMPTOM_TEXTS[is]))].sort().join(' or ')
  const failing = nodes.filter(one => one.symptoms.length > 0).length
  // Times, addresses and process IDs differ between the nodes.
  const [reason] = commonestFirst(
    symptoms.flatMap(one => (one.reason ? reasonLine(one.reason) : [])),
    line => line.replaceAll(/\d+/g, '0'),
  )
  return {
    symptom: `${formatNames(names, PROCESSES_NAMED_MAX)} processes ${kinds} on ${failing} of ${nodes.length} nodes`,
    ...(reason && { reason }),
    ...(symptoms.some(one => one.isVacancy) && { hasLostNodes: true }),
    ...(symptoms.every(one => one.hasVanished) && { mayBePartition: true }),
  }
}

/** Describes the failures and the refusals, each by its median over the flags. */
function ratesOf(symptoms: readonly ProcessSymptom[]): readonly string[] {
  const flags = symptoms.flatMap(({ requests }) => requests ?? [])
  return [...Map.groupBy(flags, ({ areRefused }) => (areRefused ? 'refuse' : 'fail'))].map(([verb, own]) => {
    const percents = own.map(({ percent }) => percent).sort((a, b) => a - b)
    return `${verb} ${percents[Math.floor(percents.length / 2)]}% of their requests`
  })
}

/** Returns one item for each key. */
function commonestFirst<Item>(items: readonly Item[], keyOf: (item: Item) => string): readonly Item[] {
  return [...Map.groupBy(items, keyOf).values()]
    .sort((a, b) => b.length - a.length)
    .flatMap(one => one.slice(0, 1))
}

/** Of a program's output, returns the first exception or error message, or else the last line. */
export function reasonLine(reason: string): string {
  const lines = reason.split('\n').filter(line => line.trim() !== '')
  const line = visibleText(
    (lines.find(one => EXCEPTION_LINE.test(one)) ?? lines.find(isErrorLine) ?? lines.at(-1) ?? '').trim(),
  )
  return line.length <= REASON_LENGTH_MAX ? line : `${line.slice(0, REASON_LENGTH_MAX - 1).toWellFormed()}…`
}
