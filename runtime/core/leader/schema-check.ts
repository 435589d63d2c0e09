import { configSetAddress } from '../../../actors/vocabulary/address.ts'
import { groupAddress } from '../../../actors/vocabulary/addresses.ts'
import { isSameLayering, pathsFor } from '../../../actors/vocabulary/layering.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import {
  completionsOf,
  hasProblem,
  layersOf,
  MERGES_VALIDATED_MAX,
  type NamedLayers,
  schemasOf,
  unsolved,
  valuesUnder,
  type Variant,
  variantsAmong,
  variantsLayering,
  variantText,
} from '../governance/merged-values.ts'
import { readerOf } from '../governance/reader.ts'
import {
  isSchemaUnchanged,
  preexistingProblems,
  problemsText,
  type SchemaAt,
  schemaFor,
  schemaRefusal,
} from '../governance/schemas.ts'
import type { Reader } from '../governance/vocabulary.ts'
import { contextAt } from '../kernel/actor-record.ts'
import { changedKeys } from '../manifest/edit-entries.ts'
import { pointerOf } from '../manifest/json-pointer.ts'
import type { Entries, ManifestDocument } from '../manifest/manifest-document.ts'
import type { Problem } from '../manifest/problems.ts'
import { entryOf } from '../manifest/value-schema.ts'
import { NO_ENTRIES } from '../planner/observed.ts'
import { type EffectiveEntries, valuesOf } from '../planner/resolve-bundle.ts'
import { agreedBaseline, baselineOf, liveVersions } from './baseline.ts'
import { pinnedEntries } from './committed-values.ts'
import { jobsRelayering } from './job-scope.ts'
import type { Preparation } from './preparation.ts'
import { groupNamed, groupsLayering } from './state-queries.ts'

const WARNINGS_MAX = 20

/** The problems of one variant's merged values with one schema. */
interface Misfit {
  readonly variant: Variant
  readonly schema: SchemaAt
  readonly values: EffectiveEntries
  readonly problems: readonly Problem[]
}

/**
 * Validates a job's ConfigSets, and the values that nodes receive after it. Other layers count with the changes of
 * unfinished jobs, so two jobs that are each valid alone cannot combine to an invalid result.
 */
export class SchemaCheck {
  readonly #preparation: Preparation
  readonly #documents: readonly ManifestDocument[]
  readonly #reader: Reader
  /** The ConfigSets that the job changes. */
  readonly #sets: ReadonlyMap<string, Entries>
  /** The groups that the job creates, or whose layers it changes. */
  readonly #relayered: ReadonlyMap<string, NamedLayers>

  /** @param changed The paths among `documents` that differ from their heads. */
  constructor(
    preparation: Preparation,
    principal: string,
    documents: readonly ManifestDocument[],
    changed: ReadonlySet<string>,
  ) {
    this.#preparation = preparation
    this.#documents = documents
    this.#reader = readerOf(preparation.view, principal)
    const sets = documents.filter(one => one.kind === 'ConfigSet').filter(({ path }) => changed.has(path))
    this.#sets = new Map(sets.map(({ path, entries }) => [path, entries]))
    const groups = documents
      .filter(one => one.kind === 'Group')
      .filter(one => !isSameLayering(one, groupNamed(preparation.view, one.name) ?? { sets: [] }))
    this.#relayered = new Map(groups.map(group => [group.name, group]))
  }

