import { type Address, restOf } from '../../../actors/vocabulary/address.ts'
import type { Admitted } from '../../control/caller.ts'
import { object, oneOf, type Schema, text } from '../../manifest/json-schema.ts'
import type { ApiContext } from '../api-context.ts'
import type { Session } from '../sessions/session.ts'

const environment = object({ label: text() }, { colour: text('a colour as CSS has it') })

/** What a browser is told of its session. */
const LOOKING =
  'This central only looks, and takes no change. Nodes and rollouts are as its data last knew them, not as they are now.'

export function sessionSchema(more: Readonly<Record<string, Schema>> = {}): Schema {
  return object(
    {
      name: text('of the API key, or of the person'),
      role: oneOf('admin', 'viewer'),
      csrf: text('what `X-Konor-CSRF` says in each write of this session'),
      ...more,
    },
    { environment, warning: text('what they should know of their rights, or of this central') },
  )
}

export function sessionView(
  { control, sessions, options }: Pick<ApiContext, 'control' | 'sessions' | 'options'>,
  { principal, scopes, warning: own }: Admitted,
  session: Session,
) {
  const warning = control.health().role === 'looking' ? LOOKING : own
  return {
    name: restOf(principal as Address),
    role: scopes.includes('admin') ? 'admin' : 'viewer',
    csrf: sessions.csrfOf(session),
    ...(warning === undefined ? {} : { warning }),
    ...(options.environment === undefined ? {} : { environment: options.environment }),
  }
}
