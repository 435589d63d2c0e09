// Support for the single-file executable that `npm run package` builds: Node with the agent's script embedded.
import { readFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import process from 'node:process'

/** The executable looks for this folder beside itself and in `../lib`, if the host's libraries do not fit. */
export const LIBRARY_FOLDER = 'konor-lib'

interface Embedded {
  isSea(): boolean
  getAssetKeys(): readonly string[]
  getRawAsset(name: string): ArrayBuffer
  getAsset(name: string, encoding: 'utf8'): string
}

function embedded(): Embedded | undefined {
  const sea = process.getBuiltinModule('node:sea') as unknown as Embedded
  return sea.isSea() ? sea : undefined
}

export function isSingleFile(): boolean {
  return embedded() !== undefined
}

/** Returns the agent's unit file. `docs/install` has the only source, and the single-file executable embeds a copy. */
export function shippedUnit(): string {
  return (
    embedded()?.getAsset('konor-agent.service', 'utf8') ??
    readFileSync(new URL('../../../../docs/install/konor-agent.service', import.meta.url), 'utf8')
  )
}

/** Returns the name and the content of each file in `LIBRARY_FOLDER`. */
export function shippedLibraries(): readonly (readonly [name: string, bytes: Uint8Array])[] {
  const sea = embedded()
  if (sea === undefined) return []
  return sea
    .getAssetKeys()
    .filter(key => dirname(key) === LIBRARY_FOLDER)
    .map(key => [basename(key), new Uint8Array(sea.getRawAsset(key))])
}
