import { check } from './check/check.ts'
import { configSet } from './configset/configset.ts'
import { deployment } from './deployment/deployment.ts'
import { group } from './group/group.ts'
import type { Kind } from './kind.ts'
import { namespace } from './namespace/namespace.ts'
import { offer } from './offer/offer.ts'
import { policy } from './policy/policy.ts'
import { rule } from './rule/rule.ts'
import { schema } from './schema/schema.ts'
import { source } from './source/source.ts'
import { team } from './team/team.ts'

/** Every kind that can be declared. */
export const KINDS: readonly Kind[] = [
  configSet,
  group,
  policy,
  namespace,
  schema,
  team,
  check,
  rule,
  offer,
  deployment,
  source,
]
