import { readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { ApplierOptions } from './applier-options.ts'
import { selectsEntries } from './process-variables.ts'
import type { RenderedRevision } from './rendered-revision.ts'
import { fingerprintOf, makeStateFolder, statePath } from './run-state.ts'
import { writeFiles } from './write-files.ts'

/** Two for each of the 100 revisions that a group can return to. */
const FINGERPRINTS_MAX = 200

/** Why a revision arrives. It is `unknown` if it may be a mitigation that has lost its mark. */
export type Cause = 'mitigation' | 'unknown' | 'ordinary'

interface History {
  /** Oldest first. */
  readonly applied: readonly string[]
  /** The content that was applied last. Empty once other content has been tried. */
  readonly current: readonly string[]
}

/**
 * Remembers which content a service has run, so that `--check` cannot refuse a return to it. A bad change can break the
 * check itself: `sshd -t` fails for every file once sshd has died. Without a usable disk, the history stays in memory.
 */
export class ContentHistory {
  readonly #identity: unknown
  readonly #warn: (message: string) => void
  #history: History | undefined

  constructor(identity: unknown, warn: (message: string) => void) {
    this.#identity = identity
    this.#warn = warn
  }

  /**
   * Resolves with whether this may be a rollback or an undo to content that ran before. An unknown cause counts unless
   * the content is the current one, as at a restart.
   */
  async recordAttempt(fingerprints: readonly string[], cause: Cause): Promise<boolean> {
    const { applied, current } = await this.#load()
    await this.#save({ applied, current: current.filter(one => fingerprints.includes(one)) })
    if (cause === 'ordinary') return false
    return fingerprints.some(
      one => applied.includes(one) && (cause === 'mitigation' || !current.includes(one)),
    )
  }

  async recordApplied(fingerprints: readonly string[]): Promise<void> {
    const others = (await this.#load()).applied.filter(one => !fingerprints.includes(one))
    await this.#save({
      applied: [...others, ...fingerprints].slice(-FINGERPRINTS_MAX),
      current: fingerprints,
    })
  }

  async #load(): Promise<History> {
    if (this.#history !== undefined) return this.#history
    try {
      const stored = JSON.parse(await readFile(statePath('checks', this.#identity), 'utf8')) as History
      return { applied: [...stored.applied], current: [...stored.current] }
    } catch {
      // Without a readable history, every revision is checked.
      return { applied: [], current: [] }
    }
  }

  async #save(history: History): Promise<void> {
    this.#history = history
    if (history.applied.length === 0) return
    try {
      const path = statePath('checks', this.#identity)
      await makeStateFolder(dirname(path))
      await writeFiles([{ path, text: JSON.stringify(history) }])
    } catch (thrown) {
      this.#warn(`after a restart, --check also runs for a rollback: ${(thrown as Error).message}`)
    }
  }
}

/**
 * Identifies content by its inputs, because a template can print the revision number. Also identifies it by what
 * reaches the program, because an undo keeps the later changes of other entries.
 */
export function fingerprintsOf(
  { values, variables, files }: RenderedRevision,
  options: ApplierOptions,
): string[] {
  const { hasCommand, check, reload } = options
  const words = new Set([check, reload].join(' ').split(/\W/))
  const reloadReadsAll = reload !== undefined && !options.files.some(selectsEntries)
  const used = Object.keys(variables).filter(name => hasCommand || reloadReadsAll || words.has(name))
  const inputs = Object.keys(values)
    .sort()
    .map(key => [key, values[key]])
  const outputs = files.map(({ path, text }) => [path, fingerprintOf(text)])
  return [
    fingerprintOf([inputs, options.files]),
    fingerprintOf([outputs, used.sort().map(name => [name, variables[name]])]),
  ]
}
