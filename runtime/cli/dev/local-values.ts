import process from 'node:process'
import { pathsFor } from '../../../actors/domain/layering.ts'
import { layersOf } from '../../core/governance/merged-values.ts'
import type {
  Entries,
  GroupDocument,
  Labels,
  ManifestDocument,
} from '../../core/manifest/manifest-document.ts'
import { didYouMean } from '../../core/manifest/nearest-name.ts'
import {
  type Bundle,
  isMergeable,
  type Layer,
  layerEntries,
  resolveBundle,
  valuesOf,
} from '../../core/planner/resolve-bundle.ts'
import { listKeys } from '../../../agent/run/process-variables.ts'
import { withoutKeys } from '../../../agent/run/entries-as-environment.ts'
import { variableName } from '../../lib/text/variable-name.ts'
import { templateOfKey } from '../../../agent/run/templates/template-spec.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { usageError } from '../arguments.ts'
import type { ExpandedSource } from '../entries-from.ts'
import type { Finding } from '../validate/document-findings.ts'
import { flagProblems } from '../../core/manifest/flags/check-flag.ts'
import { mergeViolations, schemaViolations, entriesByPath } from '../validate/schema-findings.ts'
import { refuseInvalid } from '../validate/validate-manifests.ts'

const PLACEHOLDER = 'sealed'

/** What a node would receive if these manifests were committed. */
export interface LocalValues {
  readonly values: Entries
  readonly bundle: Bundle
  readonly warnings: readonly string[]
}

/** Validates and merges the layers of one group. Throws `KONOR_MANIFEST_INVALID` and `KONOR_CLI_USAGE`. */
export function localValues(
  sources: readonly ExpandedSource[],
  documents: readonly ManifestDocument[],
  name: string,
  labels: Labels,
): LocalValues {
  const group = groupNamed(name, documents)
  const sets = entriesByPath(documents)
  const warnings = refuseInvalid(sources, documents, valueFindings(group, labels, documents), false)
  const layers = layersOf(group, labels, path => sets.get(path) ?? {})
  const merged = valuesOf(layerEntries(layers))
  const sealed = Object.keys(merged).filter(key => needsSealedValue(key, layers))
  const plain = withoutKeys(merged, sealed)
  const ofFiles = sealed.filter(key => typeof plain[templateOfKey(key) ?? ''] === 'string')
  const values = { ...plain, ...localSecrets(ofFiles, warnings) }
  const omitted = sealed.filter(key => !ofFiles.includes(key))
  if (omitted.length > 0)
    warnings.push(`not serving ${listKeys(omitted)}, because only central can decrypt a sealed value`)
  const { overrides = [] } = group.layering ?? {}
  for (const [key, value] of Object.entries(labels))
    if (overrides.length > 0 && !overrides.some(({ where }) => where[key] === value))
      warnings.push(`no override of group ${name} selects ${key}=${value}`)
  return { values, bundle: resolveBundle(name, [{ path: name, entries: values }]), warnings }
}

/** A template fails without one of its secrets, so each gets the value of its variable, or a placeholder. */
function localSecrets(keys: readonly string[], warnings: string[]): Entries {
  const unset = keys.filter(key => process.env[variableName(key)] === undefined)
  if (unset.length > 0)
    warnings.push(
      `serving "${PLACEHOLDER}" for ${listKeys(unset)}, because only central can decrypt a sealed value. For a local value, set ${listKeys(unset.map(variableName))}`,
    )
  return Object.fromEntries(keys.map(key => [key, process.env[variableName(key)] ?? PLACEHOLDER]))
}

function groupNamed(name: string, documents: readonly ManifestDocument[]): GroupDocument {
  const groups = documents.filter(one => one.kind === 'Group')
  const group = groups.find(one => one.name === name)
  if (group !== undefined) return group
  const names = groups.map(one => one.name)
  throw usageError(`the files declare no group ${name}${didYouMean(name, names)}`, {
    help: names.length === 0 ? "Add the group's manifest with -f." : `The groups are ${listKeys(names)}.`,
  })
}

/** Checks only what decides the group's values, so that another service's mistake does not stop this one. */
function valueFindings(group: GroupDocument, labels: Labels, all: readonly ManifestDocument[]): Finding[] {
  const sets = all.filter(one => one.kind === 'ConfigSet')
  const ofLayers = pathsFor(group, labels).flatMap((path): Finding[] => {
    const document = sets.find(one => one.path === path)
    if (document !== undefined)
      return [...flagProblems(document.entries, ['spec', 'entries']), ...schemaViolations(document, all)].map(
        finding => ({ ...finding, document }),
      )
    const message = `ConfigSet ${path} is not in these files: add its manifest with -f`
    return [{ document: group, pointer: '/spec/sets', message }]
  })
  return [...ofLayers, ...mergeViolations(group, all).map(finding => ({ ...finding, document: group }))]
}

/** A map that merges into a sealed value would be incomplete without it. */
function needsSealedValue(key: string, layers: readonly Layer[]): boolean {
  const base = layers.findLast(
    ({ entries, isDeep }) => Object.hasOwn(entries, key) && !(isDeep === true && isMergeable(entries[key])),
  )
  return isSealed(base?.entries[key])
}
