// Connects a follower of `konor kube-sync` to central's API, with the options of the Git guide's pipeline.

import { isDeepStrictEqual } from 'node:util'
import type { Answer, FollowedSet, Progress } from '../../agent/kube-sync/follower.ts'
import { RemoteError, unlessMissing } from '../client/remote-error.ts'
import { isRetryable } from '../client/retry-rules.ts'
import { hasEnded } from '../core/contract/job-end.ts'
import type { RequestProgress, RequestView } from '../core/contract/request-views.ts'
import { SOURCES_MEDIA_TYPE } from '../core/contract/rest-terms.ts'
import type { SubmissionView } from '../core/contract/submission-views.ts'
import type { GroupView, JobView, PathView } from '../core/contract/views.ts'
import type { Client } from './client/client.ts'
import { groupRoute, jobRoute } from './client/routes.ts'
import type { Session } from './session.ts'
import { shellWord } from '../lib/text/shell-word.ts'
import { allowJumpFlags, refusedJumps } from './allow-jump.ts'

const PIPELINE = { keepEdits: true, request: true }

type Failure = Exclude<Answer, { is: 'accepted' }>

/** Each call opens a client, so a rotated key file takes effect. */
export function followedSet(session: Pick<Session, 'clientFor'>, group: string, path: string): FollowedSet {
  const route = `/api/v1/config${path}/`
  const head = async (): Promise<Record<string, unknown>> => {
    const rows = await session.clientFor({}).list<{ key: string; value: unknown }>(route)
    return Object.fromEntries(rows.map(({ key, value }) => [key, value]))
  }
  return {
    head,
    async apply(data, kept, { isWhole = false, redeliver, ...write }, original, beforeSend) {
      let isOutcomeUnknown = false
      try {
        const client = session.clientFor(write)
        const { sets } = await client.get<GroupView>(groupRoute(group))
        if (!sets.includes(path))
          return { is: 'refused', why: `it is no layer of the group ${group}. Add it to spec.sets` }
        const { labels, unrecorded } = (await unlessMissing(client.get<PathView>(route, { limit: 1 }))) ?? {}
        const entries = Object.fromEntries([
          ...Object.entries(data).filter(([key]) => !kept.includes(key)),
          ...Object.entries(kept.length === 0 ? {} : await head()).filter(([key]) => kept.includes(key)),
        ])
        // The original may be older than the values that edits have set.
        if (unrecorded === true && !isDeepStrictEqual(entries, await head()))
          return { is: 'unrecorded', why: 'its values are changing' }
        const manifest = {
          apiVersion: 'konorkestra/v1',
          kind: 'ConfigSet',
          metadata: { path, labels },
          spec: { entries },
        }
        const sources = [{ file: 'configmap.json', text: JSON.stringify(manifest) }]
        try {
          await beforeSend?.()
        } catch (thrown) {
          return { is: 'unreachable', why: (thrown as Error).message }
        }
        const made = await client.write<JobView | RequestView>('POST', '/api/v1/apply', {
          body: { type: SOURCES_MEDIA_TYPE, text: JSON.stringify({ sources }) },
          query: { ...PIPELINE, skipRejected: !isWhole, ...(redeliver && { redeliver }) },
          onOutcomeUnknown: () => (isOutcomeUnknown = true),
        })
        const name = `${'approvals' in made ? 'request' : 'job'}/${made.id}`
        return { is: 'accepted', name, warnings: made.warnings ?? [] }
      } catch (thrown) {
        const jumps = refusedJumps(thrown)
        if (jumps.length === 0) return { ...answerTo(thrown), isOutcomeUnknown }
        const refusal = await Promise.all([
          head(),
          session.clientFor({}).get<PathView>(route, { limit: 1 }),
        ]).then(([entries, { rules }]): Failure => {
          const change = {
            path,
            before: entries,
            after: data,
            kept,
            needsRequest: (rules?.approvals ?? 0) > 0,
          }
          const command = jumpCommand(original, change, jumps)
          return {
            is: 'refused',
            why: `${(thrown as Error).message}. If this is intended, run \`${command}\``,
          }
        }, answerTo)
        return { ...refusal, isOutcomeUnknown }
      }
    },
    async progress(name) {
      const [kind, id = ''] = name.split('/')
      const read = kind === 'job' ? jobProgress : requestProgress
      const found = await unlessMissing(read(session.clientFor({}), id).then(progress => ({ progress })))
      return found ? found.progress : failure('Unknown', `central no longer has ${name}`)
    },
  }
}

interface RefusedChange {
  readonly path: string
  readonly before: Readonly<Record<string, unknown>>
  readonly after: Readonly<Record<string, unknown>>
  readonly kept: readonly string[]
  readonly needsRequest: boolean
}

