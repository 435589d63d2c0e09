import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { DeploymentView } from '../../../core/contract/deployment-views.ts'
import type { DiffView } from '../../../core/contract/reads.ts'
import type { JobView } from '../../../core/contract/views.ts'
import { useList } from '../../app/list.ts'
import { go } from '../../app/route.ts'
import { getJson, Problem, problemOf, send } from '../../data/api.ts'
import { createStore } from '../../data/store.ts'
import { Action, Copyable, useHindrance } from '../../parts/action.tsx'
import { EntryChanges } from '../../parts/diff.tsx'
import { deploymentHref, namesText } from '../../parts/words.ts'
import { EnginePlan } from '../deployments/engine-plan.tsx'
import type { Order } from './order.ts'
import { QuotasAt } from './quotas.tsx'

/** The job of the last order from this page. Its warnings come with the answer alone, and the next page shows them. */
export const lastOrdered = createStore<JobView | undefined>(undefined)

interface OrderReviewProps {
  readonly order: Order
  readonly command: string | undefined
  readonly before: DeploymentView | undefined
  readonly isReadable: boolean
  readonly refuse: (problem: Problem | undefined) => void
  /** What central said against the order. */
  readonly children: ComponentChildren
}

/** The plan of an order, the button that sends it, and the same order for a shell and for Git. */
export function OrderReview({ order, command, before, isReadable, refuse, children }: OrderReviewProps) {
  const { path } = order.metadata
  const { uses, for: groups = [] } = order.spec
  // Of those at a path or below it, the one at the path comes first.
  const first = useList<DeploymentView>(`/deployments?below=${encodeURIComponent(path || '/')}`, {}, 1)
  const there = first.data?.items.find(one => one.path === path)
  const [agreed, setAgreed] = useState(before)
  const isOther = there !== undefined && there.updatedAt !== agreed?.updatedAt
  const incomplete = path === '' ? 'the path is empty' : isReadable ? undefined : 'a field is invalid'
  const taken =
    before === undefined ? `${path} already exists` : 'the deployment changed while you were editing'
  const preview = usePreview(order, refuse)
  const noPlan = useHindrance(incomplete)
  const place = async (): Promise<void> => {
    try {
      await refuseUnseen(path, agreed)
      lastOrdered.set(await send<JobView>('POST', '/apply', { body: order }))
      go(deploymentHref(path))
      window.scrollTo(0, 0)
    } catch (thrown) {
      refuse(problemOf(thrown))
    }
  }
  return (
    <section aria-label="Review and deploy">
      {isOther && <InTheWay there={there} agree={before && (() => setAgreed(there))} />}
      {before === undefined && <QuotasAt {...{ path, uses }} />}
      {children}
      <div class="actions">
        <button
          type="button"
          aria-disabled={noPlan !== undefined || preview.isAsking}
          title={noPlan}
          onClick={() =>
            noPlan === undefined
              ? preview.ask()
              : refuse(new Problem(0, { title: `Cannot create a plan: ${noPlan}.` }))
          }
        >
          Preview plan
        </button>
        <Action
          verb="deploy"
          object={`${uses} at ${path}`}
          unless={incomplete ?? (isOther ? taken : undefined)}
          command={command}
          effect={<DeployEffect groups={groups} />}
          act={place}
        />
      </div>
      <div role="status">
        {preview.isAsking && <p class="quiet">Planning…</p>}
        {preview.diff !== undefined && <Preview diff={preview.diff} isChange={before !== undefined} />}
      </div>
      {command !== undefined && (
        <>
          <h3>CLI command</h3>
          <Copyable text={command} />
        </>
      )}
      {isReadable && <AsYaml order={order} />}
    </section>
  )
}

function DeployEffect({ groups }: { readonly groups: readonly string[] }) {
  return (
    <p>
      The runner creates a new plan and applies it. A plan that destroys or replaces resources waits for
      approval.{' '}
      {groups.length === 0
        ? 'No group receives the outputs.'
        : `The outputs roll out to ${namesText(groups)}.`}
    </p>
  )
}

