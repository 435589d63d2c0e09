import { errors } from '@nats-io/transport-node'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { LogNames } from './log-names.ts'

/** An entry of a user's `permissions` in NATS. */
export interface Permission {
  readonly operation: 'publish' | 'subscribe'
  /** May end in the wildcard `>`. */
  readonly subject: string
}

export interface UsedPermission extends Permission {
  /**
   * Central neither starts nor leads without it. Vital permissions are probed in advance, so a probe must have no
   * effect. Other permissions are found missing on use.
   */
  readonly isVital: boolean
}

/** Maximum depth at which an error's causes are searched for a permission violation. */
const CAUSES_MAX = 4

/** Lists every subject that central publishes or subscribes to. The high availability guide has the same list. */
export function permissionsOf(names: LogNames): readonly UsedPermission[] {
  const { log, values, logSubject, valuesPrefix, storedSubject, broadcastSubject: wordSubject } = names
  const each = (operation: Permission['operation'], isVital: boolean, subjects: readonly string[]) =>
    subjects.map(subject => ({ operation, subject, isVital }))
  return [
    ...each('publish', true, [
      logSubject,
      `${valuesPrefix}.>`,
      wordSubject,
      `$JS.API.STREAM.INFO.${log}`,
      `$JS.API.STREAM.MSG.GET.${values}`,
      `$JS.API.DIRECT.GET.${log}`,
      `$JS.API.DIRECT.GET.${log}.${logSubject}`,
      `$JS.API.DIRECT.GET.${values}.>`,
    ]),
    ...each('publish', false, [
      '$JS.API.INFO',
      `$JS.API.STREAM.INFO.${values}`,
      `$JS.API.DIRECT.GET.${values}`,
      `$JS.API.STREAM.CREATE.${log}`,
      `$JS.API.STREAM.CREATE.${values}`,
      `$JS.API.STREAM.PURGE.${log}`,
      `$JS.API.STREAM.PURGE.${values}`,
    ]),
    ...each('subscribe', true, [storedSubject, wordSubject, '_INBOX.>']),
  ]
}

/** Returns the missing permission that caused a client error, or undefined for any other error. */
export function deniedIn(thrown: unknown, names: LogNames): UsedPermission | undefined {
  const violation = violationIn(thrown)
  if (violation === undefined) return undefined
  const operation = violation.operation === 'publish' ? 'publish' : 'subscribe'
  const covers = ({ subject }: Permission): boolean =>
    subject.endsWith('>') ? violation.subject.startsWith(subject.slice(0, -1)) : subject === violation.subject
  const used = permissionsOf(names).find(one => one.operation === operation && covers(one))
  return used ?? { operation, subject: violation.subject, isVital: false }
}

/** Returns the permission violation among an error's causes, if any. */
export function violationIn(
  thrown: unknown,
): InstanceType<typeof errors.PermissionViolationError> | undefined {
  let error = thrown
  for (let depth = 0; depth < CAUSES_MAX && error instanceof Error; depth++, error = error.cause)
    if (error instanceof errors.PermissionViolationError) return error
  return undefined
}

/** Describes missing permissions for logs, readiness and errors. */
export function describeMissing(permissions: readonly Permission[]): string {
  const list = permissions.map(({ operation, subject }) => `${operation} to ${subject}`).join(', ')
  return `the NATS user lacks permission to ${list}`
}

export function permissionsMissing(permissions: readonly Permission[], cause?: unknown): KonorError {
  return new KonorError('KONOR_JOURNAL_DENIED', describeMissing(permissions), {
    help: 'Add it to the `permissions` of that user. The high availability guide lists all subjects that central needs.',
    details: { missing: permissions.map(({ operation, subject }) => ({ operation, subject })) },
    cause,
  })
}
