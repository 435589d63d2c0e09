import { setTimeout } from 'node:timers/promises'
import type { ApplyLine } from './cluster-engine.ts'
import { Cluster, type Ran, refusalOf, type Run } from './cluster.ts'
import { conflictsOf, placed, refuseForeign, type Step } from './compare.ts'
import { flagsOf, objectsOf, rendered, revisionsOf, revisionText, unlock } from './helm-release.ts'
import { addressOf, failure, idOf, type KubeObject, refOf } from './objects.ts'
import { unready, type Wait } from './readiness.ts'
import { conflictsText } from './refusals.ts'
import { LOOK_MS_MAX, LOOK_MS_MIN, Waiting } from './waiting.ts'
import { type HelmWork, look, readState, type Work, writeState } from './work.ts'

const STALE = 'it has changed since the plan was made: retry makes a new one'

/** Carries out a saved plan, and nothing else. Killed at any point, it leaves what the next plan can see. */
export class Apply {
  readonly #work: Work
  readonly #run: Run
  readonly #cluster: Cluster
  readonly #waiting: Waiting

  constructor(work: Work, run: Run, stop: AbortSignal, print: (line: ApplyLine) => void) {
    this.#work = work
    this.#run = run
    this.#cluster = new Cluster(work.kubectl, run)
    this.#waiting = new Waiting(work.timeoutMs, stop, print)
  }

  /** False where it has failed. */
  run(): Promise<boolean> {
    return this.#waiting.reported(() => this.#carryOut())
  }

