// Support for the single-file executable that `npm run package` builds: Node with the agent's script embedded.
import { readFileSync } from 'node:fs'
import process from 'node:process'

interface Embedded {
  isSea(): boolean
  getAsset(name: string, encoding: 'utf8'): string
}

function embedded(): Embedded | undefined {
  // Available since Node 22.3.
  const sea = process.getBuiltinModule?.('node:sea') as Embedded | undefined
  return sea?.isSea() === true ? sea : undefined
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