  /**
   * Throws `KONOR_ENGINE_INVALID` for a violation that the job causes, and returns warnings about the others.
   * @param mayRefuseMerges False for a job that the merged values must not block, such as an undo.
   */
  validate(mayRefuseMerges: boolean): readonly string[] {
    if (this.#preparation.view.list('schema').length === 0 && !this.#documents.some(isSchema)) return []
    const warnings = [...this.#sets.keys()].flatMap(path => this.#validateSet(path))
    const groups = [...this.#relayered.values(), ...[...this.#sets.keys()].flatMap(this.#groupsOf)]
    const variants = variantsAmong(groups).filter(
      ({ group, paths }) =>
        paths.some(path => this.#schemaOf(path) !== undefined) &&
        // The check of a ConfigSet covers the nodes that have no other layer.
        (this.#relayered.has(group.name) || (paths.length > 1 && paths.some(path => this.#sets.has(path)))),
    )
    for (const misfit of variants.slice(0, MERGES_VALIDATED_MAX).flatMap(one => this.#misfitsOf(one))) {
      const caused = mayRefuseMerges ? this.#causedAmong(misfit) : []
      if (caused.length > 0) {
        const { text, problems } = this.#describe({ ...misfit, problems: caused })
        throw schemaRefusal(text, problems, {})
      }
      if (this.#isVisible(misfit.variant)) warnings.push(this.#describe(misfit).text)
    }
    const skipped = `only the first ${MERGES_VALIDATED_MAX} combinations of layers were validated against their schemas`
    return [...warnings.slice(0, WARNINGS_MAX), ...(variants.length > MERGES_VALIDATED_MAX ? [skipped] : [])]
  }

  /** Names what violates the schema in a stored ConfigSet, and in the variants that layer it. */
  existingViolations(path: string, entries: Entries): ReadonlyMap<string, readonly Problem[]> {
    const schema = this.#schemaOf(path)
    const own = schema === undefined ? [] : this.#ownProblems(schema, path, entries, entries)
    const found = new Map([[path, own]])
    for (const variant of variantsLayering(this.#groupsOf(path), path)) {
      if (own.length > 0 || variant.paths.length === 1 || !this.#isVisible(variant)) continue
      const misfit = this.#misfitsOf(variant).find(one => one.schema.at === schema?.at)
      if (misfit !== undefined) found.set(variantText(variant), this.#describe(misfit).problems)
    }
    return found
  }

  /** An unchanged value that predates a stricter schema does not block edits to other keys. */
  #validateSet(path: string): readonly string[] {
    const schema = this.#schemaOf(path)
    if (schema === undefined) return []
    const { view, seals } = this.#preparation
    const opened = (entries: Entries): Entries => seals.openKnown(path, entries)
    const [entries, head] = [this.#after(path), this.#head(path)]
    const all = this.#ownProblems(schema, path, entries, opened(head ?? NO_ENTRIES))
    if (all.length === 0) return []
    // A job that also changes the schema must fix the old values.
    const versions =
      head !== undefined && isSchemaUnchanged(view, path, schema)
        ? [head, ...liveVersions(this.#preparation, path)].map(opened)
        : []
    const isPreexisting = preexistingProblems(entries, versions, one =>
      this.#ownProblems(schema, path, one, one),
    )
    const problems = all.filter(one => !isPreexisting(one))
    const text = `${path} does not match schema ${schema.at}`
    if (problems.length > 0)
      throw schemaRefusal(`${text}: ${problemsText(problems)}`, problems, { path, schema: schema.at })
    return [
      `${text} in values that this change leaves untouched: ${problemsText(this.#redacted(all, [path]))}`,
    ]
  }

  #ownProblems(schema: SchemaAt, path: string, entries: Entries, before: Entries): readonly Problem[] {
    const problems = this.#problemsOf(schema, entries, before, path)
    if (problems.length === 0) return problems
    const variants = variantsLayering(this.#groupsOf(path), path)
    const completions = completionsOf(variants, entries, one => (one === path ? entries : this.#after(one)))
    return unsolved(
      problems,
      completions.map(one => this.#problemsOf(schema, one, before, path)),
    )
  }

  #misfitsOf(variant: Variant): readonly Misfit[] {
    const layers = layersOf(variant.group, variant.labels, this.#after)
    return schemasOf(variant.paths, this.#schemaOf).flatMap(schema => {
      const values = valuesUnder(schema, layers, this.#isUnder(schema))
      const problems = this.#problemsOf(schema, valuesOf(values))
      return problems.length === 0 ? [] : { variant, schema, values, problems }
    })
  }

  /** Returns the problems that are new, and that the job's author is responsible for. */
  #causedAmong({ variant: { group, labels, paths }, schema, values, problems }: Misfit): readonly Problem[] {
    const isUnder = this.#isUnder(schema)
    const isRelayered = this.#relayered.has(group.name)
    const earlier = isRelayered ? groupNamed(this.#preparation.view, group.name) : group
    const before = earlier && valuesUnder(schema, layersOf(earlier, labels, this.#before), isUnder)
    const known = new Set(earlier === undefined ? [] : pathsFor(earlier, labels))
    // A ConfigSet that predates its schema may still be added to a group.
    const added = paths.filter(path => isUnder(path) && !known.has(path) && !this.#sets.has(path))
    const old = [...(before ? [valuesOf(before)] : []), ...added.map(this.#before)].flatMap(entries =>
      this.#problemsOf(schema, entries),
    )
    return problems.filter(problem => {
      const key = entryOf(problem.pointer)
      const top = values.get(key)?.path
      // Earlier releases let a plain layer outside the schema replace any value.
      if (group.layering === undefined && top !== undefined && !isUnder(top)) return false
      // Another team's group must not block a layer that its schema does not cover and that it overrides.
      const isChanged = (path: string): boolean =>
        this.#sets.has(path) &&
        (isUnder(path) || path === top) &&
        (problem.pointer === '' || this.#changedKeys(path).has(key))
      return (isRelayered || paths.some(isChanged)) && !hasProblem(old, problem)
    })
  }

  #describe({ variant, schema, problems: all }: Misfit): { text: string; problems: readonly Problem[] } {
    if (!this.#isVisible(variant))
      return {
        text: 'the merged values of a group that you cannot view do not match their schema',
        problems: [],
      }
    const problems = this.#redacted(all, variant.paths)
    const text = `the merged values of ${variantText(variant)} do not match schema ${schema.at}`
    return { text: `${text}: ${problemsText(problems)}`, problems }
  }

  /** A pointer into a sealed value would reveal the names of its keys. */
  #redacted(problems: readonly Problem[], paths: readonly string[]): readonly Problem[] {
    return problems.map(problem => {
      const key = entryOf(problem.pointer)
      const pointer = pointerOf([key])
      const isSecret = paths.some(path => isSealed((this.#sets.get(path) ?? this.#stored(path))[key]))
      return isSecret && problem.pointer !== pointer
        ? { pointer, message: 'part of this value does not match the schema' }
        : problem
    })
  }

  #isVisible({ group, paths }: Variant): boolean {
    const isListed = this.#relayered.has(group.name) || this.#reader.sees(groupAddress(group.name))
    return isListed && paths.every(path => this.#reader.may('viewer', path))
  }

  #problemsOf(
    { schema }: SchemaAt,
    entries: Entries,
    before = entries,
    subject?: string,
  ): readonly Problem[] {
    const input = { schema, entries, before }
    return this.#preparation.evaluate({ kind: 'misfits', input, ...(subject !== undefined && { subject }) })
  }

  #isUnder({ at }: SchemaAt): (path: string) => boolean {
    return path => this.#schemaOf(path)?.at === at
  }

  #head(path: string): Entries | undefined {
    const head = contextAt(this.#preparation.view, configSetAddress(path))?.head
    return head === undefined || head.deleted ? undefined : pinnedEntries(this.#preparation, head)
  }

  /** After a rollback, a group runs other layers than it declares. Both can receive the next change. */
  readonly #groupsOf = memoized((path): readonly NamedLayers[] => {
    const { view } = this.#preparation
    const existing = groupsLayering(view, path).flatMap(({ name, sets, layering, committed }) => {
      if (this.#relayered.has(name)) return []
      const declared = { name, sets, layering }
      if (committed === null || isSameLayering(committed, declared) || jobsRelayering(view, name).length > 0)
        return [declared]
      return [declared, { name, sets: committed.sets, layering: committed.layering }]
    })
    return [...this.#relayered.values(), ...existing].filter(({ sets }) => sets.includes(path))
  })

  readonly #schemaOf = memoized(path => schemaFor(this.#preparation.view, path, this.#documents))

  readonly #stored = memoized(
    path => agreedBaseline(() => baselineOf(this.#preparation, path, {})) ?? this.#head(path) ?? NO_ENTRIES,
  )

  readonly #before = memoized(path => this.#preparation.seals.openKnown(path, this.#stored(path)))

  readonly #after = memoized(path => {
    const entries = this.#sets.get(path)
    return entries === undefined ? this.#before(path) : this.#preparation.seals.openKnown(path, entries)
  })

  readonly #changedKeys = memoized(path => changedKeys(this.#before(path), this.#after(path)))
}

function isSchema(document: ManifestDocument): boolean {
  return document.kind === 'Plain' && document.of === 'schema'
}

function memoized<Result>(compute: (path: string) => Result): (path: string) => Result {
  const known = new Map<string, Result>()
  return path => {
    if (!known.has(path)) known.set(path, compute(path))
    return known.get(path) as Result
  }
}
