import { nodeDisk } from '../../../runtime/ports/node/node-disk.ts'
import { readIfThere } from '../engine-process.ts'
import type { Cluster } from './cluster.ts'
import type { Owner, Step } from './compare.ts'
import { distinct, isSecret, type KubeObject, refOf, secretsIn } from './objects.ts'
import { type OutputSource, outputsOf } from './outputs.ts'
import { type Awaited, waitsOf } from './readiness.ts'

/** A plan as it is saved for the program that applies it. It holds secrets. */
export interface Work {
  readonly kubectl: string
  readonly stateFile: string
  readonly timeoutMs: number
  readonly owner: Owner
  readonly isNamespaceNew: boolean
  readonly steps: readonly Step[]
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
  /** The arguments of the upgrade; none for a deletion, and where only readiness is waited for. */
  readonly upgrade: readonly string[] | null
}

/** All that outlives a runner. The cluster knows the rest, and so a kill leaves nothing unknown. */
export interface State {
  readonly namespace?: string
  /** Each object that the deployment may have: one is noted before it is made, and until it is gone. */
  readonly objects: readonly KubeObject[]
}

export async function readState(file: string): Promise<State> {
  return JSON.parse((await readIfThere(file))?.toString() ?? '{"objects":[]}') as State
}

export async function writeState({ stateFile, owner }: Work, objects: readonly KubeObject[]): Promise<void> {
  const state: State = { namespace: owner.home, objects: distinct(objects).map(refOf) }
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
