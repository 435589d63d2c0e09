import type { EffectiveView, GroupView, JobView, KeyView, PathView } from '../core/contract/views.ts'
import { isSealed } from '../lib/sealing/sealed-value.ts'
import type { Client } from './client/client.ts'
import { groupRoute } from './client/routes.ts'
import { shellWord } from '../lib/text/shell-word.ts'
import { RemoteError } from '../client/remote-error.ts'
import { linesOf, NEW_KEYS_MAX, newKeysText, formatChange } from './output/change-text.ts'
import type { EntryRow } from './output/columns.ts'
import type { Session } from './session.ts'
import { configRoute } from './resources/config-sets.ts'

/**
 * Maximum number of keys whose values are printed. Longer command lines come from scripts, so the rest are only
 * counted.
 */
const KEYS_REPORTED_MAX = 20

export interface Edit {
  readonly path: string
  readonly set: Readonly<Record<string, unknown>>
  readonly remove: readonly string[]
  /** Keys to seal, and sealed keys to store as plaintext. */
  readonly seal?: readonly string[]
  readonly unseal?: readonly string[]
  /** Likely secrets, which central seals if they are new. */
  readonly sealNew?: readonly string[]
  /** Keys whose value came from a file. Such a value may be a secret and must not appear in a script's log. */
  readonly fromFile: ReadonlySet<string>
}

/**
 * Reads the keys that are about to change. Returns a function that reports their changes on standard error after the
 * job is accepted. With `-q`, it makes no requests.
 */
export async function watchEdit(
  { io, settings }: Session,
  client: Client,
  edit: Edit,
): Promise<(job: JobView) => Promise<void>> {
  if (settings.isOn('quiet')) return () => Promise.resolve()
  const { path } = edit
  const route = configRoute(path)
  const head = await readIfVisible(
    client.get<PathView & { readonly items: readonly EntryRow[] }>(route, { limit: 1 }),
  )
  const { reported, fresh, same, more } = await keysToReport(client, edit, head)
  const fetchKeys = (keys: readonly string[]) =>
    Promise.all(keys.map(key => readIfVisible(client.get<KeyView>(`${route}${encodeURIComponent(key)}`))))
  const before = await fetchKeys(reported)
  return async job => {
    const after = await fetchKeys(reported)
    if (fresh.length > 0) io.note(newKeysText(fresh))
    const lines = reported.map((key, at) => keyLines(edit, key, before[at], after[at]))
    const unchanged = lines.filter(one => one === undefined).length + same
    for (const line of lines.flatMap(one => one ?? [])) io.note(line)
    if (more > 0) io.note(`and ${more} more keys`)
    if (unchanged > 0) io.note(unchanged === 1 ? '1 key unchanged' : `${unchanged} keys unchanged`)
    const added = reported.filter(
      (key, at) => before[at] === undefined && key in edit.set && !isFile(edit.set[key]),
    )
    if (head !== 'unseen' && (head?.items ?? []).every(({ value }) => isFile(value) || isSealed(value)))
      await noteKeysOutsideFiles(io, client, job, added)
    const isUnused = job.groups.length === 0 && !(await isListed(client, path))
    if (head === undefined) io.note(`new path ${path}${isUnused ? ', no group uses it' : ''}`)
    else if (isUnused) io.note(`no group uses ${path}, so nothing rolls out`)
  }
}

function isFile(value: unknown): value is string {
  return typeof value === 'string' && value.includes('\n')
}

