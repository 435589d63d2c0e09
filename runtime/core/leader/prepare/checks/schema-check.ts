import { configSetAddress } from '../../../../../actors/domain/address.ts'
import { groupAddress } from '../../../../../actors/domain/addresses.ts'
import { isSameLayering, type Layered, pathsFor } from '../../../../../actors/domain/layering.ts'
import { isSealed } from '../../../../lib/sealing/sealed-value.ts'
import type { Caller } from '../../../contract/caller.ts'
import { mayBeBlockedByLayers } from '../../../governance/access.ts'
import {
  completingGroups,
  completedEntriesByVariant,
  type EntriesAt,
  hasProblem,
  keysNamedBy,
  layersOf,
  type NamedLayers,
  schemasOf,
  unresolvedProblems,
  valuesUnder,
  type Variant,
  distinctVariants,
  variantsWithLayer,
  variantText,
  withinLimits,
  withUnknownSealed,
} from '../../../governance/merged-values.ts'
import { isUser } from '../../../governance/user.ts'
import { readerOf } from '../../../governance/reader.ts'
import {
  isSchemaUnchanged,
  preexistingProblems,
  problemsText,
  type SchemaAt,
  schemaFor,
  schemaRefusal,
} from '../../../governance/schemas.ts'
import type { Reader } from '../../../governance/vocabulary.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import { pointerOf } from '../../../manifest/json-pointer.ts'
import type { Entries, ManifestDocument } from '../../../manifest/manifest-document.ts'
import type { Problem } from '../../../manifest/problems.ts'
import { entryOf } from '../../../manifest/value-schema.ts'
import { NO_ENTRIES } from '../../../planner/observed.ts'
import { type EffectiveEntries, valuesOf } from '../../../planner/resolve-bundle.ts'
import { agreedBaseline, baselineOf, liveVersions, runningGroups } from '../versions/baseline.ts'
import { pinnedEntries } from '../../committed-values.ts'
import type { GroupValues } from './gate-condition.ts'
import { jobsRelayering } from '../../job-scope.ts'
import { BlobsNeeded } from '../../leader.ts'
import { mayReveal } from '../../may-reveal.ts'
import type { Preparation } from '../../preparation.ts'
import { groupNamed, groupsLayering } from '../../state-queries.ts'

const WARNINGS_MAX = 20
/** A job stores one cause per group, and a problem can quote a long `enum`. */
const CAUSE_LENGTH_MAX = 300

/** The problems of one variant's merged values with one schema. */
interface SchemaViolation {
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
  readonly #caller: Caller
  readonly #reader: Reader
  /** The ConfigSets that the job changes. */
  readonly #sets: ReadonlyMap<string, Entries>
  /** The groups that the job creates, or whose layers it changes. */
  readonly #relayered: ReadonlyMap<string, NamedLayers>
  readonly #plan: GroupValues | undefined
  #ownGroupsByPath: ReadonlyMap<string, readonly string[]> | undefined

