import type { ApiKeyView } from './access-views.ts'

/** The access of a key, as the CLI and the web UI list it. */
export function accessText({ readOnly, operator, exempt }: ApiKeyView): string {
  const kind = operator ? ' (operator)' : exempt ? ' (exempt)' : ''
  return `${readOnly ? 'read-only' : 'read-write'}${kind}`
}
