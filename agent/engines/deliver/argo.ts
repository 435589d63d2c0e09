import { isoTime } from '../../../runtime/lib/ports/iso-time.ts'
import { type Cluster, refusalOf } from '../kubernetes/cluster.ts'
import { conflictsOf, type Owner, owns, refuseForeign } from '../kubernetes/compare.ts'
import { addressOf, failure, type KubeObject, refOf } from '../kubernetes/objects.ts'
import { conflictsText } from '../kubernetes/refusals.ts'
import {
  type Application,
  FINALIZER,
  isBlockedByWindow,
  isUnprocessed,
  pinnedTo,
  REFRESH_ANNOTATION,
  REFRESH_TIME_ANNOTATION,
  syncOf,
} from './application.ts'
import { type FieldPath, patchWithout } from './foreign-fields.ts'
import { withHealthDetails } from './health.ts'
import type { ArgoWork } from './work.ts'

const WITHDRAWN = 'Konorkestra withdrew the sync, which a sync window had blocked'

/** One Application, steered by the Kubernetes API alone, with the writes that Argo CD's own server makes. */
export class Argo {
  readonly address: string
  readonly #cluster: Cluster
  readonly #owner: Owner
  readonly #application: KubeObject
  readonly #work: ArgoWork

  constructor(cluster: Cluster, owner: Owner, work: ArgoWork) {
    const { application } = work
    this.#work = work
    this.address = addressOf(application, '')
    this.#cluster = cluster
    this.#owner = owner
    this.#application = application
  }

  /** Undefined also for one of that name which is not the deployment's. */
  async get(): Promise<Application | undefined> {
    const [live]: Iterable<Application> = (await this.#cluster.get([this.#application])).values()
    return live && owns(this.#owner, live)
      ? withHealthDetails(this.#cluster, live, this.#work.health)
      : undefined
  }

  async removeFields(fields: readonly FieldPath[]): Promise<void> {
    if (fields.length > 0 && (await this.get()) !== undefined) await this.#patch(patchWithout(fields))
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
    const operation = syncOf(commit, step, this.#work.isAutomated === true)
    return this.#patch({ operation, status: { operationState: null } }, seen)
  }

  /**
   * A sync that Argo CD has not begun is withdrawn. Argo CD itself ends one that runs, but not in a closed sync window.
   * So a blocked sync that has applied nothing is withdrawn too. It is marked as ended, or the controller would resume
   * it in place of the next one.
   */
  async terminate(seen: Application): Promise<void> {
    if (seen.operation === undefined) return
    const { phase, syncResult } = seen.status?.operationState ?? {}
    if (phase !== 'Running' && phase !== 'Terminating') await this.#patch({ operation: null }, seen)
    else if (isBlockedByWindow(seen) && (syncResult?.resources ?? []).length === 0) {
      const operationState = { phase: 'Failed', message: WITHDRAWN, finishedAt: isoTime(Date.now()) }
      await this.#patch({ operation: null, status: { operationState } }, seen)
    } else if (phase === 'Running')
      await this.#patch({ status: { operationState: { phase: 'Terminating' } } }, seen)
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

  /** No controller would remove the finalizer of an Application that none processes. */
  async releaseUnprocessed(seen: Application): Promise<void> {
    if (seen.operation !== undefined || !isUnprocessed(seen)) return
    const finalizers = (seen.metadata.finalizers ?? []).filter(one => !one.startsWith(FINALIZER))
    await this.#patch({ metadata: { finalizers } }, seen)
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
