import { useMemo, useState } from 'preact/hooks'
import type { DiffView } from '../../../core/contract/views.ts'
import type { RequestView } from '../../../core/contract/request-views.ts'
import { redactText } from '../../../core/manifest/detect-secrets.ts'
import { useAll } from '../../app/list.ts'
import { send } from '../../data/api.ts'
import { useResource } from '../../data/resource.ts'
import { useUnsavedInput } from '../../data/unsaved-input.ts'
import { Action, LiveOnly } from '../../parts/action.tsx'
import { Redacted } from '../../parts/redacted.tsx'
import { EntryChanges } from '../../parts/diff.tsx'
import { Evidence } from '../../parts/evidence.tsx'
import { WithWarnings } from '../../parts/findings.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { LongTable } from '../../parts/table.tsx'
import { Status } from '../../parts/status.tsx'
import { Age, Time } from '../../parts/time.tsx'
import { Rehearsal } from '../config/rehearsal.tsx'
import { useSetPage } from '../config/set-page.ts'
import { layersOf, useAffectedGroups } from '../groups/affected-groups.ts'
import { EditRequest, RequestedChange } from './requested-edits.tsx'
import { GroupEffects } from '../../parts/group-effects.tsx'

export function RequestsPage() {
  const requests = useAll<RequestView>('/requests')
  return (
    <>
      <Heading title="Requests" />
      <Loaded of={requests}>
        {({ items, next }) => (
          <>
            <RequestsToReview />
            <Panel title="All requests">
              <RequestTable
                caption="Requests, newest first"
                empty="No change requests yet. A Namespace that requires approvals accepts changes only through a request."
                requests={items}
                statesOf={one => [shownState(one)]}
                isAll={next === null}
              />
            </Panel>
          </>
        )}
      </Loaded>
    </>
  )
}

/** Lists the requests that this user can review. Renders nothing if there are none. */
function RequestsToReview() {
  const waiting = useAll<RequestView>('/requests?state=pending-review')
  const mine = (waiting.data?.items ?? []).filter(
    ({ unless: disabledReason }) => disabledReason?.approve === undefined,
  )
  if (mine.length === 0) return null
  return (
    <Panel title="To review" aside={<a href="/requests">All requests</a>}>
      <RequestTable
        caption="Requests that need your review"
        empty=""
        requests={mine}
        isAll={waiting.data?.next === null}
        prefix="review-"
        pageRows={10}
      />
    </Panel>
  )
}

interface RequestTableProps {
  readonly caption: string
  readonly empty: string
  readonly requests: readonly RequestView[]
  readonly isAll: boolean
  readonly statesOf?: (request: RequestView) => readonly string[]
  readonly prefix?: string
  readonly pageRows?: number
}

function RequestTable({ requests, ...table }: RequestTableProps) {
  return (
    <LongTable
      {...table}
      keyOf={({ id }) => id}
      searchTextOf={one =>
        [one.id, titleOf(one), ...Object.keys(one.base), shownState(one), one.author].join(' ')
      }
      rows={requests}
      columns={[
        { title: 'Request', cell: one => <a href={`/requests/${one.id}`}>{titleOf(one)}</a> },
        { title: 'State', cell: one => <Status is={shownState(one)} /> },
        { title: 'Approvals', cell: ({ approvals, needed }) => `${approvals.length} of ${needed}` },
        { title: 'By', cell: ({ author }) => author },
        { title: 'Updated', cell: ({ changedAt }) => <Age at={changedAt} /> },
      ]}
    />
  )
}

function shownState({ state, undoneBy }: RequestView): string {
  return undoneBy === undefined ? state : 'undone'
}

function titleOf({ title, base }: RequestView): string {
  return title === '' ? Object.keys(base).join(', ') : title
}

export function RequestPage({ id }: { readonly id: string }) {
  const request = useResource<RequestView>(`/requests/${encodeURIComponent(id)}`)
  return (
    <Loaded of={request}>
      {found => (
        <>
          <Heading title={titleOf(found)} kind="request">
            <Status is={shownState(found)} />
          </Heading>
          <p>
            By {found.authors.join(', ')}, <Time at={found.createdAt} />.{' '}
            {found.job !== undefined && <a href={`/jobs/${found.job}`}>View job</a>}
          </p>
          {found.undoneBy !== undefined && (
            <p class="note warn">
              This request was published, and <a href={`/jobs/${found.undoneBy}`}>a later job</a> undid it.
            </p>
          )}
          {found.reason !== undefined && found.reason !== found.decisions?.at(-1)?.reason && (
            <p class="note warn">{found.reason}</p>
          )}
          {found.allowJump !== undefined && (
            <p class="note warn">This request allows a jump in the size of {found.allowJump.join(', ')}.</p>
          )}
          {found.force && <p class="note warn">This request may remove nodes on which processes run.</p>}
          {found.problems.map(({ pointer = '', message }) => (
            <p class="note bad" key={`${pointer}${message}`}>
              {pointer} {message}
            </p>
          ))}
          <LiveOnly>
            {isOpen(found) && found.plan.digest !== null ? (
              <Effect request={found} />
            ) : (
              <Content request={found} />
            )}
          </LiveOnly>
          {found.evidence !== undefined && (
            <Panel title="Where the values ran">
              <Evidence evidence={found.evidence} />
            </Panel>
          )}
          <Approvals request={found} />
          {isOpen(found) && <Steps request={found} />}
        </>
      )}
    </Loaded>
  )
}

function isOpen({ state }: RequestView): boolean {
  return state !== 'published' && state !== 'withdrawn'
}

