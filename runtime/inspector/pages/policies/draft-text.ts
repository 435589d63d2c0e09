import type { StateConfig } from '../../../../actors/domain/statechart.ts'
import { checkMachine } from '../../../../policies/kit/check-machine.ts'
import { type Fields, isFields, plainMachine } from '../../../../policies/kit/plain-machine.ts'
import type { PolicyView } from '../../../core/contract/views.ts'
import type { Declared } from '../setup/documents.ts'
import { Lexer, parse, YAMLError } from 'yaml'
import { findMisleadingSpace } from '../../../lib/text/no-break-spaces.ts'

/** Returns the manifest that declares a policy. Built-in names are reserved, so a copy gets another name. */
export function manifestOf({
  name,
  namespace,
  uses,
  with: options,
  machine,
  builtIn,
  unverified,
}: PolicyView) {
  const spec = {
    ...(uses === 'machine' ? { with: options, machine } : { uses, with: options }),
    ...(unverified && { unverified }),
  }
  return {
    apiVersion: 'konorkestra/v1',
    kind: 'Policy',
    metadata: { name: builtIn ? `my-${name}` : name, ...(namespace && { namespace }) },
    spec,
  } as const
}

/** A parsed draft, and the parts that its statechart needs. */
export interface ParsedDraft {
  readonly document: Declared
  readonly name: string
  readonly options: Fields
  /** Either a built-in policy or a custom statechart. */
  readonly uses?: string
  readonly machine?: StateConfig
}

/** Parses a draft as it is typed, or returns why it cannot be drawn. Central does the full validation. */
export function readDraft(text: string): ParsedDraft | { readonly errors: readonly string[] } {
  const space = findMisleadingSpace(text, Lexer)
  if (space !== undefined) return { errors: [`Line ${space.line}: ${space.message}`] }
  let document: unknown
  try {
    // The JSON round trip rejects a recursive alias.
    document = JSON.parse(JSON.stringify(parse(text, { logLevel: 'error' }) ?? null))
  } catch (thrown) {
    const isSeveral = thrown instanceof YAMLError && thrown.code === 'MULTIPLE_DOCS'
    const [first = ''] = (thrown as Error).message.split(':\n')
    return {
      errors: [isSeveral ? 'A draft must contain exactly one policy. Remove the other documents.' : first],
    }
  }
  const { kind, metadata, spec } = isFields(document) ? document : ({} as Fields)
  if (kind !== 'Policy' || !isFields(spec) || !isFields(metadata) || typeof metadata['name'] !== 'string')
    return { errors: ['Expected kind: Policy, with metadata.name and spec.'] }
  const { uses, machine } = spec
  const drafted = {
    document: document as Declared,
    name: metadata['name'],
    options: isFields(spec['with']) ? spec['with'] : {},
  }
  if (machine === undefined)
    return typeof uses === 'string' && uses !== ''
      ? { ...drafted, uses }
      : { errors: ['Expected spec.uses or spec.machine.'] }
  const errors = checkMachine(machine, drafted.options).map(
    ({ at, message }) => `${['machine', ...at].join('.')}: ${message}`,
  )
  return errors.length > 0
    ? { errors }
    : { ...drafted, machine: plainMachine(machine as Fields, drafted.options) }
}
