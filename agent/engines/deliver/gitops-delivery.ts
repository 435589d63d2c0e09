import process from 'node:process'
import { fileURLToPath } from 'node:url'
import type { Delivery } from '../../../actors/domain/delivery.ts'
import type { Diagnostic } from '../../../actors/domain/engine-plan.ts'
import { type Engine, EngineFailure } from '../engine.ts'
import { commandRunnerFor } from '../kubernetes/cluster-engine.ts'
import { Cluster } from '../kubernetes/cluster.ts'
import { failure } from '../kubernetes/objects.ts'
import { inspectCluster } from '../kubernetes/saved-apply.ts'
import { reportsOutage } from './application.ts'
import { type ArgoRule, refuseDisallowed } from './argo-allow.ts'
import { planDelivery } from './plan.ts'
import { MERGE_EXIT_CODE, waitForMerge } from './proposal.ts'
import type { Render } from './render.ts'
import { readJson, observedFileOf, type SavedDelivery, workFileOf } from './saved-delivery.ts'

const PROGRAM = fileURLToPath(new URL('./deliver-main.js', import.meta.url))

/** Wraps a Kubernetes engine, so that it commits the rendered manifests to Git if the offer has `deliver`. */
export function withGitOpsDelivery(
  plain: Engine,
  kubectl: string,
  render: Render,
  rules: readonly ArgoRule[] = [],
): Engine {
  return {
    ...plain,
    async plan(engineContext, isDestroy) {
      const { deliver } = engineContext.options
      if (!isDestroy) refuseDisallowed(rules, engineContext.path, deliver)
      const flag = (['replace', 'adopt'] as const).find(name => (engineContext.flags[name]?.length ?? 0) > 0)
      if (deliver && flag)
        throw failure({ summary: `--${flag} does not work with deliver, which only commits files` })
      return deliver
        ? planDelivery(engineContext, deliver, isDestroy, { kubectl, render }).catch((thrown: unknown) => {
            throw thrown instanceof EngineFailure ? failure(...thrown.diagnostics.map(markOutage)) : thrown
          })
        : plain.plan(engineContext, isDestroy)
    },
    applyCommand: (engineContext, isDestroy) =>
      engineContext.options.deliver
        ? { file: process.execPath, args: [PROGRAM, workFileOf(engineContext)], cwd: engineContext.module }
        : plain.applyCommand(engineContext, isDestroy),
    diagnostics(engineContext, lines, code) {
      const found = plain.diagnostics(engineContext, lines, code)
      return engineContext.options.deliver ? found.map(markOutage) : found
    },
    async outputs(engineContext) {
      if (engineContext.options.deliver === undefined) return plain.outputs(engineContext)
      const work = await readJson<SavedDelivery>(workFileOf(engineContext))
      if (work === undefined) throw failure({ summary: 'cannot read outputs without a plan' })
      const { outputs, lacking } = await inspectCluster(
        new Cluster(kubectl, commandRunnerFor(engineContext)),
        {
          ...work,
          awaited: [],
        },
      )
      if (lacking.length > 0) throw failure(...lacking.map(({ address, why }) => ({ address, summary: why })))
      return outputs
    },
    delivery: engineContext => readJson<Delivery>(observedFileOf(engineContext)),
    merges: {
      isAwaited: ({ options }, code) => options.deliver?.branch !== undefined && code === MERGE_EXIT_CODE,
      wait: waitForMerge,
    },
  }
}

/** The host can also go down between the runner's push and Argo CD's fetch. */
function markOutage(diagnostic: Diagnostic): Diagnostic {
  return reportsOutage(diagnostic.summary) ? { ...diagnostic, isOutage: true } : diagnostic
}
