// `konor rollout promote` for a group. With `--all`, it promotes each wave as soon as central allows that.

import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { RemoteError } from '../client/remote-error.ts'
import { statusOf } from '../core/contract/group-status.ts'
import type { GroupView, JobView } from '../core/contract/views.ts'
import { type Client, jsonBody, retryingClient } from './client/client.ts'
import { groupRoute } from './client/routes.ts'
import { finishWrite } from './follow-job.ts'
import { createTimeoutCheck } from './follow-timeout.ts'
import { skippedBakeWarning } from './output/skipped-bake.ts'
import type { Session } from './session.ts'
import { sleep } from './sleep.ts'

const POLL_MS = 500

/** Central refuses a promotion unless the rollout is still there. */
interface Position {
  readonly revision?: number | undefined
  readonly wave?: number | undefined
}

export interface PromoteOptions extends Position {
  readonly all?: true
  readonly wait?: boolean
}

export async function promoteGroup(session: Session, group: string, options: PromoteOptions): Promise<void> {
  const client = session.client()
  if (options.all) return promoteAll(session, client, group, options)
  const warning = await skippedBakeWarning(client, group)
  const job = await promote(client, group, options)
  if (warning !== undefined) session.io.note(warning)
  await finishWrite(session, client, job, options)
}

function promote(client: Client, group: string, { revision, wave }: Position): Promise<JobView> {
  return client.write<JobView>('POST', `${groupRoute(group)}/rollout/promote`, {
    ...(wave !== undefined && { body: jsonBody({ wave }) }),
    ...(revision !== undefined && { headers: { 'if-match': `"${revision}"` } }),
  })
}

/** Ends with the rollout that it found, so it never promotes a later change. */
async function promoteAll(
  session: Session,
  client: Client,
  name: string,
  options: PromoteOptions,
): Promise<void> {
  const reads = retryingClient(client, session.io, session.timeoutMs)
  const isTimedOut = createTimeoutCheck(session.timeoutMs)
  const read = (): Promise<GroupView> => reads.get<GroupView>(groupRoute(name))
  let group = await read()
  const { revision = group.candidate?.revision } = options
  const id = group.rollout?.job
  // Central's refusal explains what the group does instead.
  if (revision === undefined || group.candidate?.revision !== revision || id === undefined)
    return void (await finishWrite(session, client, await promote(client, name, { revision }), options))
  for (; group.candidate?.revision === revision; group = await read()) {
    if (isTimedOut(group))
      throw new KonorError('KONOR_CLI_TIMED_OUT', `the rollout of group ${name} has not ended`, {
        help: `Its remaining waves keep their bakes. Check it with \`konor rollout status ${name}\`.`,
      })
    const { actions = [], needsPerson, phase } = statusOf(group, 'rollout') ?? {}
    const wave = group.rollout?.wave?.index
    if (actions.includes('promote') || needsPerson === true || phase === 'frozen')
      try {
        await promote(client, name, { revision, wave })
        session.io.note(`${name}: promoted ${wave === undefined ? 'the rollout' : `wave ${wave}`}`)
      } catch (error) {
        if (!(error instanceof RemoteError) || positionOf(await read()) === positionOf(group)) throw error
      }
    await sleep(POLL_MS)
  }
  // Following the job reports a rollback.
  const wait = options.wait === true || (group.committed?.revision ?? 0) !== revision
  await finishWrite(session, client, await reads.get<JobView>(`/api/v1/jobs/${id}`), { wait })
}

/** A rollout may advance automatically between a read and its promotion. */
function positionOf(group: GroupView): string {
  return [group.candidate?.revision, group.rollout?.wave?.index, statusOf(group, 'rollout')?.actions].join(
    ' ',
  )
}
