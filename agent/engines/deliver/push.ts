import { randomInt } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import {
  type Author,
  type BranchFolder,
  type FolderAt,
  idOfText,
} from '../../../runtime/lib/git/branch-folder.ts'
import { failure } from '../kubernetes/objects.ts'
import { branchOf, conflictAt, editText, short, type Work } from './work.ts'

/** Each that fails has lost to another push, so all of forty deployments that push at one moment get through. */
const PUSHES_MAX = 40
/** A push may also fail at the lock of one that is not through yet. */
const PUSHES_ON_ONE_HEAD_MAX = 2
const PAUSE_MS_MAX = 500

export interface Pushing {
  readonly stop: AbortSignal
  readonly author: Author
  readonly say: (text: string) => void
}

/** Makes the folder what the plan says, in one commit, and answers that. A push whose answer was lost is found. */
export async function pushFiles(work: Work, { stop, author, say }: Pushing): Promise<string | undefined> {
  const branch = branchOf(work, stop)
  const { source, folder } = work.delivery
  const lost: { readonly head: FolderAt['head']; readonly thrown: unknown }[] = []
  for (;;) {
    const at = await branch.look()
    const texts = await textsToWrite(work, branch, at)
    if (texts.size === 0) return branch.deepen(at).then(async () => (await branch.lastChange(at))?.commit)
    const onThisHead = lost.filter(({ head }) => head === at.head)
    if (onThisHead.length >= PUSHES_ON_ONE_HEAD_MAX || lost.length >= PUSHES_MAX) throw lost.at(-1)?.thrown
    if (lost.length > 0 && onThisHead.length === 0 && at.head !== undefined)
      say(`the branch moved to ${short(at.head)}: retrying`)
    try {
      const commit = await branch.push(at, texts, work.message, author)
      say(`committed ${short(commit)} to ${folder} of ${source}`)
      return commit
    } catch (thrown) {
      lost.push({ head: at.head, thrown })
    }
    await setTimeout(randomInt(PAUSE_MS_MAX), undefined, { signal: stop })
  }
}

/** A plan may have waited at the gate for days: what has changed in the folder since then is a conflict. */
async function textsToWrite(work: Work, branch: BranchFolder, at: FolderAt) {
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
