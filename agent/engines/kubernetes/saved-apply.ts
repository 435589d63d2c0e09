import { nodeDisk } from '../../../runtime/lib/ports/node/node-disk.ts'
import { readIfExists } from '../engine-process.ts'
import type { Cluster } from './cluster.ts'
import type { Owner, Step } from './compare.ts'
import type { ContestedObject } from './field-managers.ts'
import { distinct, isSecret, type KubeObject, refOf, secretsIn } from './objects.ts'
import { type OutputSource, outputsOf } from './outputs.ts'
import { type AwaitedObject, pendingWaits } from './readiness.ts'
import type { Expansion } from './volume-claims.ts'

export const STALE = 'it has changed since the plan was created: retry to create a new plan'

/** A plan as saved for the process that applies it. It contains secrets. */
export interface SavedApply {
  readonly kubectl: string
  /** Relative to the module, in which the apply runs. The data directory may move while a plan awaits approval. */
  readonly stateFile: string
  readonly timeoutMs: number
  readonly owner: Owner
  readonly isNamespaceNew: boolean
  readonly steps: readonly Step[]
  readonly contested?: readonly ContestedObject[]
  readonly expansions?: readonly Expansion[]
  /** Objects that already have the desired values. The apply only takes ownership of their fields. */
  readonly reapplied?: readonly KubeObject[]
  /** Written to the state after a successful apply. */
  readonly record?: Pick<ClusterState, 'release' | 'inputs' | 'applied'>
  /** The objects of the deployment after the apply. */
  readonly awaited: readonly AwaitedObject[]
  readonly sources: readonly OutputSource[]
  /** Set if Helm performs the steps. */
  readonly helm?: HelmWork
}

export interface HelmWork {
  readonly file: string
  readonly release: string
  /** The newest revision at plan time, such as `3 deployed`. */
  readonly seen: string
  /** The action that precedes the upgrade. */
  readonly first: 'nothing' | 'unlock' | 'uninstall'
  /** The arguments of the upgrade. Null for a deletion, or if the release needs no new revision. */
  readonly upgrade: readonly string[] | null
  /** Objects that are removed from the release but stay in the cluster because of their resource policy. */
  readonly kept?: readonly KubeObject[]
  /** Objects that Helm deletes because they had no such policy. */
  readonly unprotected?: readonly KubeObject[]
  /** The labels that mark an adopted release, and its deployment label at plan time. */
  readonly adoption?: {
    readonly labels: Readonly<Record<string, string>>
    readonly manager?: string | undefined
  }
}

/** The only state that outlives a runner. The rest is in the cluster, so a kill leaves nothing unknown. */
export interface ClusterState {
  readonly namespace?: string
  /**
   * Every object that the deployment may own. An object is recorded before its creation (write-ahead) and until it is
   * deleted.
   */
  readonly objects: readonly KubeObject[]
  /** The name of an adopted Helm release. */
  readonly release?: string
  /** The release is not marked as adopted yet. */
  readonly isAdopting?: boolean
  /** The `idOf` of Jobs that an apply started but did not see finish. If such a Job is gone, it may have failed. */
  readonly unfinishedJobs?: readonly string[]
  /** The digest of the objects of the last apply. Helm stores this and `applied` in its release. */
  readonly inputs?: string
  /** The objects of the last apply, without Secrets and CRDs. */
  readonly applied?: readonly KubeObject[]
  /** The digest of each output of the last apply. */
  readonly outputs?: Readonly<Record<string, string>>
}

export function stepsOf({ steps }: SavedApply, action: Step['action']): readonly Step[] {
  return steps.filter(one => one.action === action)
}

export async function readState(file: string): Promise<ClusterState> {
  return JSON.parse((await readIfExists(file))?.toString() ?? '{"objects":[]}') as ClusterState
}

export async function writeState({ stateFile, owner }: SavedApply, next: ClusterState): Promise<void> {
  const state: ClusterState = { ...next, namespace: owner.home, objects: distinct(next.objects).map(refOf) }
  await nodeDisk.writeFileAtomic(stateFile, Buffer.from(JSON.stringify(state)), 0o600)
}

/**
 * Reads the cluster once. Returns the objects that are not ready, the outputs, and the secrets to redact from messages
 * about them.
 */
export async function inspectCluster(
  cluster: Cluster,
  { awaited, sources, owner }: Pick<SavedApply, 'awaited' | 'sources' | 'owner'>,
) {
  const objects = distinct([...awaited, ...sources].map(({ object }) => object))
  const live = await cluster.get(objects)
  const { outputs, waits: lacking } = outputsOf(sources, live, owner.home)
  const waits = await pendingWaits(cluster, awaited, live, owner.home)
  // A condition may quote a Secret that was created during the read.
  const later = await cluster.get(waits.length > 0 ? objects.filter(isSecret) : [])
  const secrets = secretsIn([...live.values(), ...later.values()])
  return { outputs, lacking, waits: waits.length > 0 ? waits : lacking, secrets }
}
