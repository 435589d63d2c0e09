import { randomInt } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import {
  type Author,
  type BranchFolder,
  type FolderSnapshot,
  idOfText,
} from '../../../runtime/lib/git/branch-folder.ts'
import { failure } from '../kubernetes/objects.ts'
import { branchOf, conflictAt, editText, short, type Work } from './work.ts'

/** Each failed attempt lost to another push, so forty concurrent deployments all succeed. */
const PUSHES_MAX = 40
/** A push may also fail on the lock of another push that is still in progress. */
const PUSHES_ON_ONE_HEAD_MAX = 2
const PAUSE_MS_MAX = 500

export interface PushOptions {
  readonly stop: AbortSignal
  readonly author: Author
  readonly log: (text: string) => void
}

/** Commits the planned files in one commit and returns it. Detects an earlier push whose response was lost. */
export async function pushFiles(work: Work, { stop, author, log }: PushOptions): Promise<string | undefined> {
  const branch = branchOf(work, stop)
  const { source, folder } = work.delivery
  const lost: { readonly head: FolderSnapshot['head']; readonly thrown: unknown }[] = []
  for (;;) {
    const at = await branch.fetchHead()
    const texts = await textsToWrite(work, branch, at)
    if (texts.size === 0) return branch.deepen(at).then(async () => (await branch.lastChange(at))?.commit)
    const onThisHead = lost.filter(({ head }) => head === at.head)
    if (onThisHead.length >= PUSHES_ON_ONE_HEAD_MAX || lost.length >= PUSHES_MAX) throw lost.at(-1)?.thrown
    if (lost.length > 0 && onThisHead.length === 0 && at.head !== undefined)
      log(`the branch moved to ${short(at.head)}: retrying`)
    try {
      const commit = await branch.push(at, texts, work.message, author)
      log(`committed ${short(commit)} to ${folder} of ${source}`)
      return commit
    } catch (thrown) {
      lost.push({ head: at.head, thrown })
    }
    await setTimeout(randomInt(PAUSE_MS_MAX), undefined, { signal: stop })
  }
}

/** A plan may have awaited approval for days. Any change to the folder since then is a conflict. */
async function textsToWrite(work: Work, branch: BranchFolder, at: FolderSnapshot) {
  const texts = new Map<string, string | null>()
  const edited: string[] = []
  for (const name of new Set([...Object.keys(work.files), ...(work.isDestroy ? [] : at.files.keys())])) {
    const { seen = null, text = null } = work.files[name] ?? {}
    const now = at.files.get(name)?.id ?? null
    if (now === (text === null ? null : idOfText(at, text))) continue
    if (now === seen) texts.set(name, text)
    else edited.push(name)
  }
  if (edited.length === 0) return texts
  await branch.deepen(at)
  const conflicts = []
  for (const name of edited) conflicts.push(conflictAt(work, name, await editText(branch, at, name)))
  throw failure(...conflicts)
}
