import type { GroupView, JobView, KeyView, PathView } from '../core/contract/views.ts'
import { isSealed } from '../lib/sealing/sealed-value.ts'
import type { Client } from './client/client.ts'
import { RemoteError } from '../client/remote-error.ts'
import { linesOf, NEW_KEYS_MAX, newKeysText, tellChange } from './output/change-text.ts'
import type { EntryRow } from './output/columns.ts'
import type { Session } from './session.ts'
import { configRoute } from './resources/config-sets.ts'

/** Keys whose values are told; a longer command line is a script's, and the rest is counted. */
const KEYS_TOLD_MAX = 20

export interface Edit {
  readonly path: string
  readonly set: Readonly<Record<string, unknown>>
  readonly remove: readonly string[]
  /** Keys to seal, or to have in plain though they were sealed. */
  readonly seal?: readonly string[]
  readonly unseal?: readonly string[]
  /** Keys whose value came from a file: it may be a secret, and is not to stand in the log of a script. */
  readonly fromFile: ReadonlySet<string>
}

/**
 * Looks at the keys that are about to change, and answers how to tell what became of them once the job is accepted. It
 * all goes to standard error; with `-q` nothing is asked.
 */
export async function watchEdit(
  { io, settings }: Session,
  client: Client,
  edit: Edit,
): Promise<(job: JobView) => Promise<void>> {
  if (settings.isOn('quiet')) return () => Promise.resolve()
  const { path } = edit
  const route = configRoute(path)
  const head = await ifThere(client.get<PathView>(route, { limit: 1 }))
  const { told, fresh, same, more } = await keysToTell(client, edit, head)
  const look = (keys: readonly string[]) =>
    Promise.all(keys.map(key => ifThere(client.get<KeyView>(`${route}${encodeURIComponent(key)}`))))
  const before = await look(told)
  return async job => {
    const after = await look(told)
    if (fresh.length > 0) io.note(newKeysText(fresh))
    const lines = told.map((key, at) => keyLines(edit, key, before[at], after[at]))
    const unchanged = lines.filter(one => one === undefined).length + same
    for (const line of lines.flatMap(one => one ?? [])) io.note(line)
    if (more > 0) io.note(`and ${more} more keys`)
    if (unchanged > 0) io.note(unchanged === 1 ? '1 key unchanged' : `${unchanged} keys unchanged`)
    const isUnused = job.groups.length === 0 && !(await isListed(client, path))
    if (head === undefined) io.note(`new path ${path}${isUnused ? ', no group uses it' : ''}`)
    else if (isUnused) io.note(`no group uses ${path}, so nothing rolls out`)
  }
}

interface KeysToTell {
  /** Keys with a line each, or more. */
  readonly told: readonly string[]
  /** New keys that are named together, since there are many. */
  readonly fresh: readonly string[]
  /** How many are declared like this already, and how many are left out. */
  readonly same: number
  readonly more: number
}

/** Of very many keys, as a file has them, those that change are told: most of them stay as they are. */
async function keysToTell(
  client: Client,
  { path, set, remove, seal = [] }: Edit,
  head: PathView | 'unseen' | undefined,
): Promise<KeysToTell> {
  const keys = [...new Set([...remove, ...Object.keys(set), ...seal])]
  if (keys.length <= KEYS_TOLD_MAX) return { told: keys, fresh: [], same: 0, more: 0 }
  // What processes had counts, where that is not what is declared.
  const version = head === 'unseen' ? undefined : head?.running?.[0]?.version
  const found = (await ifThere(client.list<EntryRow>(configRoute(path), { version }))) ?? []
  const declared = new Map(found === 'unseen' ? [] : found.map(({ key, value }) => [key, value]))
  const isSame = (key: string): boolean =>
    Object.hasOwn(set, key) &&
    !seal.includes(key) &&
    JSON.stringify(declared.get(key)) === JSON.stringify(set[key])
  const moving = keys.filter(key => !isSame(key))
  const fresh = found === 'unseen' ? [] : moving.filter(key => !declared.has(key))
  const isImport = fresh.length > NEW_KEYS_MAX
  const others = isImport ? moving.filter(key => declared.has(key)) : moving
  return {
    told: others.slice(0, KEYS_TOLD_MAX),
    fresh: isImport ? fresh : [],
    same: keys.length - moving.length,
    more: Math.max(0, others.length - KEYS_TOLD_MAX),
  }
}

/** What became of a key; undefined where a file has what was there already. */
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
    ...beforeOf(was),
    ...afterOf(set, key, is),
    ...sealOf(was, is),
    ...(isHidden && { isHidden }),
  }
  const isSame = JSON.stringify(change.before) === JSON.stringify(change.after)
  return isHidden && isSame ? undefined : linesOf(tellChange(change))
}

/** What processes had: where groups run another value than the declared one, the newest of those. */
function beforeOf(view: KeyView | undefined): { readonly before?: unknown } {
  if (view === undefined) return {}
  const [running] = view.running ?? []
  const value = running === undefined ? view.value : running.value
  return value === undefined ? {} : { before: value }
}

/** As it was typed, unless central sealed it: then it is not to stand in the log of the script that runs this. */
function afterOf(set: Edit['set'], key: string, view: KeyView | undefined): { readonly after?: unknown } {
  if (isSealed(view?.value)) return { after: view.value }
  return Object.hasOwn(set, key) ? { after: set[key] } : {}
}

/** A sealed value is another one when its version is. Where groups run something else the two cannot be compared. */
function sealOf(before?: KeyView, after?: KeyView): { readonly resealed?: boolean } {
  const areSealed = isSealed(before?.value) && isSealed(after?.value)
  return areSealed && before?.running === undefined && before?.version !== after?.version
    ? { resealed: false }
    : {}
}

/** A job of a group that has nothing to roll out names no group either, so the groups are asked. */
async function isListed(client: Client, path: string): Promise<boolean> {
  const groups = await client.list<GroupView>('/api/v1/groups')
  // People leave the first slash out, and central does not mind.
  return groups.some(({ sets }) => sets.includes(`/${path.replaceAll(/^\/+|\/+$/g, '')}`))
}

/**
 * `unseen` when central does not say, as to a key that may only write: then it is unknown whether a value is
 * sealed.
 */
async function ifThere<View>(asked: Promise<View>): Promise<View | 'unseen' | undefined> {
  try {
    return await asked
  } catch (error) {
    // Whatever else is wrong the write itself will say.
    if (error instanceof RemoteError) return error.problem.status === 404 ? undefined : 'unseen'
    throw error
  }
}
