import type { Engine } from '../engine.ts'
import { clusterEngine, type Planned, type Planning } from './cluster-engine.ts'
import { destroying, leftOver, type Owner, owns, placed, refuseForeign, stepsTo } from './compare.ts'
import { filesIn, manifestsOf } from './manifests.ts'
import { addressOf, failure } from './objects.ts'
import { awaitedOf } from './readiness.ts'

/** The annotation that says which deployment an object belongs to. */
export const PATH_ANNOTATION = 'konorkestra/path'

/** A folder of manifests, applied on the server. */
export function kubernetesEngine(kubectl: string): Engine {
  return clusterEngine(kubectl, '10m', planFolder)
}

/** A folder with one composite resource. A cloud takes its time to make a database. */
export function crossplaneEngine(kubectl: string): Engine {
  return clusterEngine(kubectl, '1h', async planning => {
    const planned = await planFolder(planning)
    const { length } = planned.awaited
    if (length > 1)
      throw failure({ summary: `expected one composite resource, and the folder has ${length} objects` })
    const awaited = planned.awaited.map(({ object, conditions }) => ({
      object,
      conditions: ['Synced', 'Ready', ...conditions],
      isComposite: true,
    }))
    return { ...planned, awaited }
  })
}

async function planFolder({ place, isDestroy, cluster, names, state, seen }: Planning): Promise<Planned> {
  const owner: Owner = {
    home: names.namespace,
    // With a manager each, two deployments that make one object at the same moment conflict at the annotation.
    manager: `konor-${names.name}`,
    annotations: { [PATH_ANNOTATION]: names.path },
    labels: {},
  }
  const given = isDestroy ? [] : manifestsOf(await filesIn(place.module), names, place.values)
  if (!isDestroy && given.length === 0)
    throw failure({ summary: 'the folder of the offer has no object in a file *.yaml, *.yml or *.json' })
  seen(given)
  const wanted = await placed(cluster, owner, given)
  const live = await cluster.get(wanted)
  refuseForeign(owner, live.values())
  seen(live.values())
  const leaving = await leftOver(cluster, state.objects, wanted)
  const why = isDestroy ? 'the deployment is deleted' : 'the offer has it no more'
  return {
    owner,
    steps: [
      ...(await stepsTo(cluster, owner, wanted, live)),
      ...leaving.filter(one => owns(owner, one)).map(one => destroying(one, why)),
    ],
    awaited: isDestroy ? [] : awaitedOf(wanted, place.options.ready ?? [], names.name),
    notes: leaving
      .filter(one => !owns(owner, one))
      .map(one => `${addressOf(one, owner.home)} stays: it belongs to this deployment no more`),
  }
}
