import type { DeliveryView } from '../../../control/deployment-views.ts'
import { Panel } from '../../parts/panel.tsx'
import { Reason } from '../../parts/status.tsx'
import { Time } from '../../parts/time.tsx'

/** Where the manifests of a deployment are, and what Argo CD said of them. */
export function Delivery({ of }: { readonly of: DeliveryView }) {
  const { source, url, branch, folder, commit, argocd, unwatched } = of
  return (
    <Panel title="Delivery">
      <p>
        To <code>{folder}</code> on the branch <code>{branch}</code> of <code>{url}</code>, the source{' '}
        {source}.
      </p>
      <p>
        {commit === undefined ? 'Nothing is committed yet' : 'Its commit is '}
        {commit !== undefined && <code>{commit}</code>}. {unwatched}
      </p>
      {argocd !== undefined && (
        <p>
          The Application <code>{argocd.application}</code> of Argo CD was <strong>{argocd.sync}</strong>
          {argocd.revision !== undefined && (
            <>
              {' '}
              at <code>{argocd.revision.slice(0, 12)}</code>
            </>
          )}{' '}
          and <strong>{argocd.health}</strong>; seen: <Time at={argocd.seenAt} />.{' '}
          <Reason text={argocd.message} />
        </p>
      )}
    </Panel>
  )
}
