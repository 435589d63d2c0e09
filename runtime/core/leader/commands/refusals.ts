import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { ErrorCode } from '../../../../actors/domain/errors/index.ts'
import type { Audit, CommandResult } from '../../kernel/input.ts'

/** Creates a command's refusal. Pass `audit` if the attempt belongs in the audit log. */
export function refuse(
  code: ErrorCode,
  message: string,
  details: Readonly<Record<string, CborValue>> = {},
  audit?: Audit,
): CommandResult {
  const refusal = { code, message, details }
  return audit === undefined ? { refuse: refusal } : { refuse: refusal, audit }
}

export function notFound(what: string, name: string, audit?: Audit): CommandResult {
  return refuse('KONOR_ENGINE_NOT_FOUND', `${what} ${name} not found`, { what, name }, audit)
}
