import { Option } from 'commander'
import { RemoteError } from '../client/remote-error.ts'
import type { RequestView } from '../core/contract/request-views.ts'
import type { JobView } from '../core/contract/views.ts'
import { type Client, jsonBody } from './client/client.ts'
import { jobRoute } from './client/routes.ts'
import type { Edit } from './report-edit.ts'
import { absolute } from './resources/config-sets.ts'
import type { Session } from './session.ts'

/** The longest reason that central accepts. The job has the whole message. */
const REASON_LENGTH_MAX = 1_000

export function breakGlassOption(): Option {
  return new Option(
    '--break-glass',
    'with --urgent, also skip approvals; requires the admin role, and --message is the audited reason',
  ).conflicts(['ifVersion', 'supersede', 'ignoreRequests'])
}

/** Creates a change request for an edit, and publishes it urgently without approvals. Returns its job. */
export async function breakGlass(
  { io, settings }: Session,
  client: Client,
  { path, set, remove, seal, sealNew, unseal }: Edit,
  { from, force }: { readonly from: string | undefined; readonly force: boolean | undefined },
): Promise<JobView> {
  const change = { path: absolute(path), set, remove, seal, sealNew, unseal, from: from && Number(from) }
  // A draft is judged at the regular pace, so its problems need not stop an urgent publication.
  const draft = await client.post<RequestView>('/api/v1/requests', { changes: [change], emergency: true })
  const route = `/api/v1/requests/${draft.id}`
  const reason = Array.from((settings.text('message') ?? '').trim())
    .slice(0, REASON_LENGTH_MAX)
    .join('')
  // Any editor can change the draft between the two calls.
  const body = jsonBody({ breakGlass: reason, review: draft.review })
  const { job = '', warnings = [] } = await client
    .write<RequestView>('POST', `${route}/publish`, { body, query: { urgent: true, force } })
    .catch(async (error: unknown) => {
      const noteDraft = (): void => io.note(`check the request with: konor request show ${draft.id}`)
      if (error instanceof RemoteError && error.problem.status < 500)
        await client.post(`${route}/withdraw`, { reason: 'its publication failed' }).catch(noteDraft)
      else noteDraft()
      throw error
    })
  io.note(`published request/${draft.id} without approvals`)
  return { ...(await client.get<JobView>(jobRoute(job))), warnings: [...(draft.warnings ?? []), ...warnings] }
}
