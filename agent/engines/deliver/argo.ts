import { isoTime } from '../../../runtime/lib/text/iso-time.ts'
import { type Cluster, commandFailure } from '../kubernetes/cluster.ts'
import { conflictsOf, type Owner, owns, refuseForeign } from '../kubernetes/compare.ts'
import { addressOf, failure, type KubeObject, refOf } from '../kubernetes/objects.ts'
import { conflictsText } from '../kubernetes/api-errors.ts'
import type { ApplyProgress } from '../kubernetes/apply-progress.ts'
import {
  type Application,
  FINALIZER,
  isBlockedByWindow,
  isRefreshPending,
  pinToCommit,
  REFRESH_ANNOTATION,
  REFRESH_TIME_ANNOTATION,
  syncOf,
  wasNeverAccepted,
} from './application.ts'
import { type FieldPath, patchWithout } from './foreign-fields.ts'
import { withHealthDetails } from './health.ts'
import type { ArgoWork } from './saved-delivery.ts'

const SYNC_WITHDRAWN_MESSAGE = 'Konorkestra withdrew the sync, which a sync window had blocked'

/** Controls one Application through the Kubernetes API only, with the same writes as Argo CD's server. */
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

  /** Also returns `undefined` if an Application with this name belongs to another owner. */
  async get(): Promise<Application | undefined> {
    const [live]: Iterable<Application> = (await this.#cluster.get([this.#application])).values()
    return live && owns(this.#owner, live)
      ? withHealthDetails(this.#cluster, live, this.#work.health)
      : undefined
  }

  async removeFields(fields: readonly FieldPath[]): Promise<void> {
    if (fields.length > 0 && (await this.get()) !== undefined) await this.#patch(patchWithout(fields))
  }

  async pinToCommit(commit: string, isForced: boolean): Promise<void> {
    refuseForeign(this.#owner, (await this.#cluster.get([this.#application])).values())
    const args = [
      'apply',
      '--server-side',
      `--field-manager=${this.#owner.manager}`,
      `--force-conflicts=${isForced}`,
    ]
    const ran = await this.#cluster.exec(args, [pinToCommit(this.#application, commit)])
    const edits = conflictsOf(this.#owner, ran)
    if (edits.length > 0)
      throw failure({ address: this.address, summary: `conflict: ${conflictsText(edits)}`, isConflict: true })
    if (ran.code !== 0) throw commandFailure('kubectl apply', ran, this.address)
  }

  /** Clears the previous sync's result, so that it cannot be mistaken for this one's. */
  sync(seen: Application, commit: string, step: string): Promise<boolean> {
    const operation = syncOf(commit, step, this.#work.isAutomated === true)
    return this.#patch({ operation, status: { operationState: null } }, seen)
  }

  /**
   * Withdraws a sync that has not started, and asks Argo CD to terminate a running one. Argo CD cannot do that in a
   * closed sync window, so a blocked sync that has applied nothing is also withdrawn. It is marked as failed, or the
   * controller would resume it instead of the next one.
   */
  async terminate(seen: Application): Promise<void> {
    if (seen.operation === undefined) return
    const { phase, syncResult } = seen.status?.operationState ?? {}
    if (phase !== 'Running' && phase !== 'Terminating') await this.#patch({ operation: null }, seen)
    else if (isBlockedByWindow(seen) && (syncResult?.resources ?? []).length === 0) {
      const operationState = {
        phase: 'Failed',
        message: SYNC_WITHDRAWN_MESSAGE,
        finishedAt: isoTime(Date.now()),
      }
      await this.#patch({ operation: null, status: { operationState } }, seen)
    } else if (phase === 'Running')
      await this.#patch({ status: { operationState: { phase: 'Terminating' } } }, seen)
  }

  async refresh(nowMs: number): Promise<void> {
    const annotations = { [REFRESH_ANNOTATION]: 'normal', [REFRESH_TIME_ANNOTATION]: isoTime(nowMs) }
    await this.#patch({ metadata: { annotations } })
  }

  /** Returns the Application after a new comparison with the cluster. Throws if the controller makes none in time. */
  async awaitRefresh(waiting: ApplyProgress): Promise<Application | undefined> {
    const why = 'Argo CD has not refreshed it: check that its application controller runs'
    let live: Application | undefined
    await this.refresh(Date.now())
    await waiting.until(async () => {
      live = await this.get()
      return live && isRefreshPending(live) ? [{ address: this.address, why }] : []
    })
    return live
  }

  /** Restores the finalizer first if it was removed. Without it, deletion would orphan the objects. */
  async delete(seen: Application): Promise<void> {
    const { finalizers = [] } = seen.metadata
    if (finalizers.some(one => one.startsWith(FINALIZER)))
      await this.#cluster.execOrThrow(['delete', '--wait=false', '--ignore-not-found'], [refOf(seen)])
    else await this.#patch({ metadata: { finalizers: [...finalizers, FINALIZER] } }, seen)
  }

  /** Removes the finalizer of an Application that Argo CD never accepted, which would otherwise block deletion. */
  async releaseUnaccepted(seen: Application): Promise<void> {
    if (seen.operation !== undefined || !wasNeverAccepted(seen)) return
    const finalizers = (seen.metadata.finalizers ?? []).filter(one => !one.startsWith(FINALIZER))
    await this.#patch({ metadata: { finalizers } }, seen)
  }

  /** With `seen`, this is a compare-and-swap that returns false if the Application has changed. */
  async #patch(change: { readonly metadata?: object; [field: string]: unknown }, seen?: Application) {
    const { name, namespace } = this.#application.metadata
    const metadata = { ...change.metadata, resourceVersion: seen?.metadata.resourceVersion }
    const ran = await this.#cluster.exec([
      'patch',
      `applications.argoproj.io/${name}`,
      `--namespace=${namespace}`,
      `--field-manager=${this.#owner.manager}`,
      '--type=merge',
      `--patch=${JSON.stringify({ ...change, metadata })}`,
    ])
    if (ran.code === 0 || ran.stderr.includes('(Conflict)')) return ran.code === 0
    throw commandFailure('kubectl patch', ran, this.address)
  }
}
