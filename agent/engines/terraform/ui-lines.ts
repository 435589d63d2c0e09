// Reads Terraform's "machine-readable UI": one JSON object per line of `plan -json` and `apply -json`.

import {
  type ChangeAction,
  type Diagnostic,
  diagnosticText,
  type ResourceChange,
} from '../../../actors/domain/engine-plan.ts'
import { tryParseJson, tailDiagnostic, type LogLine } from '../engine.ts'

interface UiLine {
  readonly '@message'?: string
  readonly type?: string
  readonly hook?: { readonly resource?: { readonly addr?: string }; readonly action?: string }
  readonly diagnostic?: {
    readonly severity: string
    readonly summary: string
    readonly detail?: string
    readonly address?: string
    readonly range?: { readonly filename: string; readonly start: { readonly line: number } }
  }
}

export const HOOK_ACTIONS: Readonly<Record<string, ChangeAction>> = {
  create: 'add',
  update: 'change',
  delete: 'destroy',
}

export function readLine(line: string): LogLine | undefined {
  const message = uiLine(line)
  const [warning] = diagnosticsOf([line], 'warning')
  if (warning !== undefined) return { text: `warning: ${diagnosticText(warning)}`, isFree: true }
  // The outputs line has sensitive values in clear text. Errors are reported with the result.
  if (
    message === undefined ||
    ['version', 'outputs', 'planned_change', 'diagnostic'].includes(message.type ?? '')
  )
    return undefined
  // The ID of a resource can be a secret, as with `random_string`.
  const text = (message['@message'] ?? '').replace(/ \[id=.*\]$/s, '')
  return { text, isFree: message.type === 'provision_progress' }
}

export function diagnosticsOf(
  lines: readonly string[],
  severity: 'error' | 'warning',
): readonly Diagnostic[] {
  return lines.flatMap((line): Diagnostic[] => {
    const found = uiLine(line)?.diagnostic
    if (found?.severity !== severity) return []
    const { summary, detail, address, range } = found
    const location = range && { file: range.filename, line: range.start.line }
    return [{ summary, ...(detail && { detail }), ...(address && { address }), ...location }]
  })
}

export function errorsIn(lines: readonly string[], command: string, code: number): readonly Diagnostic[] {
  const errors = diagnosticsOf(lines, 'error')
  if (errors.length > 0) return errors
  const plainText = lines.filter(line => uiLine(line) === undefined).join('\n')
  const fromText = diagnosticsInText(plainText)
  return fromText.length > 0
    ? fromText
    : [tailDiagnostic(`terraform ${command} exited with code ${code}`, plainText)]
}

/** Parses plain-text errors, because `init` has no JSON output in older versions. */
function diagnosticsInText(text: string): readonly Diagnostic[] {
  const errors = text.split(/^(?=Error: |Warning: )/m).filter(part => part.startsWith('Error: '))
  const all = errors.map((part): Diagnostic => {
    const [first = '', ...rest] = part.split('\n')
    const [, file, line] = /^ {2}on (.+?) line (\d+)/m.exec(part) ?? []
    const detail = rest.filter(one => /^\S/.test(one)).join(' ')
    return {
      summary: first.slice('Error: '.length),
      ...(detail && { detail }),
      ...(file && { file, line: Number(line) }),
    }
  })
  // A leading error without a location only introduces the others.
  return all.some(({ file }) => file !== undefined) ? all.filter(({ file }) => file !== undefined) : all
}

/**
 * Returns the changes with an unknown outcome. Terraform prints `apply_start` before it touches a resource, and
 * `apply_complete` or `apply_errored` after. It writes the state even later, so the next plan would duplicate a
 * resource that was created but not yet recorded.
 */
export function changesWithUnknownOutcome(
  lines: readonly string[],
  inState: readonly string[],
): readonly ResourceChange[] {
  const recorded = new Set(inState)
  const open = new Map<string, ResourceChange>()
  for (const { type, hook } of lines.flatMap(line => uiLine(line) ?? [])) {
    const [address, action] = [hook?.resource?.addr, HOOK_ACTIONS[hook?.action ?? '']]
    if (address === undefined || action === undefined) continue
    if (type === 'apply_start') open.set(address, { address, action })
    if (
      type === 'apply_errored' ||
      (type === 'apply_complete' && (action !== 'add' || recorded.has(address)))
    )
      open.delete(address)
  }
  return [...open.values()]
}

function uiLine(line: string): UiLine | undefined {
  return line.startsWith('{') ? (tryParseJson(line) as UiLine | undefined) : undefined
}
