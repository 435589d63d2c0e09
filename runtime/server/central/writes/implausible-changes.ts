// Warns about a jump in size, and about a text that no longer parses. A generator's bad output often looks like that.

import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { JobInput } from '../../../../actors/job/context.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { ROLLBACK_ACTION, SEAL_ACTION, UNDO_ACTION } from '../../../core/leader/commands/declare-body.ts'
import { keysText, valueIn } from '../../../core/leader/committed-values.ts'
import { declarationOf } from '../../../core/leader/input-of.ts'
import { type Merges, withheldKeys } from '../../../core/leader/prepare/manifests/merge-edits.ts'
import { headOf } from '../../../core/leader/prepare/plan/compile-job.ts'
import type { PreparedApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { groupsBehindHead, runningGroups } from '../../../core/leader/prepare/versions/baseline.ts'
import { canonicalForm, mapInBlob } from '../../../core/manifest/canonical-entries.ts'
import { changedKeys } from '../../../core/manifest/edit-entries.ts'
import { type EvaluateAsync, INLINE_EVALUATOR } from '../../../core/manifest/evaluation.ts'
import type { Entries, ManifestDocument } from '../../../core/manifest/manifest-document.ts'
import {
  type ChangedText,
  type NewSyntaxError,
  PARSED_LENGTH_MAX,
  syntaxOf,
} from '../../../core/manifest/syntax-errors.ts'
import { NO_ENTRIES, NO_ENTRIES_DIGEST } from '../../../core/planner/observed.ts'
import { yieldToEventLoop } from './refuse-refuted.ts'
import type { DeferredWarnings } from './returning-values.ts'
import { type ChangedSet, type SizeJump, sizeJumps } from './size-jumps.ts'

/** Maximum warnings about sizes, and about syntax. The rest are counted. */
const WARNINGS_MAX = 10
/** The bytes of entries that are compared before other writes get a turn. */
const SLICE_BYTES = 1024 * 1024
/** An owner has one task in the sandbox at a time. In the caller's turn, a slow parse would delay its mitigation. */
const SANDBOX_OWNER = 'syntax'

/** These actions restore or reseal values that a user has written before. */
const EXEMPT_ACTIONS: ReadonlySet<string | undefined> = new Set([ROLLBACK_ACTION, UNDO_ACTION, SEAL_ACTION])

/** What a write declares, after central has sealed its secrets. */
interface Declaration {
  readonly declared: readonly ManifestDocument[]
  /** The paths that it deletes. */
  readonly removed?: readonly string[]
  /** An edit also drops the rolled-back values of other keys, which is no change by its author. */
  readonly edits?: JobInput['edits']
  readonly merges?: Merges | undefined
}

interface Replacement {
  readonly path: string
  readonly replaced: Digest
  readonly after: Entries
  /** Whether the job delivers this key's new value. */
  readonly isOwn: (key: string) => boolean
}

/** Returns the warnings about a prepared job. `view` is the state before the job. */
export function implausibleJobWarnings(
  view: StateView,
  principal: string,
  { input, from }: PreparedApply,
): DeferredWarnings {
  const { job, action, sets } = declarationOf(input)
  if (job.immediate === 'undo' || EXEMPT_ACTIONS.has(action)) return () => Promise.resolve([])
  const removed = sets.filter(({ declare }) => declare === null).map(({ path }) => path)
  const { declared = [], merges } = from ?? {}
  return implausibleWarnings(view, principal, { declared, removed, edits: job.edits, merges })
}

/** Compares with the entries that the write replaces in `view`. The values are read later, outside the fold. */
export function implausibleWarnings(
  view: StateView,
  principal: string,
  { declared, removed = [], edits = [], merges }: Declaration,
): DeferredWarnings {
  const reader = readerOf(view, principal)
  const edited = new Map(edits.map(({ path, set, remove }) => [path, new Set([...set, ...remove])]))
  const replacements = [
    ...declared.filter(one => one.kind === 'ConfigSet'),
    ...removed.map(path => ({ path, entries: NO_ENTRIES })),
  ].flatMap(({ path, entries }): Replacement[] => {
    const replaced = replacedDigest(view, path)
    if (replaced === NO_ENTRIES_DIGEST || replaced === canonicalForm(entries).digest) return []
    const merge = merges?.get(path)
    const withheld = new Set(merge && withheldKeys(merge))
    const isOwn = (key: string): boolean => edited.get(path)?.has(key) ?? !withheld.has(key)
    return reader.may('viewer', path) ? [{ path, replaced, after: entries, isOwn }] : []
  })
  return async leader => {
    const findings = new Findings((leader.evaluator ?? INLINE_EVALUATOR).forRequest(SANDBOX_OWNER))
    let sliceBytes = 0
    for (const { path, replaced, after, isOwn } of replacements) {
      const bytes = await leader.getBlob(replaced).catch(ignoreFault)
      if (bytes === undefined)
        return [...findings.warnings(), `could not compare ${path} with its last version`]
      const before = mapInBlob(bytes)
      const keys = [...changedKeys(before, after)].filter(isOwn)
      await findings.add({ path, before, after, keys })
      sliceBytes += bytes.length
      if (sliceBytes < SLICE_BYTES) continue
      sliceBytes = 0
      await yieldToEventLoop()
    }
    return findings.warnings()
  }
}

/** Returns the newest version's digest. If every group has rolled that version back, returns the newest that runs. */
function replacedDigest(view: StateView, path: string): Digest {
  const head = headOf(view, path)
  if (head === undefined || 'tombstone' in head) return NO_ENTRIES_DIGEST
  const behind = groupsBehindHead(view, path).length
  const running = behind === 0 ? [] : runningGroups(view, path)
  return (running.length === behind ? running[0]?.pin.digest : undefined) ?? head.digest
}

/** The write may already be durable, so a fault of the journal or the sandbox must not fail it. */
function ignoreFault(thrown: unknown): undefined {
  if (!isKonorError(thrown)) throw thrown
}

class Findings {
  readonly #jumps: SizeJump[] = []
  readonly #broken: string[] = []
  readonly #unchecked: string[] = []
  /** Undefined after the sandbox has failed. */
  #evaluate: EvaluateAsync | undefined

  constructor(evaluate: EvaluateAsync) {
    this.#evaluate = evaluate
  }

  async add(set: ChangedSet): Promise<void> {
    this.#jumps.push(...sizeJumps(set))
    for (const key of set.keys) {
      const [syntax, before, after] = [syntaxOf(key), valueIn(set.before, key), valueIn(set.after, key)]
      if (syntax === undefined || typeof before !== 'string' || typeof after !== 'string') continue
      const found = await this.#parse({ key, before, after })
      if (found === undefined || 'exceeded' in found) this.#unchecked.push(`${key} in ${set.path}`)
      else if (found.line !== undefined)
        this.#broken.push(
          `${set.path}: ${key} no longer parses as ${syntax.name}, because of an error in line ${found.line}`,
        )
    }
  }

  /** A loss of data matters most, so it comes first. */
  warnings(): readonly string[] {
    const jumps = this.#jumps.toSorted((a, b) => a.factor - b.factor).map(({ text }) => text)
    const unchecked = `the syntax of ${keysText(this.#unchecked)} was not checked within central's limits`
    return [
      ...limited(jumps, 'jumps in size'),
      ...limited(this.#broken, 'texts that no longer parse'),
      ...(this.#unchecked.length === 0 ? [] : [unchecked]),
    ]
  }

  async #parse(input: ChangedText): Promise<NewSyntaxError | undefined> {
    if (input.after.length > PARSED_LENGTH_MAX) return undefined
    const found = await this.#evaluate?.({ kind: 'syntax', input }).catch(ignoreFault)
    if (found === undefined) this.#evaluate = undefined
    return found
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
