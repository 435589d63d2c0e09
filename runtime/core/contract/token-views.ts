import { array, flag, type Infer, integer, object, oneOf, text, time } from '../manifest/json-schema.ts'
import { nodeLabels } from './group-views.ts'

export const tokenSchema = object(
  {
    id: text(),
    state: oneOf('active', 'exhausted', 'revoked', 'expired', 'invalid'),
    uses: integer,
    used: integer,
    expiresAt: time,
    createdAt: time,
    by: text(),
  },
  {
    group: text('the group that the token joins'),
    reason: text(
      'why the token is invalid: its group was deleted, or its creator lost the permission to create it',
    ),
    binds: nodeLabels,
    /** Lists only nodes that still exist. Omitted if empty. */
    nodes: array(text('a node that recently joined with the token, newest first')),
    ephemeral: flag("true if central removes the token's nodes after they stop, which frees their uses"),
  },
)
export interface TokenView extends Infer<typeof tokenSchema> {}

export const newTokenSchema = object(
  { id: text(), token: text(), uses: integer, expiresAt: time },
  {
    address: text('the address of central that is embedded in the token'),
    expiresWithKey: flag("true if the expiry of the caller's API key limits the token"),
  },
)
/** The response to creating a join token. */
export interface NewToken extends Infer<typeof newTokenSchema> {}
