import { check } from './check/check.ts'
import { configSet } from './configset/configset.ts'
import { group } from './group/group.ts'
import type { Kind } from './kind.ts'
import { namespace } from './namespace/namespace.ts'
import { policy } from './policy/policy.ts'
import { schema } from './schema/schema.ts'
import { team } from './team/team.ts'

/** The kinds of the core. Modules add theirs in `runtime/kinds.ts`. */
export const CORE_KINDS: readonly Kind[] = [configSet, group, policy, namespace, schema, team, check]
