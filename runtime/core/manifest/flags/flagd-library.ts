import { createRequire } from 'node:module'
import type * as Flagd from '@openfeature/flagd-core'

let library: typeof Flagd | undefined

/** Loads flagd's library at its first use. The leader validates synchronously, so it cannot use `import()`. */
export function flagd(): typeof Flagd {
  library ??= createRequire(import.meta.url)('@openfeature/flagd-core') as typeof Flagd
  return library
}

const ignore = (): void => {}

/** The library's messages quote definitions, which may be sealed. */
export const SILENT = { error: ignore, warn: ignore, info: ignore, debug: ignore }
