// `deliver.branch`: the runner proposes a commit on the deployment's own branch, and someone else merges it. Only the
// files on the source's branch prove a merge, because a squash merge or a rebase creates another commit.

import { once } from 'node:events'
import { resolve } from 'node:path'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import type { Author, BranchFolder, FolderSnapshot } from '../../../runtime/lib/git/branch-folder.ts'
import { isOutage } from '../../../runtime/lib/git/remote-failure.ts'
import { Semaphore } from '../../../runtime/lib/io/semaphore.ts'
import { type EngineContext, EngineFailure } from '../engine.ts'
import { failure } from '../kubernetes/objects.ts'
import { RepositoryPoll } from './repository-poll.ts'
import {
  branchOf,
  type DeliveryState,
  mapPaths,
  readJson,
  type RecordedProposal,
  type SavedDelivery,
  shortCommit,
  textsToWrite,
  workFileOf,
} from './saved-delivery.ts'

/** The exit code of an apply that needs a merge to continue (`EX_TEMPFAIL`). */
export const MERGE_EXIT_CODE = 75
const CHECKS_AT_ONCE_MAX = 4

const checks = new Semaphore(CHECKS_AT_ONCE_MAX)

export interface PushOptions {
  readonly stop: AbortSignal
  readonly author: Author
  readonly log: (text: string) => void
}

interface ProposeOptions extends PushOptions {
  /** Writes the proposal to the state. */
  readonly record: (proposal: RecordedProposal) => Promise<void>
}

/**
 * Makes the branch `name` one commit on top of the source's branch, which updates an open pull request. Returns
 * undefined if the source's branch already has the files.
 */
export async function propose(
  work: SavedDelivery,
  name: string,
  earlier: RecordedProposal | undefined,
  options: ProposeOptions,
): Promise<RecordedProposal | undefined> {
  const { source, branch: target } = work.delivery
  const { stop, author, log, record } = options
  const branch = branchOf(work, stop)
  const at = await branch.fetchHead()
  const texts = await textsToWrite(work, branch, at)
  if (texts.size === 0) return undefined
  if (at.head === undefined)
    throw failure({ summary: `source ${source} is empty: create its branch ${target} first` })
  const [job, names, digest] = [work.job, [...texts.keys()], digestOf(Object.fromEntries(texts))]
  // Another runner has taken over. A second push would dismiss the reviews.
  if (earlier?.branch === name && earlier.pushed?.job === job && earlier.pushed.digest === digest)
    return earlier
  if (earlier !== undefined && earlier.branch !== name) await withdraw(work, earlier, options)
  const known: RecordedProposal = earlier?.branch === name ? earlier : { branch: name }
  const tip = await ownTip(branch, at, known)
  await record(known)
  const commit = await branch.commit(at, texts, work.message, author)
  try {
    await branch.replace(name, commit, tip)
  } catch (thrown) {
    // The host may have merged and deleted the branch after a push whose response was lost.
    if (isOutage(thrown) || (await textsToWrite(work, branch, await branch.fetchHead())).size > 0)
      throw thrown
    return undefined
  }
  const proposal = { branch: name, pushed: { commit, job, names, digest } }
  await record(proposal)
  log(
    `pushed ${shortCommit(commit)} to branch ${name} of ${source}${tip ? `, in place of ${shortCommit(tip)}` : ''}`,
  )
  return proposal
}

/** Deletes a branch that is merged or no longer wanted. A host may forbid that, so a refusal is only a warning. */
export async function withdraw(
  work: SavedDelivery,
  proposal: RecordedProposal,
  { stop, log }: PushOptions,
): Promise<void> {
  const branch = branchOf(work, stop)
  try {
    const tip = await ownTip(branch, await branch.fetchHead(), proposal)
    if (tip === undefined) return
    await branch.replace(proposal.branch, null, tip)
    log(`deleted branch ${proposal.branch}, which was at ${shortCommit(tip)}`)
  } catch (thrown) {
    if (isOutage(thrown)) throw thrown
    log(`warning: cannot delete branch ${proposal.branch}: ${(thrown as Error).message}`)
  }
}