/** In a group of only files and their secrets, a new key was probably meant for one of the files. */
async function noteKeysOutsideFiles(
  io: Session['io'],
  client: Client,
  { groups: [first] }: JobView,
  added: readonly string[],
): Promise<void> {
  if (first === undefined || added.length === 0) return
  const view = await readIfVisible(client.get<EffectiveView>(`${groupRoute(first.group)}/effective`))
  if (view === undefined || view === 'unseen') return
  const others = Object.entries(view.entries).filter(
    ([key, value]) => !added.includes(key) && !isSealed(value),
  )
  const [name] = others[0] ?? []
  if (name === undefined || !others.every(([, value]) => isFile(value))) return
  // A template names the keys that it prints.
  const templates = others.flatMap(([, text]) => String(text).match(/\{[{%][^\n]*/g) ?? []).join()
  const unused = added.filter(key => !templates.includes(key))
  if (unused.length > 0)
    io.note(
      `a program that reads only ${name} does not get ${unused.join(', ')}. To change that file, run: konor config edit ${view.from[name]} ${shellWord(name)}`,
    )
}

interface KeysToReport {
  /** Keys that are reported individually. */
  readonly reported: readonly string[]
  /** New keys that are listed together because there are many. */
  readonly fresh: readonly string[]
  /** The numbers of unchanged keys and of omitted keys. */
  readonly same: number
  readonly more: number
}

/**
 * Selects the keys to report. In a large edit, such as a file import, most keys are unchanged, so only changed keys
 * are reported.
 */
async function keysToReport(
  client: Client,
  { path, set, remove, seal = [] }: Edit,
  head: PathView | 'unseen' | undefined,
): Promise<KeysToReport> {
  const keys = [...new Set([...remove, ...Object.keys(set), ...seal])]
  if (keys.length <= KEYS_REPORTED_MAX) return { reported: keys, fresh: [], same: 0, more: 0 }
  // If processes run a version other than the head, compare against that version.
  const version = head === 'unseen' ? undefined : head?.running?.[0]?.version
  const found = (await readIfVisible(client.list<EntryRow>(configRoute(path), { version }))) ?? []
  const declared = new Map(found === 'unseen' ? [] : found.map(({ key, value }) => [key, value]))
  const isSame = (key: string): boolean =>
    Object.hasOwn(set, key) &&
    !seal.includes(key) &&
    JSON.stringify(declared.get(key)) === JSON.stringify(set[key])
  const changed = keys.filter(key => !isSame(key))
  const fresh = found === 'unseen' ? [] : changed.filter(key => !declared.has(key))
  const isImport = fresh.length > NEW_KEYS_MAX
  const others = isImport ? changed.filter(key => declared.has(key)) : changed
  return {
    reported: others.slice(0, KEYS_REPORTED_MAX),
    fresh: isImport ? fresh : [],
    same: keys.length - changed.length,
    more: Math.max(0, others.length - KEYS_REPORTED_MAX),
  }
}

/** Describes the change to a key. Returns undefined if a value from a file is unchanged. */
function keyLines(
  { set, seal = [], fromFile }: Edit,
  key: string,
  was: KeyView | 'unseen' | undefined,
  is: KeyView | 'unseen' | undefined,
): readonly string[] | undefined {
  if (was === 'unseen' || is === 'unseen')
    return [`${key} ${Object.hasOwn(set, key) || seal.includes(key) ? 'set' : 'removed'}`]
  const isHidden = fromFile.has(key)
  const change = {
    key,
    ...beforeOf(was, is),
    ...afterOf(set, key, is),
    ...resealedField(was, is),
    ...(isHidden && { isHidden }),
  }
  const isSame = JSON.stringify(change.before) === JSON.stringify(change.after)
  return isHidden && isSame ? undefined : linesOf(formatChange(change))
}

/** Returns the value that processes had. If groups run values other than the head's, returns the newest of them. */
function beforeOf(view: KeyView | undefined, after: KeyView | undefined): { readonly before?: unknown } {
  if (view === undefined) return {}
  // A write that only some groups already run, such as a kill switch during a soak, is still a change.
  const running = view.running?.find(({ value }) => JSON.stringify(value) !== JSON.stringify(after?.value))
  const value = running === undefined ? view.value : running.value
  return value === undefined ? {} : { before: value }
}

/** Returns the value as typed, unless central sealed it. A sealed value must not appear in a script's log. */
function afterOf(set: Edit['set'], key: string, view: KeyView | undefined): { readonly after?: unknown } {
  if (isSealed(view?.value)) return { after: view.value }
  return Object.hasOwn(set, key) ? { after: set[key] } : {}
}

/** A sealed value changed if its version changed. The values cannot be compared if groups run another version. */
function resealedField(before?: KeyView, after?: KeyView): { readonly resealed?: boolean } {
  const areSealed = isSealed(before?.value) && isSealed(after?.value)
  return areSealed && before?.running === undefined && before?.version !== after?.version
    ? { resealed: false }
    : {}
}

/** Whether a group lists the path. The job is not enough, because it omits groups with nothing to roll out. */
async function isListed(client: Client, path: string): Promise<boolean> {
  const groups = await client.list<GroupView>('/api/v1/groups')
  // Central accepts paths without the leading slash.
  const full = `/${path.replaceAll(/^\/+|\/+$/g, '')}`
  return groups.some(
    ({ sets, overrides = [] }) => sets.includes(full) || overrides.some(({ set }) => set === full),
  )
}

/**
 * Returns `unseen` if central denies the read, as for a write-only key. It is then unknown whether the value is
 * sealed.
 */
async function readIfVisible<View>(request: Promise<View>): Promise<View | 'unseen' | undefined> {
  try {
    return await request
  } catch (error) {
    // The write itself will report any other error.
    if (error instanceof RemoteError) return error.problem.status === 404 ? undefined : 'unseen'
    throw error
  }
}
