// The `groups` of a receiver, which limit the alerts about groups and their rollouts that it gets.

import { isName } from '../../../../actors/domain/names.ts'
import type { ReceiverFields } from './receiver-fields.ts'

const PATTERNS_MAX = 100

/** Group names in which `*` matches any text. Undefined matches every group. */
export type GroupFilter = readonly string[] | undefined

export function groupsField({ values, refuse }: ReceiverFields): GroupFilter {
  if (!('groups' in values)) return undefined
  const patterns = [values['groups']].flat()
  return patterns.length <= PATTERNS_MAX && patterns.every(isPattern)
    ? patterns
    : refuse(`groups: expected a list of up to ${PATTERNS_MAX} group names, such as [shop-prod, "*-prod"]`)
}

function isPattern(value: unknown): value is string {
  return typeof value === 'string' && isName(value.replaceAll('*', 'x'))
}

export function matchesGroup(filter: GroupFilter, group: string): boolean {
  return filter?.some(pattern => matches(pattern, group)) ?? true
}

/** An alert about anything other than a group or a rollout passes every filter. */
export function matchesSubject(filter: GroupFilter, subject: string): boolean {
  const [kind, group = ''] = subject.split('/')
  return (kind !== 'group' && kind !== 'rollout') || matchesGroup(filter, group)
}

/** A regular expression could backtrack for a long time on many stars. */
function matches(pattern: string, name: string): boolean {
  const [first = '', ...middle] = pattern.split('*')
  const last = middle.pop()
  if (last === undefined) return name === first
  let from = first.length
  for (const part of middle) {
    const found = name.indexOf(part, from)
    if (found < 0) return false
    from = found + part.length
  }
  return name.startsWith(first) && name.slice(from).endsWith(last)
}
