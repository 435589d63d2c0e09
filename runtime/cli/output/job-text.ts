import { firstLineOf } from '../../core/contract/change-message.ts'
import type { JobDiff, JobView, PublishedRequest } from '../../core/contract/views.ts'
import { outputWidth, wrapLine } from '../cli-io.ts'
import { singleLine } from '../client/free-text.ts'
import { formatChanges, linesOf } from './change-text.ts'

export function requestLines(request: PublishedRequest | undefined): readonly string[] {
  if (request === undefined) return []
  const { id, title, authors, approvers } = request
  const approval = approvers.length === 0 ? 'without approvals' : `approved by ${approvers.join(', ')}`
  return [`request ${id}${title && `: ${title}`}`, `written by ${authors.join(', ')}, ${approval}`].map(
    singleLine,
  )
}

const INDENT = '    '

/** Returns the lines under a job's row: its message, its request and its diff. */
export function jobDetailLines({ message, request, diff }: JobView, isRedacted: boolean): readonly string[] {
  const { sets = [], moreSets = 0, groups = [], incomplete = false } = diff ?? {}
  return [
    ...(message === undefined
      ? []
      : wrapLine(`message: ${firstLineOf(message)}`, Math.max(20, outputWidth() - INDENT.length))),
    ...requestLines(request),
    ...sets.flatMap(set => [set.path, ...changeLines(set, isRedacted, `: konor config history ${set.path}`)]),
    ...(moreSets > 0 ? [`and ${moreSets} more ConfigSets: select some with --path`] : []),
    ...groups.flatMap(one => [
      `group/${one.group}${one.variant === undefined ? '' : ` (${one.variant})`}`,
      ...changeLines(one, isRedacted),
    ]),
    ...(incomplete ? ['this diff reached a limit: narrow the list with --group or --path'] : []),
  ].map(line => INDENT + line)
}

function changeLines(
  { changes, moreKeys = 0 }: Omit<JobDiff['sets'][number], 'path'>,
  isRedacted: boolean,
  moreHint = '',
): readonly string[] {
  if (changes === undefined) return ['  the versions are no longer retained']
  const shown = isRedacted ? changes : changes.map(change => ({ ...change, isHidden: false }))
  const more = moreKeys > 0 ? [`and ${moreKeys} more keys${moreHint}`] : []
  return [...linesOf(formatChanges(shown, { context: 1 })), ...more].map(line => `  ${line}`)
}
