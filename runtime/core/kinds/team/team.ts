import { ruleText } from '../../governance/claim-rules.ts'
import { ROLES, type TeamSpec } from '../../governance/vocabulary.ts'
import { array, boolean, closed, object, oneOf, type Schema, text } from '../../manifest/json-schema.ts'
import { nameSchema } from '../../manifest/schemas.ts'
import { plainKind } from '../plain-kind.ts'

/** Maximum number of members per team. */
const MEMBERS_MAX = 1_000
/** Maximum number of claim rules per team, and of claims per rule. */
const RULES_MAX = 100
const CLAIMS_MAX = 10

const claim: Schema = {
  anyOf: [{ type: 'string', minLength: 1, maxLength: 1_024 }, { type: 'number' }, boolean],
}
const rule: Schema = {
  type: 'object',
  minProperties: 1,
  maxProperties: CLAIMS_MAX,
  additionalProperties: claim,
  description: 'token claims to match. Each claim must equal or contain the specified value',
}

/** A set of API keys and users that roles are granted to. */
export const team = plainKind<TeamSpec>({
  kind: 'Team',
  plural: 'teams',
  namedBy: 'name',
  spec: {
    ...closed(
      {},
      {
        members: {
          ...array(nameSchema),
          maxItems: MEMBERS_MAX,
          description: 'the names of the API keys in the team',
        },
        claims: { ...array(rule), maxItems: RULES_MAX },
      },
    ),
    minProperties: 1,
  },
  status: {
    schema: object({
      roles: array(object({ path: text('a Namespace that the caller can view'), role: oneOf(...ROLES) })),
    }),
    of: (reads, name) => ({ roles: reads.teamRoles(name) }),
  },
  columns: [
    { title: 'MEMBERS', cell: ({ members = [] }) => members.join(',') },
    { title: 'CLAIMS', cell: ({ claims = [] }) => claims.map(ruleText).join(' ') },
  ],
})
