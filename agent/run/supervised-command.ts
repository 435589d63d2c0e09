import { isDeepStrictEqual } from 'node:util'
import type { Clock } from '../../runtime/ports/clock.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import { checkValues, type CommandExit, isProgramAway, RunningCommand } from './running-command.ts'
import {
  type Entries,
  entriesAsEnvironment,
  ENVIRONMENT_MAX_BYTES,
  keysBeyondVariables,
  keysOfTheSystem,
  variableName,
  withoutKeys,
} from './entries-as-environment.ts'
import { type GivenFile, type OnChange, textOfGivenFile } from './run-command-options.ts'
import { keysReadDifferently } from './render-entries.ts'
import { rememberFile, writeEntriesFile } from './write-entries-file.ts'

/** How long a change waits for a program whose file is being replaced, and how often it looks. */
const REPLACING_MS = 10_000
const REPLACING_LOOK_MS = 250
const KEYS_NAMED_MAX = 10

export interface SupervisedCommandOptions {
  readonly command: readonly string[]
  readonly onChange: OnChange
  readonly files: readonly GivenFile[]
  /** The variables of this process, which the entries override. */
  readonly environment: NodeJS.ProcessEnv
  /** A shell command that new values have to pass before they take effect. */
  readonly check?: string | undefined
  readonly settleMs: number
  readonly graceMs: number
  readonly clock: Clock
  /** Called when the command ended although nobody asked it to, before what was waiting for it to settle throws. */
  readonly onEnded: (exit: CommandExit) => void
  readonly warn: (message: string) => void
}

/**
 * The one command of `konor run`: put into effect with a snapshot, and with each that follows. What throws here has not
 * been applied; what returns has, and the command lived on for the settle time with it.
 */
export class SupervisedCommand {
  readonly #options: SupervisedCommandOptions
  #running: RunningCommand | undefined
  /** The newest that was started: something of it may live on after it has ended itself. */
  #latest: RunningCommand | undefined
  #starts = 0
  #digest: string | undefined
  /** What the files hold while the command runs with it. */
  #values: Entries | undefined
  /** Puts back what stood in each file that was written, until values have passed. */
  readonly #putBack = new Map<string, () => Promise<void>>()
  #variables: Readonly<Record<string, string>> = {}
  /** What the command that runs was started with. */
  #startedWith: Entries = {}
  /** What was warned of already. */
  readonly #warned = new Set<string>()
  /** Aborted when the command is not to be started any more. */
  readonly #ending = new AbortController()
  /** Starts and stops come one after the other, from any caller: there is never a second command. */
  #work: Promise<void> = Promise.resolve()

  constructor(options: SupervisedCommandOptions) {
    this.#options = options
  }

  get running(): boolean {
    return this.#running !== undefined
  }

  /** How often it was started: tells one copy from the next. */
  get starts(): number {
    return this.#starts
  }

  /** Whether there is a copy of it, also one that was told to end. */
  get isThere(): boolean {
    return this.#latest !== undefined && this.#latest.exit === undefined
  }

  /** Starts the command, unless it runs with these values already. */
  begin(snapshot: Snapshot): Promise<void> {
    return this.#next(() => this.#begin(snapshot))
  }

  /** Starts the command with variables of an earlier run, until the agent says what is so now. */
  beginWith(variables: Readonly<Record<string, string>>): Promise<void> {
    return this.#next(async () => {
      if (this.#running !== undefined) return
      this.#digest = undefined
      await this.#start(variables)
      if (this.#running !== undefined) await this.#judge(this.#running)
    })
  }

  /** Puts a change into effect in the way that the user chose. */
  change(snapshot: Snapshot): Promise<void> {
    return this.#next(() => this.#change(snapshot))
  }

  /** How the newest copy ended, and what it wrote last. */
  async lastWords(): Promise<string> {
    return (await this.#latest?.lastWords()) ?? ''
  }

  signal(signal: NodeJS.Signals): void {
    if (this.isThere) this.#latest?.signal(signal)
  }

  /** Ends the command and all that it started at once. */
  kill(): void {
    this.#latest?.kill()
  }

  /** Asks the command to end; resolves when nobody is left of it. `isTold`: everybody was asked already. */
  async end(signal: NodeJS.Signals, hasSignal: boolean): Promise<void> {
    this.#ending.abort()
    await this.#latest?.stop({ clock: this.#options.clock, signal, hasSignal })
  }

  /** Resolves when nothing that was asked for is under way. */
  idle(): Promise<void> {
    return this.#work
  }

  /** From now on the command is not started any more. */
  stopStarting(): void {
    this.#ending.abort()
  }

  #next(act: () => Promise<void>): Promise<void> {
    const done = this.#work.then(act)
    // The caller hears of the failure; the next in line begins all the same.
    this.#work = done.catch(() => undefined)
    return done
  }

