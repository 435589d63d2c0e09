// Warns about a jump in size, and about a text that no longer parses. A generator's bad output often looks like that.

import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { JobInput } from '../../../../actors/job/context.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { ROLLBACK_ACTION, SEAL_ACTION, UNDO_ACTION } from '../../../core/leader/commands/declare-body.ts'
import { keysText, valueIn } from '../../../core/leader/committed-values.ts'
import { declarationOf } from '../../../core/leader/input-of.ts'
import { headOf } from '../../../core/leader/prepare/plan/compile-job.ts'
import type { PreparedApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { canonicalForm, mapInBlob } from '../../../core/manifest/canonical-entries.ts'
import { changedKeys } from '../../../core/manifest/edit-entries.ts'
import type { Entries, ManifestDocument } from '../../../core/manifest/manifest-document.ts'
import { NO_ENTRIES } from '../../../core/planner/observed.ts'
import { yieldToEventLoop } from './refuse-refuted.ts'
import type { DeferredWarnings } from './returning-values.ts'
import { type ChangedSet, type SizeJump, sizeJumps } from './size-jumps.ts'
import { type Syntax, syntaxOf } from './syntax-errors.ts'

/** Maximum warnings about sizes, and about syntax. The rest are counted. */
const WARNINGS_MAX = 10
/** The cost of a parse is its length times `Syntax.cost`. One parse blocks the leader, so it has its own limit. */
const TEXT_COST_MAX = 4 * 1024 * 1024
const CHANGE_COST_MAX = 8 * TEXT_COST_MAX
/** The work after which other writes get a turn. */
const SLICE_COST = 64 * 1024

/** These actions restore or reseal values that a user has written before. */
const EXEMPT_ACTIONS: ReadonlySet<string | undefined> = new Set([ROLLBACK_ACTION, UNDO_ACTION, SEAL_ACTION])

/** What a write declares, after central has sealed its secrets. */
interface Declaration {
  readonly declared: readonly ManifestDocument[]
  /** The paths that it deletes. */
  readonly removed?: readonly string[]
  /** An edit also drops the rolled-back values of other keys, which is no change by its author. */
  readonly edits?: JobInput['edits']
}

interface Replacement {
  readonly path: string
  readonly head: Digest
  readonly after: Entries
  readonly edited: ReadonlySet<string> | undefined
}

/** Returns the warnings about a prepared job. `view` is the state before the job. */
export function implausibleJobWarnings(
  view: StateView,
  principal: string,
  { input, from }: PreparedApply,
): DeferredWarnings {
  const { job, action, sets = [] } = declarationOf(input)
  if (job.immediate === 'undo' || EXEMPT_ACTIONS.has(action)) return () => Promise.resolve([])
  const removed = sets.filter(({ declare }) => declare === null).map(({ path }) => path)
  return implausibleWarnings(view, principal, { declared: from?.declared ?? [], removed, edits: job.edits })
}

/** Compares with each ConfigSet's newest version in `view`. The values are read later, so they do not delay the fold. */
export function implausibleWarnings(
  view: StateView,
  principal: string,
  { declared, removed = [], edits = [] }: Declaration,
): DeferredWarnings {
  const reader = readerOf(view, principal)
  const edited = new Map(edits.map(({ path, set, remove }) => [path, new Set([...set, ...remove])]))
  const replacements = [
    ...declared.filter(one => one.kind === 'ConfigSet'),
    ...removed.map(path => ({ path, entries: NO_ENTRIES })),
  ].flatMap(({ path, entries }): Replacement[] => {
    const head = headOf(view, path)
    if (head === undefined || 'tombstone' in head || head.digest === canonicalForm(entries).digest) return []
    return reader.may('viewer', path)
      ? [{ path, head: head.digest, after: entries, edited: edited.get(path) }]
      : []
  })
  return async leader => {
    const findings = new Findings()
    for (const { path, head, after, edited: own } of replacements) {
      const bytes = await leader.getBlob(head).catch((thrown: unknown) => {
        // The write may already be durable, so it must not fail here.
        if (!isKonorError(thrown)) throw thrown
      })
      if (bytes === undefined)
        return [...findings.warnings(), `could not compare ${path} with its last version`]
      const before = mapInBlob(bytes)
      const keys = [...changedKeys(before, after)].filter(key => own?.has(key) ?? true)
      await findings.add({ path, before, after, keys })
    }
    return findings.warnings()
  }
}

class Findings {
  readonly #jumps: SizeJump[] = []
  readonly #broken: string[] = []
  readonly #unchecked: string[] = []
  #parseCost = 0
  #sliceCost = 0

  async add(set: ChangedSet): Promise<void> {
    const { path, before, after, keys } = set
    this.#jumps.push(...sizeJumps(set))
    await this.#pace(canonicalForm(before).bytes.length / 16)
    for (const key of keys) {
      const [syntax, old, text] = [syntaxOf(key), valueIn(before, key), valueIn(after, key)]
      if (syntax === undefined || typeof old !== 'string' || typeof text !== 'string') continue
      const line = await this.#errorLine(syntax, text)
      if (line === undefined) continue
      const oldLine = line === 'unchecked' ? line : await this.#errorLine(syntax, old)
      if (oldLine === 'unchecked') this.#unchecked.push(`${key} in ${path}`)
      else if (oldLine === undefined)
        this.#broken.push(
          `${path}: ${key} no longer parses as ${syntax.name}, because of an error in line ${line}`,
        )
    }
  }

  /** A loss of data matters most, so it comes first. */
  warnings(): readonly string[] {
    const jumps = this.#jumps.toSorted((a, b) => a.factor - b.factor).map(({ text }) => text)
    const unchecked = `the syntax of ${keysText(this.#unchecked)} was not checked: too large or too deeply nested`
    return [
      ...limited(jumps, 'jumps in size'),
      ...limited(this.#broken, 'texts that no longer parse'),
      ...(this.#unchecked.length === 0 ? [] : [unchecked]),
    ]
  }

  async #errorLine(syntax: Syntax, text: string): Promise<number | 'unchecked' | undefined> {
    const cost = text.length * syntax.cost
    if (cost > TEXT_COST_MAX || this.#parseCost + cost > CHANGE_COST_MAX) return 'unchecked'
    this.#parseCost += cost
    await this.#pace(cost)
    try {
      return syntax.errorLine(text)
    } catch {
      return 'unchecked'
    }
  }

  async #pace(cost: number): Promise<void> {
    this.#sliceCost += cost
    if (this.#sliceCost < SLICE_COST) return
    this.#sliceCost = 0
    await yieldToEventLoop()
  }
}

function limited(warnings: readonly string[], noun: string): readonly string[] {
  if (warnings.length <= WARNINGS_MAX) return warnings
  const total = warnings.length.toLocaleString('en-US')
  return [
    ...warnings.slice(0, WARNINGS_MAX),
    `this change has ${total} ${noun}. Only ${WARNINGS_MAX} are shown`,
  ]
}
