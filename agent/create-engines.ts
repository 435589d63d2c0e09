import { type EngineName, ENGINES } from '../actors/domain/engine-plan.ts'
import { KonorError } from '../actors/domain/errors/konor-error.ts'
import { ansibleFactory } from './engines/ansible/ansible.ts'
import { type ArgoRule, parseArgoRule } from './engines/deliver/argo-allow.ts'
import { withGitOpsDelivery } from './engines/deliver/gitops-delivery.ts'
import { renderChart, renderFolder } from './engines/deliver/render.ts'
import { findOnPath } from './engines/engine-process.ts'
import type { Engine, EngineFactory, EngineHost } from './engines/engine.ts'
import { hasApplyProgram } from './engines/kubernetes/cluster-engine.ts'
import { helmEngine } from './engines/kubernetes/helm.ts'
import { crossplaneEngine, kubernetesEngine } from './engines/kubernetes/kubernetes.ts'
import { pulumiFactory } from './engines/pulumi/pulumi.ts'
import { scriptEngine } from './engines/script.ts'
import { findTerraform, terraformEngine } from './engines/terraform/terraform.ts'

const engineFactories = (rules: readonly ArgoRule[]): Readonly<Record<EngineName, EngineFactory>> => ({
  terraform: ({ refuse }) =>
    terraformEngine(findTerraform() ?? refuse('neither tofu nor terraform is on the PATH')),
  script: () => scriptEngine,
  helm: requiringApplyProgram(({ requireProgram }) =>
    withGitOpsDelivery(
      helmEngine(requireProgram('helm'), requireProgram('kubectl')),
      requireProgram('kubectl'),
      renderChart(requireProgram('helm')),
      rules,
    ),
  ),
  kubernetes: requiringApplyProgram(({ requireProgram }) =>
    withGitOpsDelivery(
      kubernetesEngine(requireProgram('kubectl')),
      requireProgram('kubectl'),
      renderFolder,
      rules,
    ),
  ),
  crossplane: requiringApplyProgram(({ requireProgram }) => crossplaneEngine(requireProgram('kubectl'))),
  pulumi: pulumiFactory,
  ansible: ansibleFactory,
})

/** Creates the engines with these names. Throws `KONOR_CLI_USAGE` if one is unknown or not installed. */
export function createEngines(
  names: readonly string[],
  argoRules: readonly string[] = [],
): ReadonlyMap<EngineName, Engine> {
  const factories = engineFactories(argoRules.map(parseArgoRule))
  const engines = names.map((given): [EngineName, Engine] => {
    const name = ENGINES.find(one => one === given)
    if (name !== undefined && argoRules.length > 0 && name !== 'helm' && name !== 'kubernetes')
      engineHostFor(name).refuse(
        'it could create Applications that bypass --argocd-allow. Run this engine on another agent',
      )
    if (name !== undefined) return [name, factories[name](engineHostFor(name))]
    const message = `--engine: expected one of ${ENGINES.join(', ')}, got ${JSON.stringify(given)}`
    throw new KonorError('KONOR_CLI_USAGE', message)
  })
  return new Map(engines)
}

function engineHostFor(name: EngineName): EngineHost {
  const refuse = (why: string): never => {
    throw new KonorError('KONOR_CLI_USAGE', `--engine ${name}: ${why}`)
  }
  return { refuse, requireProgram: program => findOnPath(program) ?? refuse(`${program} is not on the PATH`) }
}

/** Wraps engines whose apply step is a script in this package. */
function requiringApplyProgram(make: EngineFactory): EngineFactory {
  return machine =>
    hasApplyProgram()
      ? make(machine)
      : machine.refuse(
          'the single-file binary does not include this engine. Use the konorkestra package or container image',
        )
}
