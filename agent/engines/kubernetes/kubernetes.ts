import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import type { Engine } from '../engine.ts'
import { clusterEngine, type Planned, type Planning } from './cluster-engine.ts'
import { findObsoleteObjects, type Owner, owns, withNamespaceAndOwner, refuseForeign } from './compare.ts'
import { filesIn, manifestsOf } from './manifests.ts'
import { addressOf, failure, idOf, isSecret } from './objects.ts'
import { mergePlans, planNote, planDeletions, planSteps } from './plan-steps.ts'
import { resolveAwaitedObjects } from './readiness.ts'
import type { PlanNote } from '../../../actors/domain/engine-plan.ts'

/** Identifies the deployment that owns an object. */
export const PATH_ANNOTATION = 'konorkestra/path'

/** Applies a folder of manifests with server-side apply. */
export function kubernetesEngine(kubectl: string): Engine {
  return clusterEngine(kubectl, '10m', planFolder)
}

const COMPOSITION_NOTE: PlanNote = {
  kind: 'warning',
  text: 'The plan shows only the composite resource. Its composition may replace or delete composed resources without an approval.',
}

/** Applies a folder with one composite resource. The timeout is long because clouds provision databases slowly. */
export function crossplaneEngine(kubectl: string): Engine {
  return clusterEngine(kubectl, '1h', async planning => {
    const planned = await planFolder(planning)
    const { length } = planned.awaited
    if (length > 1)
      throw failure({ summary: `expected one composite resource, but the folder has ${length} objects` })
    const awaited = planned.awaited.map(one => ({
      ...one,
      conditions: ['Synced', 'Ready', ...one.conditions],
      isComposite: true,
    }))
    const isUpdate = planned.steps.some(({ action }) => action === 'change')
    return { ...planned, awaited, notes: [...planned.notes, ...(isUpdate ? [COMPOSITION_NOTE] : [])] }
  })
}

async function planFolder(planning: Planning): Promise<Planned> {
  const { engineContext, isDestroy, cluster, names, state, recordSecretsOf } = planning
  const owner: Owner = {
    home: names.namespace,
    // Each deployment has its own field manager, so two that create the same object concurrently conflict on the
    // annotation.
    manager: `konor-${names.name}`,
    annotations: { [PATH_ANNOTATION]: names.path },
    labels: {},
  }
  const given = isDestroy ? [] : manifestsOf(await filesIn(engineContext.module), names, engineContext.values)
  if (!isDestroy && given.length === 0)
    throw failure({ summary: "the offer's folder has no objects in *.yaml, *.yml or *.json files" })
  recordSecretsOf(given)
  const wanted = await withNamespaceAndOwner(cluster, owner, given)
  const live = await cluster.get(wanted)
  refuseForeign(owner, live.values())
  recordSecretsOf(live.values())
  const leaving = await findObsoleteObjects(cluster, state.objects, wanted)
  const why = isDestroy ? 'the deployment is deleted' : 'removed from the offer'
  const inputs = digestOf(JSON.stringify(wanted))
  const [previous, isRepair] = [state.applied ?? [], state.inputs === inputs]
  const replace = isDestroy ? [] : (engineContext.flags.replace ?? [])
  const made = await planSteps(planning, { owner, wanted, live, previous, isRepair, replace })
  const deletions = await planDeletions(
    planning,
    owner,
    leaving.filter(one => owns(owner, one)),
    why,
  )
  const notes = leaving
    .filter(one => !owns(owner, one))
    .map(one =>
      planNote('forget', addressOf(one, owner.home), 'is kept: it no longer belongs to this deployment'),
    )
  const unchanged = new Set(previous.map(one => JSON.stringify(one)))
  const reapplied = wanted
    .filter(one => live.has(idOf(one)) && one.kind !== 'Job' && !unchanged.has(JSON.stringify(one)))
    .filter(one => !made.steps.some(({ object }) => object === one))
  const applied = wanted.filter(one => !isSecret(one) && one.kind !== 'CustomResourceDefinition')
  return {
    ...mergePlans(made, deletions, { steps: [], notes }),
    owner,
    reapplied,
    record: isDestroy ? {} : { inputs, applied },
    awaited: isDestroy ? [] : resolveAwaitedObjects(wanted, engineContext.options.ready ?? [], names.name),
  }
}
