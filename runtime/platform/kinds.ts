import type { Kind } from '../core/kinds/kind.ts'
import { deployment } from './deployments/kind.ts'
import { offer } from './offers/kind.ts'
import { rule } from './rules/kind.ts'
import { source } from './sources/kind.ts'

export const PLATFORM_KINDS: readonly Kind[] = [rule, offer, deployment, source]