interface InTheWayProps {
  readonly there: DeploymentView
  /** Left out for a new order, which never takes the place of another. */
  readonly agree: (() => void) | undefined
}

function InTheWay({ there, agree }: InTheWayProps) {
  if (agree === undefined)
    return (
      <p class="note warn" role="status">
        {there.by} has already deployed {there.uses} at {there.path}. Choose another path, or{' '}
        <a href={`${deploymentHref(there.path)}?change=1`}>edit that deployment</a>.
      </p>
    )
  return (
    <div class="note warn" role="status">
      <p>
        While you were editing, {there.by} changed the inputs to <code>{JSON.stringify(there.with)}</code>{' '}
        (groups: {namesText(there.for) || 'none'}). Your edit would overwrite that change.
      </p>
      <button type="button" onClick={agree}>
        Overwrite
      </button>
    </div>
  )
}

/** What the page shows may be seconds old. */
async function refuseUnseen(path: string, agreed: DeploymentView | undefined): Promise<void> {
  const now = await getJson<DeploymentView>(deploymentHref(path)).catch((thrown: unknown) => {
    // A path that is none is refused by the order itself, at its field.
    if (thrown instanceof Problem && (thrown.status === 404 || thrown.status === 400)) return undefined
    throw thrown
  })
  if (now !== undefined && now.updatedAt !== agreed?.updatedAt)
    throw new Problem(409, {
      title: `${now.by} deployed to ${path} while you were editing. Your change was not submitted.`,
    })
}

/** A plan is shown only beside the order that it was made for. */
function usePreview(order: Order, refuse: OrderReviewProps['refuse']) {
  const of = JSON.stringify(order)
  const [asked, setAsked] = useState<{ readonly of: string; readonly diff?: DiffView }>()
  const isAsking = asked?.of === of && asked.diff === undefined
  const ask = async (): Promise<void> => {
    if (isAsking) return
    const question = { of }
    setAsked(question)
    refuse(undefined)
    try {
      const diff = await send<DiffView>('POST', '/diff', { body: order })
      setAsked(now => (now === question ? { of, diff } : now))
    } catch (thrown) {
      setAsked(now => (now === question ? undefined : now))
      refuse(problemOf(thrown))
    }
  }
  return { ask, isAsking, diff: asked?.of === of ? asked.diff : undefined }
}

function Preview({ diff, isChange }: { readonly diff: DiffView; readonly isChange: boolean }) {
  const [plan] = diff.deployments ?? []
  const denied = plan === undefined || 'unplanned' in plan ? [] : (plan.denied ?? [])
  const changes = (diff.documents ?? []).flatMap(one => one.changes)
  return (
    <section class="review">
      <h3>Plan</h3>
      {plan === undefined || 'unplanned' in plan ? (
        <p class="note warn">No plan is available: {plan?.unplanned ?? 'central did not run an engine'}.</p>
      ) : (
        <EnginePlan plan={plan} />
      )}
      {[...denied, ...(diff.warnings ?? [])].map(warning => (
        <p class="note warn" key={warning}>
          {warning}
        </p>
      ))}
      {isChange && changes.length > 0 && (
        <>
          <h3>Manifest changes</h3>
          <EntryChanges changes={changes} />
        </>
      )}
    </section>
  )
}

function AsYaml({ order }: { readonly order: Order }) {
  const [yaml, setYaml] = useState<{ stringify(value: unknown): string }>()
  // Loaded here, since no other page needs its 30 kB. Until then it is JSON, which is YAML too.
  useEffect(() => void import('yaml').then(setYaml, () => undefined), [])
  return (
    <>
      <h3>
        Manifest for Git or <code>konor apply -f</code>
      </h3>
      <Copyable name="the YAML" text={yaml?.stringify(order) ?? JSON.stringify(order, null, 2)} />
    </>
  )
}
