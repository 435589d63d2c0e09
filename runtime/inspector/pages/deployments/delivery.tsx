import type { DeliveryView } from '../../../core/contract/deployment-views.ts'
import { Panel } from '../../parts/panel.tsx'
import { Reason } from '../../parts/status.tsx'
import { Time } from '../../parts/time.tsx'

/** Shows where a deployment's manifests are, and the status that Argo CD reported. */
export function Delivery({ of }: { readonly of: DeliveryView }) {
  const { source, url, branch, folder, commit, argocd, unwatched } = of
  return (
    <Panel title="GitOps delivery">
      <p>
        Manifests go to <code>{folder}</code> on branch <code>{branch}</code> of <code>{url}</code> (source{' '}
        {source}).
      </p>
      <p>
        {commit === undefined ? 'Nothing is committed yet' : 'Commit: '}
        {commit !== undefined && <code>{commit}</code>}. {unwatched}
      </p>
      {argocd !== undefined && (
        <p>
          Argo CD reported the Application <code>{argocd.application}</code> as <strong>{argocd.sync}</strong>
          {argocd.revision !== undefined && (
            <>
              {' '}
              at <code>{argocd.revision.slice(0, 12)}</code>
            </>
          )}{' '}
          and <strong>{argocd.health}</strong>. Last seen: <Time at={argocd.seenAt} />.{' '}
          <Reason text={argocd.message} />
        </p>
      )}
    </Panel>
  )
}
