import { Option } from 'commander'
import { usageError } from './arguments.ts'
import type { Session } from './session.ts'

/** The flags that let a change start sooner, or skip a part of its policy. */
export interface QueueFlags {
  readonly supersede?: boolean
  readonly urgent?: boolean
  readonly ignoreRequests?: true
}

export function supersedeOption(): Option {
  return new Option(
    '--supersede',
    'roll back the running rollout instead of waiting for it, even if it changes other keys. An earlier change of the same key is replaced without this flag',
  )
}

export function urgentOption(): Option {
  return new Option(
    '--urgent',
    'skip group order, soak times, windows and waves, and a freeze if you may end it. Requires --message. Approvals and schemas still apply',
  )
}

export function forceUrgentOption(): Option {
  return new Option(
    '--force',
    'with --urgent, accept a path that no group uses, or a new key that looks misspelled',
  )
}

export function ignoreRequestsOption(): Option {
  return new Option(
    '--ignore-requests',
    'deliver a change whose failed requests are intended, and keep its waves. Requires the right to promote',
  )
}

/** Returns the query parameter for `--urgent`. Throws a usage error if the change has no message. */
export function urgentQuery({ settings }: Session, { urgent }: QueueFlags): { readonly urgent?: true } {
  if (urgent !== true) return {}
  if ((settings.text('message') ?? '').trim() === '')
    throw usageError('--urgent requires --message with the reason for the change')
  return { urgent }
}
