// Every module in the product. Central, replay and the simulator all use this registry.
import { platform } from './platform/module.ts'
import type { ServerRegistry } from './server/central/module.ts'
import { createRegistry } from './core/leader/registry.ts'

export const REGISTRY: ServerRegistry = createRegistry([platform])

/** The file that a manifest parser thread imports `KINDS` from. */
export const KINDS_URL = new URL('kinds.js', import.meta.url)