/** Returns the head of the proposal's branch. Throws if replacing it would lose someone else's work. */
async function ownTip(branch: BranchFolder, at: FolderSnapshot, { branch: name, pushed }: RecordedProposal) {
  const tip = await branch.headOf(name)
  if (tip === undefined || tip === pushed?.commit || !(await branch.hasOtherWork(at, name, tip))) return tip
  throw failure({
    summary: `branch ${name} may have unmerged changes outside the deployment's folder: merge or delete that branch`,
  })
}

/** See `Engine.merges`. It has no timeout, because a review can take days. */
export async function waitForMerge(
  engineContext: EngineContext,
  onCheck: (problem?: string) => void,
): Promise<void> {
  const { stop, stateFile, module, shared } = engineContext
  const saved = await readJson<SavedDelivery>(workFileOf(engineContext))
  const proposal = (await readJson<DeliveryState>(stateFile))?.proposal
  if (saved === undefined || proposal === undefined)
    throw failure({ summary: 'this runner has lost its record of the pushed branch' })
  const work = mapPaths(saved, file => resolve(module, file))
  const branch = branchOf(work, stop)
  const poll = RepositoryPoll.join(shared, work)
  const polled = branchOf({ ...work, copyFolder: poll.copyFolder }, stop)
  let checked = fingerprintOf(Object.entries(work.files).map(([name, { seen }]) => [name, seen]))
  const check = async (): Promise<boolean> => {
    const heads = await poll.next(stop)
    const [head, isOpen] = [heads.get(work.delivery.branch), heads.has(proposal.branch)]
    return inTurn(async () => {
      const files = head === undefined ? [] : [...(await polled.snapshotAt(head)).files]
      const found = fingerprintOf(files.map(([name, { id }]) => [name, id]))
      // Only a change of its own folder or branch costs a deployment a connection.
      if (isOpen && found === checked) return false
      if (await isMerged(work, branch, proposal, isOpen)) return true
      checked = found
      return false
    }, stop)
  }
  try {
    for (;;)
      try {
        if (await check()) return
        onCheck()
      } catch (thrown) {
        if (thrown instanceof EngineFailure || stop.aborted) throw thrown
        onCheck((thrown as Error).message)
      }
  } finally {
    poll.leave()
  }
}

/** Identifies a folder's content by the name and blob of each file. A null blob means no file. */
function fingerprintOf(files: readonly (readonly [string, string | null])[]): string {
  return digestOf(Object.fromEntries(files.filter(([, id]) => id !== null)))
}

/** Throws if no merge can deliver the planned files any more. */
async function isMerged(
  work: SavedDelivery,
  branch: BranchFolder,
  proposal: RecordedProposal,
  isOpen: boolean,
): Promise<boolean> {
  const { branch: target, folder } = work.delivery
  const lacking = [...(await textsToWrite(work, branch, await branch.fetchHead())).keys()]
  if (lacking.length === 0) return true
  if (proposal.pushed?.names.some(name => !lacking.includes(name)))
    throw failure({
      file: `${folder}/${lacking[0]}`,
      summary: `${target} has only a part of branch ${proposal.branch}, without the change of this file`,
    })
  if (isOpen) return false
  throw failure({ summary: `branch ${proposal.branch} was deleted, and ${target} does not have its files` })
}

/** Runs `check` when a slot is free. A stop does not wait for the slot, which a hung host may hold for minutes. */
async function inTurn(check: () => Promise<boolean>, stop: AbortSignal): Promise<boolean> {
  stop.throwIfAborted()
  const ended = new AbortController()
  let started: Promise<boolean> | undefined
  const turn = checks.run(async () => stop.aborted || (started = check()))
  await Promise.race([turn, once(stop, 'abort', { signal: ended.signal })]).finally(() => ended.abort())
  await started
  stop.throwIfAborted()
  return turn
}
