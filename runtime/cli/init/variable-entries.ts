// Turns the variables of `.env` files into entries, and proves that `konor run` gives them back.
import { isDeepStrictEqual } from 'node:util'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { type Entries, variableText } from '../../../agent/run/entries-as-environment.ts'
import { variableName } from '../../lib/text/variable-name.ts'
import { interpolate } from '../../../agent/run/interpolate.ts'
import { processVariables } from '../../../agent/run/process-variables.ts'
import type { FileSpec } from '../../../agent/run/run-command-options.ts'
import { scalarIn } from '../formats/read-values.ts'
import { loadedValues, referencesOf, storedText, type Variables } from './env-variables.ts'
import { invalidFile, type Note } from './source-file.ts'

/** How `konor run` passes the variables. All environments share it, because they share the base. */
export interface VariableDelivery {
  /** The inherited names of `--interpolate`. Undefined without that flag. */
  readonly inherited: readonly string[] | undefined
  readonly exactNames: boolean
}

export function variableDelivery(all: readonly Variables[]): VariableDelivery {
  const references = all.flatMap(variables => [...variables.values()].flatMap(referencesOf))
  const inherited = new Set(references.flatMap(({ name, isInherited }) => (isInherited ? name : [])))
  return {
    inherited: references.length === 0 ? undefined : [...inherited],
    exactNames: all.some(variables => variables.keys().some(name => name !== variableName(name))),
  }
}

export function variableFlags({ inherited, exactNames }: VariableDelivery): readonly string[] {
  const names = inherited === undefined || inherited.length === 0 ? '' : `=${inherited.join(',')}`
  return [
    ...(exactNames ? ['--exact-names'] : []),
    ...(inherited === undefined ? [] : [`--interpolate${names}`]),
  ]
}

/** A number or boolean gets its type, as with `config set`, if it keeps its spelling. */
export function variableEntries(variables: Variables, { inherited }: VariableDelivery): Entries {
  return Object.fromEntries(
    [...variables].map(([name, variable]) => {
      const text = storedText(variable, inherited !== undefined)
      const typed = scalarIn(text) as CborValue
      return [name, variableText(typed) === text ? typed : text]
    }),
  )
}

/** Throws unless `konor run` would make exactly these variables of the environment's entries. */
export function proveVariables(
  variables: Variables,
  entries: Entries,
  files: readonly FileSpec[],
  { inherited, exactNames }: VariableDelivery,
  note: Note,
): void {
  const allowed = Object.fromEntries((inherited ?? []).map(name => [name, '']))
  const expand = inherited && ((given: Entries): Entries => interpolate(given, allowed, () => true))
  const got = processVariables(entries, files, text => note(`warning: ${text}`), { expand, exactNames })
  const had = Object.fromEntries(loadedValues(variables))
  if (isDeepStrictEqual(got, had)) return
  const name = Object.keys({ ...had, ...got }).find(one => got[one] !== had[one]) ?? ''
  throw invalidFile(
    `the program would not get the variable ${name} as it is in ${variables.get(name)?.source.path ?? 'the files'}`,
  )
}
