import { visibleText } from '../../lib/text/printable-text.ts'

/** Response fields that can hold the output of a process, an engine or a check. */
const TEXT_FIELDS: ReadonlySet<string> = new Set([
  'reason',
  'reasons',
  'drifted',
  'restartRequired',
  'waits',
  'waitsFor',
  'held',
  'findings',
  'requestFinding',
  'summary',
  'message',
  'detail',
  'process',
  'route',
  'instance',
])
/** Fields that hold configuration. Commands write these to files and pipes unchanged. */
const VALUE_FIELDS: ReadonlySet<string> = new Set([
  'value',
  'entries',
  'before',
  'after',
  'set',
  'with',
  'outputs',
  'documents',
  'schema',
  'form',
  'machine',
  'chart',
  'labels',
])

/** Returns one line without control characters. A line break would let a process forge lines of our output. */
export function singleLine(text: string): string {
  return visibleText(text.replaceAll(/\r?\n/g, ' | '))
}

/** A change message keeps its lines. The bar shows that they are not lines of our output. */
function indentedLines(message: string): string {
  return visibleText(message).replaceAll('\n', '\n  | ')
}

/** Returns a copy of a response in which all free text is safe to print. */
export function withPrintableText<Answer>(answer: Answer, field = ''): Answer {
  if (typeof answer === 'string') return (TEXT_FIELDS.has(field) ? singleLine(answer) : answer) as Answer
  if (typeof answer !== 'object' || answer === null || VALUE_FIELDS.has(field)) return answer
  if (Array.isArray(answer)) return answer.map((item: unknown) => withPrintableText(item, field)) as Answer
  const hasAuthor = 'by' in answer || 'actor' in answer
  const fields = Object.entries(answer).map(([name, value]) => [
    name,
    hasAuthor && name === 'message' ? indentedLines(String(value)) : withPrintableText(value, name),
  ])
  return Object.fromEntries(fields) as Answer
}
