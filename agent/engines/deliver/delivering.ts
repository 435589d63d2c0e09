import process from 'node:process'
import { fileURLToPath } from 'node:url'
import type { Delivery } from '../../../actors/vocabulary/delivery.ts'
import type { Engine } from '../engine.ts'
import { runIn } from '../kubernetes/cluster-engine.ts'
import { Cluster } from '../kubernetes/cluster.ts'
import { failure } from '../kubernetes/objects.ts'
import { inspectCluster } from '../kubernetes/work.ts'
import { type ArgoRule, refuseDisallowed } from './argo-allow.ts'
import { planDelivery } from './plan.ts'
import type { Render } from './render.ts'
import { readJson, seenFileOf, type Work, workFileOf } from './work.ts'

const PROGRAM = fileURLToPath(new URL('./deliver-main.js', import.meta.url))

/** Wraps a Kubernetes engine, so that it commits the rendered manifests to Git if the offer has `deliver`. */
export function delivering(
  plain: Engine,
  kubectl: string,
  render: Render,
  rules: readonly ArgoRule[] = [],
): Engine {
  return {
    ...plain,
    async plan(place, isDestroy) {
      const { deliver } = place.options
      if (!isDestroy) refuseDisallowed(rules, place.path, deliver)
      const flag = (['replace', 'adopt'] as const).find(name => (place.flags[name]?.length ?? 0) > 0)
      if (deliver && flag)
        throw failure({ summary: `--${flag} does not work with deliver, which only commits files` })
      return deliver
        ? planDelivery(place, deliver, isDestroy, { kubectl, render })
        : plain.plan(place, isDestroy)
    },
    applying: (place, isDestroy) =>
      place.options.deliver
        ? { file: process.execPath, args: [PROGRAM, workFileOf(place)], cwd: place.module }
        : plain.applying(place, isDestroy),
    async outputs(place) {
      if (place.options.deliver === undefined) return plain.outputs(place)
      const work = await readJson<Work>(workFileOf(place))
      if (work === undefined) throw failure({ summary: 'cannot read outputs without a plan' })
      const { outputs, lacking } = await inspectCluster(new Cluster(kubectl, runIn(place)), {
        ...work,
        awaited: [],
      })
      if (lacking.length > 0) throw failure(...lacking.map(({ address, why }) => ({ address, summary: why })))
      return outputs
    },
    delivery: place => readJson<Delivery>(seenFileOf(place)),
  }
}
