import { Lexer, parseDocument } from 'yaml'
import type { AlertSeverity } from '../../../../actors/alert/statechart.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { chatAdapter } from './adapters/chat.ts'
import { mailAdapter } from './adapters/mail.ts'
import { pagerDutyAdapter } from './adapters/pagerduty.ts'
import { type GroupFilter, groupsField } from './group-filter.ts'
import type { Channel } from './receiver-adapter.ts'
import { choiceField, type ReceiverFields } from './receiver-fields.ts'
import { isMap } from '../../../../actors/domain/is-map.ts'
import { findMisleadingSpace } from '../../../lib/text/no-break-spaces.ts'
import { withLineFeeds } from '../../../lib/text/line-feeds.ts'

const RECEIVER_ADAPTERS = {
  slack: chatAdapter('slack'),
  teams: chatAdapter('teams'),
  pagerduty: pagerDutyAdapter,
  mail: mailAdapter,
}

type ReceiverType = keyof typeof RECEIVER_ADAPTERS

export const RECEIVER_TYPES = Object.keys(RECEIVER_ADAPTERS) as readonly ReceiverType[]

const RECEIVERS_MAX = 16
/** Shorter than a routing key, so that a key pasted as a name is never quoted in an error. */
const NAME = /^[a-z][a-z0-9-]{0,29}$/

/** A destination for alert notifications. Only its name and type may be logged or journaled. */
export interface Receiver extends Channel {
  readonly name: string
  readonly type: ReceiverType
  /** The minimum severity to notify. */
  readonly severity: AlertSeverity
  readonly groups?: GroupFilter
}

type Refuse = (why: string) => never

/**
 * Parses the `--alert-receivers` file. `readFile` reads a file that it refers to. Throws `KONOR_CLI_USAGE`, and never
 * quotes a value, because any value may be a secret.
 */
export function parseReceivers(text: string, file: string, readFile: (file: string) => string): Receiver[] {
  const refuse: Refuse = why => {
    throw new KonorError('KONOR_CLI_USAGE', `--alert-receivers ${file}: ${why}`)
  }
  const all = parseReceiversYaml(text, refuse) ?? ''
  // A file that was truncated during a write must not silence every receiver.
  if (all === '') refuse('the file is empty. To configure no receivers, write {}')
  if (!isMap(all)) return refuse('expected a map of names to receivers, such as ops: { type: slack, url: … }')
  if (Object.keys(all).length > RECEIVERS_MAX) refuse(`at most ${RECEIVERS_MAX} receivers`)
  return Object.entries(all).map(([name, value], index) => {
    if (!NAME.test(name))
      refuse(`receiver ${index + 1}: expected a name of up to 30 lowercase letters, digits and hyphens`)
    const values = isMap(value) ? value : {}
    return receiverOf(name, { values, readFile, refuse: why => refuse(`${name}: ${why}`) })
  })
}

function parseReceiversYaml(content: string, refuse: Refuse): unknown {
  const text = withLineFeeds(content)
  const space = findMisleadingSpace(text, Lexer)
  if (space !== undefined) refuse(`line ${space.line}: ${space.message}`)
  // Parse every value as a string, so that a numeric password keeps its leading zeros.
  const document = parseDocument(text, { schema: 'failsafe', logLevel: 'error' })
  const [fault] = [...document.errors, ...document.warnings]
  if (fault !== undefined) refuse(`line ${fault.linePos?.[0].line ?? 1} is not valid YAML (${fault.code})`)
  try {
    return document.toJS()
  } catch {
    return refuse('a value that starts with * must be quoted')
  }
}

function receiverOf(name: string, fields: ReceiverFields): Receiver {
  const type = choiceField(fields, 'type', RECEIVER_TYPES)
  const adapter = RECEIVER_ADAPTERS[type]
  const known = ['type', 'severity', 'groups', ...adapter.fields]
  if (Object.keys(fields.values).some(field => !known.includes(field)))
    fields.refuse(`unknown field. The fields of type ${type} are ${known.join(', ')}`)
  const severity = choiceField(fields, 'severity', ['warning', 'critical'], 'warning')
  return { name, type, severity, groups: groupsField(fields), ...adapter.parse(fields) }
}
