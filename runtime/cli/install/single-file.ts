// What differs when `konor` is the single file that `npm run package` makes: Node with the agent's script inside it.
import { readFileSync } from 'node:fs'
import process from 'node:process'

interface Embedded {
  isSea(): boolean
  getAsset(name: string, encoding: 'utf8'): string
}

function embedded(): Embedded | undefined {
  // Node 22 has this function from 22.3 on.
  const sea = process.getBuiltinModule?.('node:sea') as Embedded | undefined
  return sea?.isSea() === true ? sea : undefined
}

export function isSingleFile(): boolean {
  return embedded() !== undefined
}

/** The unit of the agent as `docs/install` has it. It is written there alone, and the single file has a copy. */
export function shippedUnit(): string {
  return (
    embedded()?.getAsset('konor-agent.service', 'utf8') ??
    readFileSync(new URL('../../../../docs/install/konor-agent.service', import.meta.url), 'utf8')
  )
}
