import type { ExecutionContext } from 'ava'
import { diagnosticText } from '../../../actors/domain/engine-plan.ts'
import type { Task } from '../../../runtime/network/links/runner-protocol.ts'
import { runnerOf } from '../conformance.test.kit.ts'
import { kubernetesEngine } from '../kubernetes/kubernetes.ts'
import { namesOf } from '../kubernetes/objects.ts'
import type { Report } from '../task-execution.ts'
import { withGitOpsDelivery } from './gitops-delivery.ts'
import { renderFolder } from './render.ts'
import { teamRepository } from './repository.test.kit.ts'

export const NAMES = namesOf('/db')
export const FILE = `apps/${NAMES.name}/configmap_${NAMES.name}.yaml`

/** Without Argo CD or outputs, no cluster is contacted, so kubectl is not needed. */
export function startDelivering(t: ExecutionContext) {
  const repository = teamRepository(t)
  const engine = withGitOpsDelivery(kubernetesEngine('/nowhere'), '/nowhere', renderFolder)
  const files = { 'map/map.yaml': 'apiVersion: v1\nkind: ConfigMap\ndata: { size: { $with: size } }\n' }
  const runner = runnerOf(t, 'kubernetes', engine, files)
  const plan = (size: string, more: Partial<Task> = {}, isRepair = false) =>
    runner.plan(
      { size },
      {
        module: 'map',
        options: { deliver: { git: 'team', path: '{name}' } },
        target: { url: repository.url, branch: 'main', path: 'apps', job: 'j', isRepair },
        ...more,
      },
    )
  return { ...runner, ...repository, plan }
}

export function errorOf({ result }: Report): string {
  return result?.is === 'failed' ? result.diagnostics.map(diagnosticText).join('\n') : JSON.stringify(result)
}
