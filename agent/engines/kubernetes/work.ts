import { nodeDisk } from '../../../runtime/lib/ports/node/node-disk.ts'
import { readIfThere } from '../engine-process.ts'
import type { Cluster } from './cluster.ts'
import type { Owner, Step } from './compare.ts'
import type { Contested } from './field-managers.ts'
import { distinct, isSecret, type KubeObject, refOf, secretsIn } from './objects.ts'
import { type OutputSource, outputsOf } from './outputs.ts'
import { type Awaited, waitsOf } from './readiness.ts'
import type { Expansion } from './volume-claims.ts'

export const STALE = 'it has changed since the plan was created: retry to create a new plan'

/** A plan as it is saved for the program that applies it. It holds secrets. */
export interface Work {
  readonly kubectl: string
  readonly stateFile: string
  readonly timeoutMs: number
  readonly owner: Owner
  readonly isNamespaceNew: boolean
  readonly steps: readonly Step[]
  readonly contested?: readonly Contested[]
  readonly expansions?: readonly Expansion[]
  /** Objects that the order changes to the values that they already have. The apply only takes over their fields. */
  readonly reapplied?: readonly KubeObject[]
  /** What the state records after a successful apply. */
  readonly record?: Pick<State, 'release' | 'inputs' | 'applied'>
  /** What the deployment has afterwards. */
  readonly awaited: readonly Awaited[]
  readonly sources: readonly OutputSource[]
  /** Where Helm does the steps. */
  readonly helm?: HelmWork
}

export interface HelmWork {
  readonly file: string
  readonly release: string
  /** The newest revision as the plan saw it, such as `3 deployed`. */
  readonly seen: string
  /** What comes before the upgrade. */
  readonly first: 'nothing' | 'unlock' | 'uninstall'
  /** The arguments of the upgrade; none for a deletion, and where the release keeps its revision. */
  readonly upgrade: readonly string[] | null
  /** Objects that leave the release and stay in the cluster because of their resource policy. */
  readonly kept?: readonly KubeObject[]
  /** Objects that Helm deletes because they had no such policy. */
  readonly unprotected?: readonly KubeObject[]
  /** The labels that mark an adopted release, and the deployment label that the plan saw on it. */
  readonly adoption?: {
    readonly labels: Readonly<Record<string, string>>
    readonly manager?: string | undefined
  }
}

/** All that outlives a runner. The cluster knows the rest, and so a kill leaves nothing unknown. */
export interface State {
  readonly namespace?: string
  /** Each object that the deployment may have: one is noted before it is made, and until it is gone. */
  readonly objects: readonly KubeObject[]
  /** The name of an adopted Helm release. */
  readonly release?: string
  /** The release is not marked as adopted yet. */
  readonly isAdopting?: boolean
  /** The `idOf` of Jobs that an apply started and did not see through. If such a Job is gone, it may have failed. */
  readonly unfinishedJobs?: readonly string[]
  /** The digest of the objects that were applied last. Helm keeps this and `applied` in its release. */
  readonly inputs?: string
  /** Those objects, without Secrets and definitions. */
  readonly applied?: readonly KubeObject[]
}

export function stepsOf({ steps }: Work, action: Step['action']): readonly Step[] {
  return steps.filter(one => one.action === action)
}

export async function readState(file: string): Promise<State> {
  return JSON.parse((await readIfThere(file))?.toString() ?? '{"objects":[]}') as State
}

export async function writeState({ stateFile, owner }: Work, next: State): Promise<void> {
  const state: State = { ...next, namespace: owner.home, objects: distinct(next.objects).map(refOf) }
  await nodeDisk.writeFileAtomic(stateFile, Buffer.from(JSON.stringify(state)), 0o600)
}

/** One look at the cluster: what is not ready, the outputs, and the secrets that words about those may hold. */
export async function look(
  cluster: Cluster,
  { awaited, sources, owner }: Pick<Work, 'awaited' | 'sources' | 'owner'>,
) {
  const objects = distinct([...awaited, ...sources].map(({ object }) => object))
  const live = await cluster.get(objects)
  const { outputs, waits: lacking } = outputsOf(sources, live, owner.home)
  const waits = await waitsOf(cluster, awaited, live, owner.home)
  // A condition may quote a Secret that was made while the objects were read.
  const later = await cluster.get(waits.length > 0 ? objects.filter(isSecret) : [])
  const secrets = secretsIn([...live.values(), ...later.values()])
  return { outputs, lacking, waits: waits.length > 0 ? waits : lacking, secrets }
}