  /**
   * @param changed The paths among `documents` that differ from their heads, or those that `plan` changes.
   * @param plan One group's committed and planned values. They take the place of the heads and of the job's ConfigSets.
   */
  constructor(
    preparation: Preparation,
    caller: Caller,
    documents: readonly ManifestDocument[],
    changed: ReadonlySet<string>,
    plan?: GroupValues,
  ) {
    this.#preparation = preparation
    this.#documents = documents
    this.#caller = caller
    this.#reader = readerOf(preparation.view, caller.principal)
    this.#plan = plan
    const sets =
      plan?.planned.entries ??
      documents.filter(one => one.kind === 'ConfigSet').map(one => [one.path, one.entries] as const)
    this.#sets = new Map([...sets].filter(([path]) => changed.has(path)))
    const declared = plan ? this.#plannedGroups() : documents.filter(one => one.kind === 'Group')
    const groups = declared.filter(one => !isSameLayering(one, this.#layersBefore(one.name) ?? { sets: [] }))
    this.#relayered = new Map(groups.map(group => [group.name, group]))
  }

  /**
   * Throws `KONOR_ENGINE_INVALID` for a violation that the job causes, and returns warnings about the others.
   * @param refuses `sets` for a job that the merged values must not block, and `nothing` for an undo.
   * @param onlyBlocking Skips the merged values that can only cause a warning.
   */
  validate(refuses: 'all' | 'sets' | 'nothing', { onlyBlocking = false } = {}): readonly string[] {
    if (!hasSchemas(this.#preparation.view, this.#documents)) return []
    const warnings = [...this.#sets.keys()].flatMap(path => this.#validateSet(path, refuses !== 'nothing'))
    if (onlyBlocking && refuses !== 'all') return warnings
    const groups = this.#ownGroups()
    const blocking = new Set(groups.filter(group => this.#mayBlock(group)))
    const others = onlyBlocking ? [] : groups.filter(group => !blocking.has(group))
    // The groups that can block the job come first, so that no other group represents them or uses up the limits.
    const variants = this.#distinct(
      distinctVariants([...blocking, ...others]).filter(
        variant => this.#isAffected(variant) && (blocking.has(variant.group) || this.#isVisible(variant)),
      ),
    )
    const validated = withinLimits(variants, this.#declared)
    for (const violation of validated.flatMap(one => this.#violationsOf(one))) {
      const caused = refuses === 'all' ? this.#problemsCausedByJob(violation) : []
      if (caused.length > 0) {
        const { text, problems } = this.#describe({ ...violation, problems: caused })
        throw schemaRefusal(text, problems, {})
      }
      if (this.#isVisible(violation.variant)) warnings.push(this.#describe(violation).text)
    }
    const skipped = `only the first ${validated.length} combinations of layers were validated against their schemas`
    return [...warnings.slice(0, WARNINGS_MAX), ...(variants.length > validated.length ? [skipped] : [])]
  }

  /** Returns why a write of the planned values would be refused. It names keys only if `audience` may view them. */
  refusalOfPlan(audience: string): string | undefined {
    const groups = this.#plannedGroups()
    const variants = distinctVariants(groups.filter(group => this.#mayBlock(group))).filter(one =>
      this.#isAffected(one),
    )
    const first = [
      ...[...this.#sets.keys()].flatMap(path => this.#violationOfSet(path) ?? []),
      ...withinLimits(this.#distinct(variants), this.#declared)
        .flatMap(one => this.#violationsOf(one))
        .map(one => ({ schema: one.schema, caused: this.#problemsCausedByJob(one) })),
    ].find(({ caused }) => caused.length > 0)
    if (first === undefined) return undefined
    const paths = groups.flatMap(({ sets }) => sets)
    const reader = readerOf(this.#preparation.view, audience)
    if (!paths.every(path => reader.may('viewer', path)))
      return "the group's values would not match their schema"
    const problems = problemsText(this.#redacted(first.caused, paths)).trim()
    return `the group's values would not match schema ${first.schema.at}: ${problems.slice(0, CAUSE_LENGTH_MAX)}`
  }

  /** Names what violates the schema in a stored ConfigSet, and in the variants that layer it. Call it once. */
  existingViolations(path: string, entries: Entries): ReadonlyMap<string, readonly Problem[]> {
    this.#ownGroupsByPath ??= groupsByPath(this.#groupsOf(path))
    const schema = this.#schemaOf(path)
    const own = schema === undefined ? [] : this.#ownProblems(schema, path, entries, entries)
    const found = new Map([[path, own]])
    if (own.length > 0) return found
    const variants = variantsWithLayer(this.#groupsOf(path), path).filter(
      one => one.paths.length > 1 && this.#isVisible(one),
    )
    for (const variant of withinLimits(this.#distinct(variants), this.#declared)) {
      const violation = this.#violationsOf(variant).find(one => one.schema.at === schema?.at)
      if (violation !== undefined) found.set(variantText(variant), this.#describe(violation).problems)
    }
    return found
  }

  #plannedGroups(): readonly NamedLayers[] {
    if (this.#plan === undefined) return []
    const { group, planned } = this.#plan
    return [{ name: group, sets: planned.sets, layering: planned.layering }]
  }

  #layersBefore(group: string): Layered | undefined {
    return this.#plan ? this.#plan.committed : groupNamed(this.#preparation.view, group)
  }

  #mayBlock({ name, sets }: NamedLayers): boolean {
    const { view } = this.#preparation
    return (
      this.#relayered.has(name) ||
      sets.some(path => this.#sets.has(path) && mayBeBlockedByLayers(view, name, path))
    )
  }

  #isAffected({ group, paths }: Variant): boolean {
    if (!paths.some(path => this.#schemaOf(path) !== undefined)) return false
    // The check of a ConfigSet covers the nodes that have no other layer.
    return this.#relayered.has(group.name) || (paths.length > 1 && paths.some(path => this.#sets.has(path)))
  }

  /** Drops the variants that differ from an earlier one only in layers whose keys no schema sees. */
  #distinct(variants: readonly Variant[]): readonly Variant[] {
    this.#load(variants)
    const distinct = new Map<string, Variant>()
    for (const variant of variants) {
      const { group, paths } = variant
      const governed = paths.filter(path => this.#schemaOf(path) !== undefined)
      const named = new Set(schemasOf(governed, this.#schemaOf).flatMap(keysNamedBy))
      const isSeen = (key: string): boolean =>
        named.has(key) || governed.some(path => Object.hasOwn(this.#declared(path), key))
      const relevant = paths.filter(
        path => governed.includes(path) || this.#sets.has(path) || this.#keysOf(path).some(isSeen),
      )
      const earlier = this.#relayered.has(group.name) && this.#layersBefore(group.name)
      const key = JSON.stringify([
        relevant,
        group.layering && [group.layering.merge],
        earlier === undefined ? 'new' : earlier && [group.name, variant.name],
      ])
      if (!distinct.has(key)) distinct.set(key, variant)
    }
    return [...distinct.values()]
  }

  /** Requests the missing blobs of all layers at once, because each request restarts the preparation. */
  #load(variants: readonly Variant[]): void {
    const missing = [...new Set(variants.flatMap(({ paths }) => paths))].flatMap(path => {
      try {
        this.#declared(path)
        return []
      } catch (thrown) {
        if (thrown instanceof BlobsNeeded) return thrown.digests
        throw thrown
      }
    })
    if (missing.length > 0) throw new BlobsNeeded([...new Set(missing)])
  }

  /**
   * Whether a schema may see the sealed values of a path. Otherwise the author of a schema could read a secret, one
   * `pattern` at a time, in previews or through a group that layers it.
   */
  #mayOpen(schema: SchemaAt, path: string): boolean {
    const { principal } = this.#caller
    const isOwnSchema = this.#isUnder(schema)(path)
    if (isOwnSchema && (!isUser(principal) || isSchemaUnchanged(this.#preparation.view, path, schema)))
      return true
    return mayReveal(this.#preparation, this.#caller, path)
  }

  /** Returns the entries as a schema sees them, before or after the job. */
  #entriesForSchema(schema: SchemaAt, when: 'before' | 'after'): EntriesAt {
    return path => {
      const [stored, decrypt] =
        when === 'before' ? [this.#stored, this.#before] : [this.#declared, this.#after]
      return decrypt(path) === stored(path) || this.#mayOpen(schema, path) ? decrypt(path) : stored(path)
    }
  }

  #validateSet(path: string, mayRefuse: boolean): readonly string[] {
    const violation = this.#violationOfSet(path)
    if (violation === undefined) return []
    const { schema, all, caused } = violation
    const text = `${path} does not match schema ${schema.at}`
    if (caused.length > 0 && mayRefuse)
      throw schemaRefusal(`${text}: ${problemsText(caused)}`, caused, { path, schema: schema.at })
    const where = caused.length > 0 ? 'after this undo' : 'in values that this change leaves untouched'
    return [`${text} ${where}: ${problemsText(this.#redacted(all, [path]))}`]
  }

  /** An unchanged value that predates a stricter schema does not block edits to other keys. */
  #violationOfSet(path: string) {
    const schema = this.#schemaOf(path)
    if (schema === undefined) return undefined
    const { view, seals } = this.#preparation
    const decrypt = (entries: Entries): Entries =>
      this.#mayOpen(schema, path) ? seals.openKnown(path, entries) : entries
    const entries = this.#entriesForSchema(schema, 'after')(path)
    const running = this.#plan?.committed?.entries.get(path)
    const head = running ?? this.#head(path)
    const all = this.#ownProblems(schema, path, entries, decrypt(head ?? NO_ENTRIES))
    if (all.length === 0) return undefined
    // A job that also changes the schema must fix the old values.
    const versions = running
      ? [decrypt(running)]
      : head !== undefined && isSchemaUnchanged(view, path, schema)
        ? [head, ...liveVersions(this.#preparation, path)].map(decrypt)
        : []
    const isPreexisting = preexistingProblems(entries, versions, one =>
      this.#ownProblems(schema, path, one, one),
    )
    return { schema, all, caused: all.filter(one => !isPreexisting(one)) }
  }

  #ownProblems(schema: SchemaAt, path: string, entries: Entries, before: Entries): readonly Problem[] {
    const problems = this.#problemsOf(schema, entries, before, path)
    if (problems.length === 0) return problems
    const { view } = this.#preparation
    const variants = variantsWithLayer(completingGroups(view, this.#groupsOf(path), path), path)
    if (variants.some(({ paths }) => paths.length === 1)) return problems
    this.#load(variants)
    const entriesAt: EntriesAt = one =>
      one === path ? entries : this.#entriesForSchema(schema, 'after')(one)
    // A preview of a new schema must not report the gaps that a sealed layer may fill.
    const isNew = !isSchemaUnchanged(view, path, schema)
    const completions = withinLimits(variants, this.#declared).flatMap(variant =>
      completedEntriesByVariant([variant], entries, entriesAt).map(values =>
        isNew ? withUnknownSealed(values, layersOf(variant.group, variant.labels, entriesAt)) : values,
      ),
    )
    return unresolvedProblems(
      problems,
      completions.map(one => this.#problemsOf(schema, one, before, path)),
    )
  }

  #violationsOf(variant: Variant): readonly SchemaViolation[] {
    return schemasOf(variant.paths, this.#schemaOf).flatMap(schema => {
      const layers = layersOf(variant.group, variant.labels, this.#entriesForSchema(schema, 'after'))
      const values = valuesUnder(schema, layers, this.#isUnder(schema))
      const problems = this.#problemsOf(schema, withUnknownSealed(valuesOf(values), layers))
      return problems.length === 0 ? [] : { variant, schema, values, problems }
    })
  }

  /** Returns the problems that are new, and that the job's author is responsible for. */
  #problemsCausedByJob({
    variant: { group, labels, paths },
    schema,
    values,
    problems,
  }: SchemaViolation): readonly Problem[] {
    const isUnder = this.#isUnder(schema)
    const isRelayered = this.#relayered.has(group.name)
    const earlier = isRelayered ? this.#layersBefore(group.name) : group
    const entriesAt = this.#entriesForSchema(schema, 'before')
    const before = earlier && valuesUnder(schema, layersOf(earlier, labels, entriesAt), isUnder)
    const known = new Set(earlier === undefined ? [] : pathsFor(earlier, labels))
    // A ConfigSet that predates its schema may still be added to a group.
    const added = paths.filter(path => isUnder(path) && !known.has(path) && !this.#sets.has(path))
    const old = [...(before ? [valuesOf(before)] : []), ...added.map(entriesAt)].flatMap(entries =>
      this.#problemsOf(schema, entries),
    )
    return problems.filter(problem => {
      const key = entryOf(problem.pointer)
      const top = values.get(key)?.path
      // Earlier releases let a plain layer outside the schema replace any value.
      if (group.layering === undefined && top !== undefined && !isUnder(top)) return false
      const isChanged = (path: string): boolean =>
        this.#sets.has(path) &&
        mayBeBlockedByLayers(this.#preparation.view, group.name, path) &&
        (isUnder(path) || path === top) &&
        (problem.pointer === '' || this.#changedKeys(path).has(key))
      return (isRelayered || paths.some(isChanged)) && !hasProblem(old, problem)
    })
  }

  #describe({ variant, schema, problems: all }: SchemaViolation): {
    text: string
    problems: readonly Problem[]
  } {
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
      const isSecret = paths.some(path => isSealed(this.#declared(path)[key]))
      return isSecret && problem.pointer !== pointer
        ? { pointer, message: 'part of this value does not match the schema' }
        : problem
    })
  }

  #isVisible({ group, paths }: Variant): boolean {
    const isListed = this.#relayered.has(group.name) || this.#reader.mayList(groupAddress(group.name))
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

  #ownGroups(): readonly NamedLayers[] {
    return [...this.#relayered.values(), ...[...this.#sets.keys()].flatMap(this.#groupsOf)]
  }

  /** Only the validated groups count, if all of them run the path. Hundreds of others may share it. */
  #baseline(path: string): Entries | undefined {
    this.#ownGroupsByPath ??= groupsByPath(this.#ownGroups())
    const among = this.#ownGroupsByPath.get(path) ?? []
    const running = runningGroups(this.#preparation.view, path, among)
    const isRunning = running.length > 0 && running.length === new Set(among).size
    return agreedBaseline(() => baselineOf(this.#preparation, path, isRunning ? { among } : {}))
  }

  /** After a rollback, a group runs other layers than it declares. Both can receive the next change. */
  readonly #groupsOf = memoized((path): readonly NamedLayers[] => {
    const { view } = this.#preparation
    // The groups of its owners decide whether a ConfigSet is complete, also in the plan of another team's group.
    if (this.#plan && mayBeBlockedByLayers(view, this.#plan.group, path)) return this.#plannedGroups()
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
    path =>
      this.#plan?.committed?.entries.get(path) ??
      this.#plan?.planned.entries.get(path) ??
      this.#baseline(path) ??
      this.#head(path) ??
      NO_ENTRIES,
  )

  /** The entries after the job, in their stored form. */
  readonly #declared: EntriesAt = path => this.#sets.get(path) ?? this.#stored(path)

  readonly #keysOf = memoized(path => Object.keys(this.#declared(path)))

  readonly #before = memoized(path => this.#preparation.seals.openKnown(path, this.#stored(path)))

  readonly #after = memoized(path => {
    const entries = this.#sets.get(path)
    return entries === undefined ? this.#before(path) : this.#preparation.seals.openKnown(path, entries)
  })

  readonly #changedKeys = memoized(path => changedKeys(this.#before(path), this.#after(path)))
}

function groupsByPath(groups: readonly NamedLayers[]): ReadonlyMap<string, readonly string[]> {
  const names = new Map<string, string[]>()
  for (const { name, sets } of groups)
    for (const path of sets) if (names.get(path)?.push(name) === undefined) names.set(path, [name])
  return names
}

export function hasSchemas(view: StateView, documents: readonly ManifestDocument[]): boolean {
  return view.list('schema').length > 0 || documents.some(one => one.kind === 'Plain' && one.of === 'schema')
}

export function memoized<Result>(compute: (path: string) => Result): (path: string) => Result {
  const known = new Map<string, Result>()
  return path => {
    if (!known.has(path)) known.set(path, compute(path))
    return known.get(path) as Result
  }
}
