import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

let stateHome: string | undefined

/** Returns this process's `XDG_STATE_HOME`, which keeps `konor run` out of the machine's own state directory. */
export function temporaryStateHome(): string {
  if (stateHome !== undefined) return stateHome
  const folder = mkdtempSync(join(tmpdir(), 'konor-state-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  stateHome = folder
  return folder
}