  async #begin(snapshot: Snapshot): Promise<void> {
    const isSame = snapshot.digest === this.#digest || (await this.#runsWith(snapshot))
    if (this.#running === undefined || !isSame) return this.#replace(snapshot)
    await this.#judge(this.#running)
  }

  async #change(snapshot: Snapshot): Promise<void> {
    const { onChange } = this.#options
    if (this.#running === undefined || onChange.does === 'restart') return this.#begin(snapshot)
    await this.#writeAndCheck(snapshot, () => this.#environmentOf(snapshot))
    if (this.#ending.signal.aborted) return
    // It may have crashed during the check: then it begins with what was written.
    if (this.#running === undefined) return this.#startWith(snapshot, this.#environmentOf(snapshot))
    this.#digest = snapshot.digest
    const unheard = this.#keysOfVariablesAlone(snapshot.values)
    if (unheard.length > 0)
      this.#options.warn(
        `${someOf(unheard)} changed, but no --file has it: the program keeps the old value until it starts again`,
      )
    if (onChange.does === 'nothing') return
    this.#running.signal(onChange.signal)
    await this.#judge(this.#running)
  }

  /** Whether a command that was begun with the values of an earlier run has what it would get now. */
  async #runsWith(snapshot: Snapshot): Promise<boolean> {
    if (this.#running === undefined || this.#digest !== undefined) return false
    const isSame = isDeepStrictEqual(this.#environmentOf(snapshot), this.#variables)
    if (!isSame || (await this.#writeFiles(snapshot))) return false
    this.#digest = snapshot.digest
    this.#startedWith = snapshot.values
    this.#keep(snapshot.values)
    return true
  }

  async #replace(snapshot: Snapshot): Promise<void> {
    // Before the old command is touched: values that cannot be given must not cost the one that runs.
    const variables = this.#environmentOf(snapshot)
    await this.#writeAndCheck(snapshot, () => variables)
    await this.#startWith(snapshot, variables)
  }

  async #startWith({ digest, values }: Snapshot, variables: Readonly<Record<string, string>>): Promise<void> {
    await this.#start(variables)
    this.#digest = digest
    this.#startedWith = {}
    this.#warnOnce(
      this.#keysOfVariablesAlone(values),
      'the program gets its variables at its start alone: a change of them needs a --file, or --on-change restart',
    )
    this.#startedWith = values
    if (this.#running !== undefined) await this.#judge(this.#running)
  }

  /** Files that the check refuses are put back: the command that runs may read them at any time. */
  async #writeAndCheck({ values }: Snapshot, variables: () => Record<string, string>): Promise<void> {
    const { check, environment, clock } = this.#options
    try {
      await this.#writeFiles({ values })
      if (check !== undefined)
        await checkValues(check, { ...environment, ...variables() }, clock, this.#ending.signal)
    } catch (thrown) {
      if (this.#values !== undefined) await this.#writeFiles({ values: this.#values })
      for (const [path, putBack] of this.#putBack)
        await putBack().catch(cause => this.#options.warn(`${path} was not put back: ${String(cause)}`))
      this.#putBack.clear()
      // The check was cut off: there is no program any more that the values could be refused for.
      if (this.#ending.signal.aborted) return
      throw thrown
    }
    this.#keep(values)
  }

  /** These are what the files go back to from now on. */
  #keep(values: Entries): void {
    this.#values = values
    this.#putBack.clear()
  }

  /** The old command has ended, with all that it started, before the new one begins. */
  async #start(variables: Readonly<Record<string, string>>): Promise<void> {
    const { environment, graceMs, clock } = this.#options
    // Its end is awaited by the caller that ordered it.
    if (this.#ending.signal.aborted) return
    this.#running = undefined
    await this.#latest?.stop({ graceMs, clock })
    if (this.#ending.signal.aborted) return
    const started = await this.#startReplaced({ ...environment, ...variables })
    this.#latest = started
    this.#starts++
    if (this.#ending.signal.aborted) return started.stop({ graceMs, clock })
    this.#running = started
    this.#variables = variables
    void started.ended.then(exit => this.#ended(started, exit))
  }

  /** A program that has run before, and is not there now, is being replaced: that is no answer to a change. */
  async #startReplaced(environment: NodeJS.ProcessEnv): Promise<RunningCommand> {
    const { command, clock, warn } = this.#options
    const beganMs = clock.monotonicMs()
    for (let hasWarned = false; ; hasWarned = true) {
      try {
        return await RunningCommand.start(command, environment, clock)
      } catch (thrown) {
        const isReplaced = this.#latest !== undefined && isProgramAway(thrown)
        if (!isReplaced || clock.monotonicMs() - beganMs > REPLACING_MS) throw thrown
        if (!hasWarned) warn(`${thrown instanceof Error ? thrown.message : ''}: waiting for its file`)
        await new Promise<void>(resolve => clock.startTimer(REPLACING_LOOK_MS, resolve))
        if (this.#ending.signal.aborted) throw thrown
      }
    }
  }

  /** Throws when the command does not live through the settle time. One that ended well has done its work. */
  async #judge(running: RunningCommand): Promise<void> {
    const exit = await running.settle(this.#options.settleMs, this.#options.clock)
    if (exit !== undefined && exit.code !== 0) throw new Error(await running.lastWords())
  }

  #ended(command: RunningCommand, exit: CommandExit): void {
    if (this.#running !== command) return
    this.#running = undefined
    this.#options.onEnded(exit)
  }

  /**
   * Whether any file has another text now. All texts are made before the first is written: an entry that is missing
   * changes nothing.
   */
  async #writeFiles({ values }: Pick<Snapshot, 'values'>): Promise<boolean> {
    let hasChanged = false
    const entries = withoutKeys(values, keysOfTheSystem(values))
    const texts = this.#options.files.map(file => {
      const given = 'format' in file && file.format === 'env' ? entries : values
      return [file, textOfGivenFile(file, given)] as const
    })
    for (const [file, text] of texts) {
      if (this.#values === undefined && !this.#putBack.has(file.path))
        this.#putBack.set(file.path, await rememberFile(file.path))
      if (await writeEntriesFile(file.path, text)) hasChanged = true
      if ('key' in file) continue
      const unsure = keysReadDifferently(entries, file.format)
      this.#warnOnce(
        unsure,
        `${file.path}: no way of writing ${unsure.join(', ')} suits every reader; all read .json alike`,
      )
    }
    return hasChanged
  }

  /** Keys with another value than the command was started with, which it gets in no other way than at its start. */
  #keysOfVariablesAlone(values: Entries): string[] {
    const { files, onChange } = this.#options
    if (onChange.does === 'restart' || files.some(file => 'format' in file)) return []
    const before = this.#startedWith
    return Object.keys({ ...before, ...values }).filter(
      key =>
        !files.some(file => 'key' in file && file.key === key) &&
        !isDeepStrictEqual(before[key], values[key]),
    )
  }

  /** With a file, values too large for variables are in the file alone; without one there is no way to give them. */
  #environmentOf({ values }: { readonly values: Entries }): Record<string, string> {
    const { files } = this.#options
    const kept = keysOfTheSystem(values)
    const names = kept.map(variableName).join(', ')
    this.#warnOnce(
      kept,
      `${kept.join(', ')} cannot be given as ${names}, which the system needs: rename the key`,
    )
    // An entry that has a file of its own is no variable besides.
    const apart = files.flatMap(file => ('key' in file ? [file.key] : []))
    const given = withoutKeys(values, [...kept, ...apart])
    const whole = files.find(file => 'format' in file)
    if (whole === undefined) return entriesAsEnvironment(given)
    const beyond = keysBeyondVariables(given)
    this.#warnOnce(
      beyond,
      `no variable can hold the value of ${beyond.join(', ')}: it is in ${whole.path} alone`,
    )
    const rest = withoutKeys(given, beyond)
    if (Buffer.byteLength(JSON.stringify(rest)) <= ENVIRONMENT_MAX_BYTES / 2)
      return entriesAsEnvironment(rest)
    this.#warnOnce(
      Object.keys(rest),
      `the entries are too large for variables: they are in ${whole.path} alone`,
    )
    return {}
  }

  /** Tells of some keys, unless it was told before. */
  #warnOnce(keys: readonly string[], message: string): void {
    if (keys.length > 0 && !this.#warned.has(message)) this.#options.warn(message)
    this.#warned.add(message)
  }
}

function someOf(keys: readonly string[]): string {
  const more = keys.length - KEYS_NAMED_MAX
  return `${keys.slice(0, KEYS_NAMED_MAX).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}