/** Shows what publishing would change, the affected groups and a rehearsal. */
function Effect({ request }: { readonly request: RequestView }) {
  const diff = useResource<DiffView>(
    `/requests/${encodeURIComponent(request.id)}/diff?review=${request.review}`,
  )
  const reach = useAffectedByRequest(request)
  const [only] = request.changes.length === 1 ? request.changes : []
  const set = useSetPage(only?.path, only?.from)
  return (
    <Panel title="Changes">
      <Loaded of={diff}>
        {found => (
          <WithWarnings of={found}>
            {[
              ...found.sets.map(({ path, changes }) => ({ address: path, changes })),
              ...(found.documents ?? []),
            ].map(({ address, changes }) => (
              <section key={address}>
                <h3>{address}</h3>
                <EntryChanges changes={changes} />
              </section>
            ))}
            <GroupEffects diff={found} />
          </WithWarnings>
        )}
      </Loaded>
      {request.documents !== undefined && <Manifests text={request.documents} />}
      <p>{reach}</p>
      {only !== undefined && set.data !== undefined && <Rehearsal set={set.data} change={only} />}
    </Panel>
  )
}

/** Shows what a closed or invalid request asked for. */
function Content({ request }: { readonly request: RequestView }) {
  const { changes, documents } = request
  if (changes.length === 0 && documents === undefined) return null
  return (
    <Panel title="Changes">
      {changes.map(change => (
        <RequestedChange key={change.path} {...{ request, change }} />
      ))}
      {documents !== undefined && <Manifests text={documents} />}
    </Panel>
  )
}

function Manifests({ text }: { readonly text: string }) {
  const redacted = useMemo(() => redactText(text), [text])
  const whole = <pre class="manifests">{text}</pre>
  return (
    <details open>
      <summary>Manifests</summary>
      {redacted === text ? (
        whole
      ) : (
        <Redacted name="secrets in the manifests" placeholder={<pre class="manifests">{redacted}</pre>}>
          {whole}
        </Redacted>
      )}
    </details>
  )
}

function useAffectedByRequest({ base }: RequestView): string {
  return useAffectedGroups(
    group => `group/${group.name}` in base || layersOf(group).some(path => path in base),
  ).text
}

function Approvals({ request: { approvals, needed, decisions = [] } }: { readonly request: RequestView }) {
  // An approval from before an upgrade has no decision.
  const unlisted = approvals.filter(({ by, at }) => !decisions.some(one => one.by === by && one.at === at))
  const all: typeof decisions = [
    ...unlisted.map(({ by, at }) => ({ outcome: 'approved' as const, by, at })),
    ...decisions,
  ]
  return (
    <Panel title="Approvals">
      <p>
        {approvals.length} of {needed}
      </p>
      <ul class="plain">
        {all.map(({ outcome, by, at, reason }) => (
          <li key={`${outcome} ${by} ${at}`}>
            <Status is={outcome} /> {by} <Time at={at} /> {reason !== undefined && <q>{reason}</q>}{' '}
            {outcome === 'approved' && !approvals.some(one => one.by === by && one.at === at) && (
              <span class="quiet">no longer counts</span>
            )}
          </li>
        ))}
      </ul>
    </Panel>
  )
}

/** Each action shows why it is unavailable, as far as the page knows. Central makes the final decision. */
function Steps({ request }: { readonly request: RequestView }) {
  const { id, state, plan, review, unless: disabledReason = {} } = request
  const [reason, setReason] = useState('')
  useUnsavedInput(reason !== '')
  const reasonBody = reason === '' ? {} : { reason }
  const isReviewed = state === 'pending-review' || state === 'approved'
  const reach = useAffectedByRequest(request)
  const quoted = reason === '' ? '' : ` --reason '${reason.replaceAll("'", `'\\''`)}'`
  const step = (verb: string, body: object, flags = '') => ({
    verb,
    object: 'this request',
    command: `konor request ${verb} ${id}${flags}`,
    act: () => send('POST', `/requests/${encodeURIComponent(id)}/${verb}`, { body }),
  })
  const wrongState = `the request’s state is ${state}`
  const unreviewed = isReviewed ? undefined : wrongState
  return (
    <Panel title="Actions">
      <label>
        Reason{' '}
        <input
          value={reason}
          maxLength={1_000}
          size={40}
          onInput={event => setReason(event.currentTarget.value)}
          placeholder="shown to reviewers and in the audit log"
        />
      </label>
      <div class="actions">
        {!isReviewed && (
          <Action
            {...step('submit', reasonBody)}
            disabledReason={
              disabledReason.submit ??
              (plan.digest === null && state === 'draft' ? 'the request has errors' : undefined)
            }
            effect="The request goes to the Namespace’s publishers for review."
          />
        )}
        <EditRequest request={request} />
        <Action
          {...step('approve', { ...reasonBody, review }, ` --review ${review}${quoted}`)}
          disabledReason={disabledReason.approve ?? unreviewed}
          effect={`You approve this exact plan. ${reach}`}
        />
        <Action
          {...step('publish', {})}
          disabledReason={disabledReason.publish ?? (state === 'approved' ? undefined : wrongState)}
          effect={reach}
        />
        <Action
          {...step('reject', reasonBody, quoted)}
          disabledReason={disabledReason.reject ?? unreviewed}
          effect="The request returns to its author and loses its approvals."
        />
        <Action
          {...step('withdraw', reasonBody, quoted)}
          isDestructive
          disabledReason={disabledReason.withdraw}
          effect="The request closes, and none of its changes are applied."
        />
      </div>
    </Panel>
  )
}
