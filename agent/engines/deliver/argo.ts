import { isoTime } from '../../../runtime/ports/iso-time.ts'
import { type Cluster, refusalOf } from '../kubernetes/cluster.ts'
import { conflictsOf, type Owner, owns, refuseForeign } from '../kubernetes/compare.ts'
import { addressOf, failure, type KubeObject, refOf } from '../kubernetes/objects.ts'
import { conflictsText } from '../kubernetes/refusals.ts'
import {
  type Application,
  FINALIZER,
  pinnedTo,
  REFRESH_ANNOTATION,
  REFRESH_TIME_ANNOTATION,
  syncOf,
} from './application.ts'

/** One Application, steered by the Kubernetes API alone, with the writes that Argo CD's own server makes. */
export class Argo {
  readonly address: string
  readonly #cluster: Cluster
  readonly #owner: Owner
  readonly #application: KubeObject

  constructor(cluster: Cluster, owner: Owner, application: KubeObject) {
    this.address = addressOf(application, '')
    this.#cluster = cluster
    this.#owner = owner
    this.#application = application
  }

  /** Undefined also for one of that name which is not the deployment's. */
  async get(): Promise<Application | undefined> {
    const [live]: Iterable<Application> = (await this.#cluster.get([this.#application])).values()
    return live && owns(this.#owner, live) ? live : undefined
  }

  async pointAt(commit: string, isForced: boolean): Promise<void> {
    refuseForeign(this.#owner, (await this.#cluster.get([this.#application])).values())
    const args = [
      'apply',
      '--server-side',
      `--field-manager=${this.#owner.manager}`,
      `--force-conflicts=${isForced}`,
    ]
    const ran = await this.#cluster.ask(args, [pinnedTo(this.#application, commit)])
    const edits = conflictsOf(this.#owner, ran)
    if (edits.length > 0)
      throw failure({ address: this.address, summary: `conflict: ${conflictsText(edits)}`, isConflict: true })
    if (ran.code !== 0) throw refusalOf('kubectl apply', ran, this.address)
  }

  /** The end of the sync before is cleared, so that it cannot pass for the end of this one. */
  sync(seen: Application, commit: string, step: string): Promise<boolean> {
    return this.#patch({ operation: syncOf(commit, step), status: { operationState: null } }, seen)
  }

  /** A sync that Argo CD has not begun is taken back; it ends one that runs by itself. */
  async terminate(seen: Application): Promise<void> {
    const phase = seen.status?.operationState?.phase
    if (seen.operation === undefined || phase === 'Terminating') return
    const terminating = { status: { operationState: { phase: 'Terminating' } } }
    await this.#patch(phase === 'Running' ? terminating : { operation: null }, seen)
  }

  async refresh(nowMs: number): Promise<void> {
    const annotations = { [REFRESH_ANNOTATION]: 'normal', [REFRESH_TIME_ANNOTATION]: isoTime(nowMs) }
    await this.#patch({ metadata: { annotations } })
  }

  /** Without its finalizer, which somebody may have taken off, it would leave its objects behind. */
  async delete(seen: Application): Promise<void> {
    const { finalizers = [] } = seen.metadata
    if (finalizers.some(one => one.startsWith(FINALIZER)))
      await this.#cluster.must(['delete', '--wait=false', '--ignore-not-found'], [refOf(seen)])
    else await this.#patch({ metadata: { finalizers: [...finalizers, FINALIZER] } }, seen)
  }

  /** With `seen`, false where the Application has changed since. */
  async #patch(change: { readonly metadata?: object; [field: string]: unknown }, seen?: Application) {
    const { name, namespace } = this.#application.metadata
    const metadata = { ...change.metadata, resourceVersion: seen?.metadata.resourceVersion }
    const ran = await this.#cluster.ask([
      'patch',
      `applications.argoproj.io/${name}`,
      `--namespace=${namespace}`,
      `--field-manager=${this.#owner.manager}`,
      '--type=merge',
      `--patch=${JSON.stringify({ ...change, metadata })}`,
    ])
    if (ran.code === 0 || ran.stderr.includes('(Conflict)')) return ran.code === 0
    throw refusalOf('kubectl patch', ran, this.address)
  }
}
