// Every kind in the product. Each start of `konor` loads this file, so it imports descriptors and not whole modules.
import type { Kind } from './core/kinds/kind.ts'
import { CORE_KINDS } from './core/kinds/kinds.ts'
import { PLATFORM_KINDS } from './platform/kinds.ts'

export const KINDS: readonly Kind[] = [...CORE_KINDS, ...PLATFORM_KINDS]
