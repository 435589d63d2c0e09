import { type MESSAGE_PLACEHOLDERS, PLACEHOLDER } from '../../../actors/domain/delivery.ts'
import type { ResourceChange } from '../../../actors/domain/engine-plan.ts'
import type { Names } from '../kubernetes/objects.ts'

const TEMPLATE_DEFAULT = '{message}\n\n{changes}'
const CHANGES_MAX = 50
/** Matches a template whose last paragraph consists of trailers with fixed keys. */
const ENDS_WITH_TRAILERS = /\n(\n[\w-]+: (?!.*\{changes\}).*)+$/

export interface CommitFacts extends Names {
  readonly job: string
  readonly isDestroy: boolean
  /** The job's `--message`. */
  readonly message?: string
  readonly changes: readonly ResourceChange[]
}

/**
 * Expands `deliver.message` in one pass. Git reads trailers only from the last paragraph. That is always the one with
 * `Konor-Job`, and no value can start a line in it.
 */
export function commitMessage(given: string | undefined, facts: CommitFacts): string {
  const { path, name, namespace, job, isDestroy, message = '', changes } = facts
  const lines = changes.slice(0, CHANGES_MAX).map(({ action, address }) => oneLine(`${action} ${address}`))
  const more = changes.length > lines.length ? [`and ${changes.length - lines.length} more`] : []
  const values: Readonly<Record<(typeof MESSAGE_PLACEHOLDERS)[number], string>> = {
    action: isDestroy ? 'remove' : 'deliver',
    path,
    name,
    namespace,
    job,
    message: oneLine(message) || `${isDestroy ? 'Remove' : 'Deliver'} ${path}`,
    changes: [...lines, ...more].join('\n'),
  }
  const template = (given ?? TEMPLATE_DEFAULT).trim()
  const text = template.replaceAll(PLACEHOLDER, (found, key: keyof typeof values) => values[key] ?? found)
  return `${text}${ENDS_WITH_TRAILERS.test(template) ? '\n' : '\n\n'}Konor-Job: ${job}\n`
}

/** A message or an object name may be user input, and must not inject a line. */
function oneLine(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]/gu, ' ').trim()
}