  async #carryOut(): Promise<void> {
    const work = this.#work
    const { steps, helm, awaited } = work
    const those = (action: Step['action']) => steps.filter(one => one.action === action)
    const staying = awaited.map(({ object }) => object)
    await this.#refuseStale()
    await writeState(work, [...(await readState(work.stateFile)).objects, ...staying])
    if (work.isNamespaceNew) await this.#makeNamespace()
    if (helm === undefined)
      for (const step of steps.filter(one => one.action !== 'destroy')) await this.#make(step)
    else await this.#release(helm, those('replace'))
    // What takes the place of an object is ready before that goes.
    await this.#waiting.until(() => this.#waits())
    await this.#remove(those('destroy'))
    await writeState(work, staying)
  }

  /** A plan may have waited at the gate for days. A conflict is found here too, before anything has changed. */
  async #refuseStale(): Promise<void> {
    const { steps, owner } = this.#work
    const live = await this.#cluster.get(steps.map(({ object }) => object))
    refuseForeign(owner, live.values())
    for (const { object, action, uid, hasConflicts } of steps) {
      const now = live.get(idOf(object))?.metadata.uid
      if (now !== uid && (now !== undefined || action === 'change'))
        throw failure({ address: this.#address(object), summary: STALE })
      if (hasConflicts === true)
        this.#refuseConflicts(object, await this.#cluster.dryRun([object], owner.manager))
    }
  }

  #refuseConflicts(object: KubeObject, ran: Ran): void {
    const conflicts = conflictsOf(this.#work.owner, ran)
    if (conflicts.length === 0) return
    const summary = `conflict: ${conflictsText(conflicts)}`
    const detail =
      'Nothing is forced. Remove that field from the object or from the offer, or order the same value'
    throw failure({ address: this.#address(object), summary, detail })
  }

  /** Deployments side by side share it, so another one may just have made it, and none deletes it. */
  async #makeNamespace(): Promise<void> {
    const { home } = this.#work.owner
    this.#waiting.say(`add Namespace/${home}`)
    const ran = await this.#cluster.ask(['create', 'namespace', home])
    if (ran.code !== 0 && !ran.stderr.includes('(AlreadyExists)')) throw refusalOf('kubectl create', ran)
  }

  async #make(step: Step): Promise<void> {
    const { action, object } = step
    const address = this.#address(object)
    if (action === 'replace') await this.#remove([step])
    this.#waiting.say(`${action === 'change' ? 'change' : 'add'} ${address}`)
    const ran = await this.#cluster.apply([object], this.#work.owner.manager)
    this.#refuseConflicts(object, ran)
    if (ran.code !== 0) throw refusalOf('kubectl apply', ran, address)
    if (object.kind !== 'CustomResourceDefinition') return
    await this.#waiting.until(async () => {
      const wait = unready((await this.#cluster.get([object])).get(idOf(object)) ?? refOf(object), [])
      return wait === undefined ? [] : [{ address, ...wait }]
    })
    this.#cluster.forgetKinds()
  }

  async #release(
    { file, release, seen, first, upgrade }: HelmWork,
    replaced: readonly Step[],
  ): Promise<void> {
    const { owner, awaited } = this.#work
    const address = `release/${release}`
    const [newest] = await revisionsOf(this.#cluster, release, owner.home)
    if (revisionText(newest) !== seen) throw failure({ address, summary: STALE })
    if (first === 'unlock' && newest !== undefined) {
      this.#waiting.say(`note revision ${newest.number} of ${address} as failed`)
      await unlock(this.#cluster, newest)
    }
    if (first === 'uninstall') {
      this.#waiting.say(`helm uninstall ${release}`)
      const args = [
        'uninstall',
        release,
        `--namespace=${owner.home}`,
        '--cascade=foreground',
        this.#timeLeft(),
      ]
      const ran = await this.#run(file, args)
      if (ran.code !== 0) throw refusalOf('helm uninstall', ran, address)
    }
    if (upgrade === null) return
    if (first === 'uninstall') await this.#remove(replaced)
    // Helm renders the chart once more, and a chart that looks into the cluster may have other objects by now.
    const now = await placed(this.#cluster, owner, objectsOf(await rendered(this.#run, file, upgrade)))
    const ids = (objects: readonly KubeObject[]): string => objects.map(idOf).sort().join()
    if (ids(now) !== ids(awaited.map(({ object }) => object))) throw failure({ address, summary: STALE })
    if (first !== 'uninstall') await this.#remove(replaced)
    const { wait } = await flagsOf(this.#run, file)
    this.#waiting.say(`helm upgrade --install ${release}`)
    await this.#watch(this.#run(file, [...upgrade, ...wait, this.#timeLeft()]), address)
  }

  /** Helm does not say what it waits for, so the cluster is asked. Its notes may hold passwords, and are not shown. */
  async #watch(running: Promise<Ran>, address: string): Promise<void> {
    const waits = () => this.#waits().catch(() => [])
    let ran: Ran | undefined
    for (let pauseMs = 5 * LOOK_MS_MIN; ran === undefined; pauseMs = Math.min(2 * pauseMs, LOOK_MS_MAX)) {
      ran = await Promise.race([running, setTimeout(pauseMs, undefined, { ref: false })])
      if (ran === undefined) this.#waiting.tell(await waits())
    }
    if (ran.code === 0) return
    const reasons = (await waits()).filter(({ isAbsent }) => isAbsent !== true)
    const { diagnostics } = refusalOf('helm upgrade', ran, address)
    throw failure(...diagnostics, ...reasons.map(({ address, why }) => ({ address, summary: why })))
  }

  /** In the foreground: an object is gone only after all that it has made. */
  async #remove(steps: readonly Step[]): Promise<void> {
    const left = async (): Promise<readonly KubeObject[]> => {
      const live = await this.#cluster.get(steps.map(({ object }) => object))
      return [...live.values()].filter(one => steps.some(({ uid }) => uid === one.metadata.uid))
    }
    for (const { object } of steps) this.#waiting.say(`destroy ${this.#address(object)}`)
    const there = await left()
    if (there.length === 0) return
    await this.#cluster.must(
      ['delete', '--cascade=foreground', '--wait=false', '--ignore-not-found'],
      there.map(refOf),
    )
    await this.#waiting.until(async () =>
      (await left()).map(one => ({
        address: this.#address(one),
        why: `it is not gone yet${one.metadata.finalizers ? `, held by ${one.metadata.finalizers.join(', ')}` : ''}`,
      })),
    )
  }

  async #waits(): Promise<readonly Wait[]> {
    const { waits, secrets } = await look(this.#cluster, this.#work)
    this.#waiting.secrets.add(secrets)
    return waits
  }

  #address(object: KubeObject): string {
    return addressOf(object, this.#work.owner.home)
  }

  #timeLeft(): string {
    return `--timeout=${Math.max(1, Math.ceil(this.#waiting.leftMs() / 1_000))}s`
  }
}