/** Returns the command that copies the refused keys from the ConfigMap. The follower's next attempt adopts them. */
function jumpCommand(
  { namespace, configMap }: Parameters<FollowedSet['apply']>[3],
  { path, before, after, kept, needsRequest }: RefusedChange,
  jumps: readonly string[],
): string {
  const isCounted = (key: string): boolean =>
    jumps.includes(path) && !kept.includes(key) && Object.hasOwn(before, key) !== Object.hasOwn(after, key)
  const keys = Object.keys({ ...before, ...after }).filter(key => jumps.includes(key) || isCounted(key))
  const write = (verb: string, words: readonly string[], names: readonly string[]): string =>
    [
      needsRequest ? `konor request create ${path} --submit` : `konor config ${verb} ${path}`,
      ...words,
      ...allowJumpFlags(jumps.filter(name => name === path || names.includes(name))),
    ].join(' ')
  const copies = keys
    .filter(key => Object.hasOwn(after, key))
    .map(key => {
      const template = shellWord(`go-template={{index .data "${key}"}}`)
      return `kubectl -n ${namespace} get configmap ${configMap} -o ${template} | ${write('set', [`${shellWord(key)}=@/dev/stdin`], [key])}`
    })
  const removed = keys.filter(key => !Object.hasOwn(after, key))
  const removals = removed.map(key => `${needsRequest ? '--remove ' : ''}${shellWord(key)}`)
  return [...copies, ...(removed.length > 0 ? [write('rm', removals, removed)] : [])].join(' && ')
}

function answerTo(thrown: unknown): Failure {
  const { message } = thrown as Error
  if (!(thrown instanceof RemoteError))
    return { is: isRetryable(thrown) ? 'unreachable' : 'refused', why: message }
  const { details = {}, retryable } = thrown.problem
  const causes = thrown.errors.map(one => one.message).filter(one => !message.includes(one))
  const why = [message, ...causes, thrown.help ?? []].flat().join('. ')
  // A central of 0.9.0 refuses the first manifest of a ConfigSet that only edits wrote.
  if ('unrecorded' in details) return { is: 'unrecorded', why }
  return { is: 'mitigation' in details ? 'overtaken' : retryable ? 'unreachable' : 'refused', why }
}

function failure(reason: string, message: string): Progress {
  return { reason, message, result: 'failed', isWarning: true }
}

/** A job can succeed while the groups lack a value that it only repeated. */
async function jobProgress(client: Client, id: string): Promise<Progress | undefined> {
  const job = await client.get<JobView>(jobRoute(id))
  const name = `job/${id}`
  if (job.needsPerson === true)
    return { ...failure('Paused', `${name} waits for a user. Run konor job show ${id}`), result: 'pending' }
  if (!hasEnded(job.state)) return undefined
  const { state, stopped, kept, lagging } = await client.get<SubmissionView>(`${jobRoute(id)}/submission`)
  if (state === 'pending') return undefined
  const texts = (state === 'stopped' ? stopped : [...kept, ...lagging]).map(({ text }) => text)
  const told = (text: string): string => [`${name} ${text}`, ...texts].join(': ')
  if (state === 'committed') {
    const outcome = { result: 'committed', ...(job.state !== 'succeeded' && { isReplaced: true }) } as const
    const successor = job.supersededBy ?? job.undoneBy
    if (successor !== undefined)
      return { reason: 'Replaced', message: told(`was replaced by job/${successor}`), ...outcome }
    const ending =
      job.state === 'succeeded' ? 'is committed' : 'did not succeed, but a later job is committed'
    return { reason: 'Committed', message: told(ending), ...outcome }
  }
  if (job.state === 'succeeded') return failure('Incomplete', told('succeeded, but a value is missing'))
  const isRolledBack = job.groups.some(({ outcome }) => outcome === 'rolled-back')
  return isRolledBack
    ? failure('RolledBack', told('was rolled back'))
    : failure('Stopped', told('was stopped'))
}

async function requestProgress(client: Client, id: string): Promise<Progress> {
  const route = `/api/v1/requests/${encodeURIComponent(id)}/progress`
  const { state, reason, job, successor } = await client.get<RequestProgress>(route)
  const name = `request/${id}`
  const waiting = (why: string, text: string): Progress => ({
    reason: why,
    message: `${name} ${text}`,
    result: 'pending',
  })
  if (successor !== undefined)
    return { reason: 'Replaced', message: `${name} was replaced by ${successor}`, result: 'failed' }
  if (job !== undefined) return { ...waiting('Published', `was published by job/${job}`), next: `job/${job}` }
  if (state === 'approved') return waiting('Approved', `is approved. Run konor request publish ${id}`)
  if (state === 'draft' || state === 'pending-review')
    return waiting('ApprovalRequested', `needs approval. Run konor request show ${id}`)
  const why = reason === undefined ? '' : `: ${reason}`
  return failure('NotApproved', `${name} is ${state}${why}. Edit the data, or run konor request submit ${id}`)
}
