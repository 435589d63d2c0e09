import { type EngineName, ENGINES } from '../actors/vocabulary/engine-plan.ts'
import { KonorError } from '../actors/vocabulary/errors/konor-error.ts'
import { findOnPath } from './engines/engine-process.ts'
import type { Engine } from './engines/engine.ts'
import { hasApplyProgram } from './engines/kubernetes/cluster-engine.ts'
import { helmEngine } from './engines/kubernetes/helm.ts'
import { crossplaneEngine, kubernetesEngine } from './engines/kubernetes/kubernetes.ts'
import { scriptEngine } from './engines/script.ts'
import { findTerraform, terraformEngine } from './engines/terraform.ts'

/** The engines of these names. Throws `KONOR_CLI_USAGE` for one that is unknown, or not installed. */
export function enginesNamed(names: readonly string[]): ReadonlyMap<EngineName, Engine> {
  const engines = names.map((given): [EngineName, Engine] => {
    const name = ENGINES.find(one => one === given)
    if (name !== undefined) return [name, engineNamed(name)]
    const message = `--engine: expected one of ${ENGINES.join(', ')}, got ${JSON.stringify(given)}`
    throw new KonorError('KONOR_CLI_USAGE', message)
  })
  return new Map(engines)
}

function engineNamed(name: EngineName): Engine {
  const refuse = (why: string): never => {
    throw new KonorError('KONOR_CLI_USAGE', `--engine ${name}: ${why}`)
  }
  const need = (program: string): string => findOnPath(program) ?? refuse(`${program} is not on the PATH`)
  if (name !== 'script' && name !== 'terraform' && !hasApplyProgram())
    refuse('the single file lacks this engine; use the package or the image konorkestra')
  switch (name) {
    case 'script':
      return scriptEngine
    case 'terraform':
      return terraformEngine(findTerraform() ?? refuse('neither tofu nor terraform is on the PATH'))
    case 'helm':
      return helmEngine(need('helm'), need('kubectl'))
    case 'kubernetes':
      return kubernetesEngine(need('kubectl'))
    case 'crossplane':
      return crossplaneEngine(need('kubectl'))
  }
}
