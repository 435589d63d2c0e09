import { useEffect, useState } from 'preact/hooks'
import { receiversOf, settingChanges } from '../../../core/contract/deployment-settings.ts'
import type { DeploymentSettings, DeploymentView } from '../../../core/contract/deployment-views.ts'
import type { ValidationView } from '../../../core/contract/platform-views.ts'
import { Problem, problemOf, send } from '../../data/api.ts'
import type { Store } from '../../data/store.ts'
import { namesText } from '../../parts/format-text.ts'
import { ProblemNotice } from '../../parts/panel.tsx'
import { RequestedSettings } from '../deployments/engine-plan.tsx'
import type { Order } from './order.ts'

interface DeployEffectProps {
  readonly order: Order
  readonly before: DeploymentView | undefined
  readonly isShown: Store<boolean>
}

/** Shows central's validation of an order, which runs no engine. */
export function DeployEffect({ order, before, isShown }: DeployEffectProps) {
  const [found, setFound] = useState<ValidationView | Problem>()
  useEffect(() => {
    const closed = new AbortController()
    const write = { body: { deployments: [{ ...order.metadata, ...order.spec }] }, signal: closed.signal }
    void send<ValidationView>('POST', '/validate-dependencies', write)
      .catch(problemOf)
      .then(result => {
        setFound(result)
        isShown.set(!closed.signal.aborted)
      })
    return () => {
      closed.abort()
      isShown.set(false)
    }
  }, [])
  if (found === undefined) return <p class="quiet">Loading…</p>
  if (found instanceof Problem) return <ProblemNotice problem={found} />
  if (!found.valid) {
    const errors = found.violations.map(({ pointer = '', message }) => `${pointer} ${message}`)
    return <ProblemNotice problem={{ message: 'Central will reject this deployment.', errors }} />
  }
  const groups = receiversOf({ ...found, for: order.spec.for ?? [] })
  return (
    <>
      <p>
        The runner creates a new plan and applies it. A plan that destroys or replaces resources waits for
        approval.{' '}
        {groups.length === 0
          ? 'No group that you can see receives the outputs.'
          : `The outputs roll out to ${namesText(groups)}.`}
      </p>
      {before && (
        <RequestedSettings
          changes={settingChanges(
            before.runningSettings ?? before,
            order.spec as Partial<DeploymentSettings>,
          )}
        />
      )}
    </>
  )
}
