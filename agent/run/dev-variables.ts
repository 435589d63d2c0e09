// `konor dev` exports the entries because it cannot know whether its command uses the socket. In a cluster, a socket
// client has no such variables. Each one therefore has a marker, with which `konor run` and the Spring Boot starter
// (`DevVariables.java`) undo it: `KONOR_DEV_ENTRY_NAME=CHECKSUM`, followed by `:VALUE` if it replaced a variable.
import { createHash } from 'node:crypto'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import { cleanEnvironment, type Entries } from './entries-as-environment.ts'
import { variableName } from '../../runtime/lib/text/variable-name.ts'
import { processVariables } from './process-variables.ts'

const MARKER = 'KONOR_DEV_ENTRY_'
const CHECKSUM_LENGTH = 8

/** Returns the variables and their markers. It omits entries that `konor run` rejects, because an SDK can read them. */
export function devVariables(
  values: Entries,
  inherited: NodeJS.ProcessEnv,
  warn: (message: string) => void,
): Record<string, string> {
  const convert = (entries: Entries): Record<string, string> | undefined => {
    try {
      return processVariables(entries, [], warn)
    } catch (thrown) {
      if (!isKonorError(thrown)) throw thrown
      warn(`omitting variables that konor run would reject (an SDK still gets the values): ${thrown.message}`)
      return undefined
    }
  }
  const byName = new Map<string, Entries>()
  for (const [key, value] of Object.entries(values))
    byName.set(variableName(key), { ...byName.get(variableName(key)), [key]: value })
  const usable = [...byName.values()].flatMap(entries => (convert(entries) ? Object.entries(entries) : []))
  const variables = convert(Object.fromEntries(usable)) ?? {}
  for (const [name, text] of Object.entries(variables))
    variables[MARKER + name] =
      checksumOf(text) + (Object.hasOwn(inherited, name) ? `:${inherited[name]}` : '')
  return variables
}

/** Returns what the program and the hooks of `konor run` inherit. A variable that a wrapper script changed stays. */
export function inheritedEnvironment(environment: NodeJS.ProcessEnv, isClean = false): NodeJS.ProcessEnv {
  const kept = new Map(Object.entries(environment))
  for (const [marker, text = ''] of Object.entries(environment)) {
    if (!marker.startsWith(MARKER)) continue
    kept.delete(marker)
    const name = marker.slice(MARKER.length)
    const value = kept.get(name)
    if (value === undefined || !text.startsWith(checksumOf(value))) continue
    if (text.length > CHECKSUM_LENGTH) kept.set(name, text.slice(CHECKSUM_LENGTH + 1))
    else kept.delete(name)
  }
  return isClean ? cleanEnvironment(Object.fromEntries(kept)) : Object.fromEntries(kept)
}

/** Covers only printable ASCII, because a JVM decodes other characters according to its locale. */
function checksumOf(text: string): string {
  return createHash('sha256')
    .update(text.replaceAll(/[^ -~]/g, ''))
    .digest('hex')
    .slice(0, CHECKSUM_LENGTH)
}
