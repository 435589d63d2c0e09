// A real leader with scripted nodes. It records what groups commit and what nodes receive.
import { rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { bundleFor } from '../../../../actors/domain/layering.ts'
import type { GroupRevision } from '../../../../actors/group/context.ts'
import { createReads } from '../../../server/central/reads/create-reads.ts'
import { readsOf, writesOf } from '../../../server/central/writes/writes.test.kit.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import { mapInBlob } from '../../manifest/canonical-entries.ts'
import { NODE, ROOT, TestCore } from '../core.test.kit.ts'
import {
  BASE,
  DEPENDENTS,
  type Group,
  type History,
  keysOf,
  OVERRIDE,
  pathsOf,
  SCHEMA_KEYS,
  type Values,
} from './draw-history.test.kit.ts'
import { type Delivery, type Evidence, type FinalState, isUrgent } from './evidence.test.kit.ts'

/** A bake takes one step. A soak takes up to eight, because it counts one slice for each step. */
const STEP_MS = 5_000
const EU = { labels: { region: 'eu' } }
const TURNS_MAX = 20_000

export function documentText(kind: string, name: string, spec: object): string {
  const metadata = name.startsWith('/') ? { path: name } : { name }
  return `---\n${JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec })}\n`
}

function manifestsOf({ groups, hasSchema }: History): string {
  const dependentRequired = Object.fromEntries(DEPENDENTS.map(key => [key, ['cert']]))
  const shop = { approvals: 0, ...(hasSchema && { schema: '/schemas/shop' }) }
  return [
    hasSchema ? documentText('Schema', '/schemas/shop', { schema: { dependentRequired } }) : '',
    documentText('Namespace', '/shop', { ...shop, roles: { editor: ['shop'] } }),
    documentText('Namespace', BASE, { ...shop, roles: { editor: ['shop'], publisher: ['bank'] } }),
    documentText('Namespace', '/bank', { approvals: 0, roles: { publisher: ['bank'] } }),
    documentText('Policy', 'waves', {
      uses: 'gradual',
      with: { waves: [1, '100%'], bake: '4s', watchRequests: false },
    }),
    ...pathsOf(groups).map(path => {
      const keys = keysOf([path]).filter(key => !SCHEMA_KEYS.includes(key))
      return documentText('ConfigSet', path, { entries: Object.fromEntries(keys.map(key => [key, 0])) })
    }),
    ...groups.map(({ name, paths, nodes, after }) =>
      documentText('Group', name, {
        sets: paths.filter(path => path !== OVERRIDE),
        policy: nodes.length > 1 ? 'waves' : 'eventual',
        ...(paths.includes(OVERRIDE) && { overrides: [{ where: EU.labels, set: OVERRIDE }] }),
        ...(after !== undefined && { after: { groups: [after], soak: '8s' } }),
      }),
    ),
  ].join('')
}

interface Node {
  readonly name: string
  readonly group: Group
  readonly paths: readonly string[]
  values: Values
  answered: number
  /** Infinity while the node is offline. */
  onlineSince: number
}

export class Cluster {
  core: TestCore
  writes: ReturnType<typeof writesOf>
  reads: ReturnType<typeof createReads>
  readonly nodes: readonly Node[]
  readonly #evidence: Evidence
  readonly #seen = new Set<string>()
  readonly #unread: { is: Delivery['is']; group: Group; revision: GroupRevision }[] = []

  constructor(core: TestCore, evidence: Evidence) {
    this.core = core
    this.writes = writesOf(core)
    this.reads = createReads(readsOf(core))
    this.#evidence = evidence
    this.nodes = evidence.history.groups.flatMap(group =>
      group.nodes.map(name => {
        const paths = group.paths.filter(path => path !== OVERRIDE || name.endsWith('-eu'))
        return { name, group, paths, values: {}, answered: 0, onlineSince: 0 }
      }),
    )
  }

  async declare(): Promise<void> {
    for (const name of ['shop', 'bank']) await this.writes.createApiKey({ name, teams: [name] }, ROOT)
    await this.core.apply(manifestsOf(this.#evidence.history), {}, ROOT)
    for (const { name, nodes } of this.#evidence.history.groups) await this.core.joinAs(ROOT, name, ...nodes)
    for (const { name, paths } of this.nodes) if (paths.includes(OVERRIDE)) await this.#label(name)
    this.#watch()
    await this.wait()
  }

  async restart(): Promise<void> {
    const { clock, journal } = this.core
    await this.core.stop()
    this.core = await TestCore.start(journal)
    this.core.clock.jumpWallBy(clock.wallMs() + 1_000 - this.core.clock.wallMs())
    this.writes = writesOf(this.core)
    this.reads = createReads(readsOf(this.core))
    this.#watch()
  }

  async setOnline(name: string, isOnline: boolean): Promise<void> {
    const node = this.nodes.find(one => one.name === name)
    if (node === undefined || Number.isFinite(node.onlineSince) === isOnline) return
    node.onlineSince = isOnline ? this.#evidence.tick() : Infinity
    await this.core.liveness(isOnline ? 'alive' : 'offline', name)
  }

  /** Each online node answers the revision that it should run. Returns whether any had a new one. */
  async answer(group?: string): Promise<boolean> {
    let hasAnswered = false
    for (const node of this.nodes) {
      if (node.onlineSince === Infinity || (group ?? node.group.name) !== node.group.name) continue
      const target = this.#targetOf(node)
      if (target === null || target.revision <= node.answered) continue
      await this.#deliver(node, target)
      hasAnswered = true
    }
    return hasAnswered
  }

  /** Nodes answer before time passes, so that no online node causes a timeout. */
  async wait(): Promise<void> {
    for (let round = 0; await this.answer(); round++)
      if (round > 200) throw new Error('groups issue revisions without end')
    this.#evidence.steps.push(this.#evidence.tick())
    this.core.clock.advanceBy(STEP_MS)
    await this.observe()
  }

  async declared(): Promise<Values> {
    const views = await Promise.all(pathsOf(this.#evidence.history.groups).map(path => this.reads.path(path)))
    return Object.fromEntries(views.flatMap(({ entries }) => Object.entries(entries ?? {}))) as Values
  }

  async finalState(): Promise<FinalState> {
    const heldIn = ({ name }: Group) => this.reads.group(name).held.map(({ path }) => path)
    return {
      declared: await this.declared(),
      nodes: this.nodes.map(one => ({ ...one, held: heldIn(one.group) })),
    }
  }

  /** Waits until central is idle, and records the new revisions and the jobs that have ended. */
  async observe(): Promise<void> {
    const [evidence, { leader }] = [this.#evidence, this.core]
    for (let turn = 0; turn === 0 || leader.waiting > 0 || leader.view.effects().size > 0; turn++) {
      if (turn > TURNS_MAX) throw new Error('central never becomes idle: a step fails or repeats')
      await new Promise(resolve => setImmediate(resolve))
    }
    for (const { is, group, revision } of this.#unread.splice(0)) {
      const values = await this.#valuesOf(revision, group.paths)
      const before = evidence.commits(group.name, Infinity).at(-1)?.values ?? values
      const request = evidence.requestOf(revision.job)
      // An urgent change is offered and committed in one record if every node is offline.
      const isAtOnce = is === 'restores' && revision.kind === 'apply' && request && isUrgent(request)
      for (const one of isAtOnce ? (['offers', 'commits'] as const) : [is])
        evidence.deliveries.push({ at: evidence.tick(), is: one, group, job: revision.job, values, before })
    }
    for (const request of evidence.requests) {
      if (request.job === undefined || request.end !== undefined) continue
      const { finishedAtMs, supersededBy, error, reason: status } = this.core.job(request.job)
      if (finishedAtMs === null) {
        // A job that only shares another's outcome in some groups has no such reason.
        if (supersededBy !== null && status?.includes(supersededBy)) request.successor = supersededBy
        continue
      }
      const { state, reason, groups } = this.reads.job(request.job)
      const online = this.nodes.filter(({ onlineSince }) => onlineSince < request.at)
      request.end = {
        at: evidence.tick(),
        state,
        reason: error?.message ?? reason ?? groups.flatMap(one => one.reason ?? []).join('; '),
        declared: await this.declared(),
        running: new Map(online.map(({ name, values }) => [name, values])),
      }
    }
  }

  async #label(name: string): Promise<void> {
    const key = digestOfBytes(Buffer.from(name))
    const expiresAtMs = this.core.clock.wallMs() + STEP_MS
    const token = { id: name, group: 'prod', binds: EU, uses: 1, expiresAtMs, secretDigest: key }
    await this.core.submit(ROOT, 'create-token', { ...token, idempotency: null })
    await this.core.submit(NODE, 'redeem', { token: name, secretDigest: key, key, name })
  }

  #watch(): void {
    const record = (is: Delivery['is'], group: Group, revision: GroupRevision | null): void => {
      const key = `${is} ${group.name} ${revision?.revision}`
      if (revision !== null && !this.#seen.has(key)) this.#unread.push({ is, group, revision })
      this.#seen.add(key)
    }
    const recordAll = (): void => {
      for (const group of this.#evidence.history.groups) {
        const { committed, candidate } = this.core.group(group.name)
        const wasOffered = this.#seen.has(`offers ${group.name} ${committed?.revision}`)
        record(wasOffered ? 'commits' : 'restores', group, committed)
        record('offers', group, candidate)
      }
    }
    recordAll()
    this.core.leader.onFolded(recordAll)
  }

  #targetOf({ name, group }: Node): GroupRevision | null {
    const { committed, candidate } = this.core.group(group.name)
    if (candidate === null) return committed
    const { activate, paused } = contextOf(this.core.record(rolloutAddress(group.name, candidate.revision)))
    const isInWave = this.core.cohort(group.name, candidate.revision)?.has(name) ?? true
    return activate && !paused && isInWave ? candidate : committed
  }

  async #deliver(node: Node, target: GroupRevision): Promise<void> {
    const [evidence, { name, group, values: before }, { revision, job }] = [this.#evidence, node, target]
    const values = await this.#valuesOf(target, node.paths)
    const isBad =
      evidence.healedAt === Infinity && Object.values(values).some(value => evidence.isBad(value, group))
    const is = isBad ? 'rejects' : 'runs'
    evidence.deliveries.push({ at: evidence.tick(), is, group, node: name, job, values, before })
    node.answered = revision
    if (!isBad) node.values = values
    await this.core[isBad ? 'rejected' : 'applied'](group.name, revision, name)
    await this.observe()
  }

  /** Reads the bundle of the nodes that have these layers. */
  async #valuesOf(revision: GroupRevision, paths: readonly string[]): Promise<Values> {
    const { digest } = bundleFor(revision, paths.includes(OVERRIDE) ? EU : undefined)
    const bytes = await this.core.journal.getBlob(digest)
    if (bytes === undefined) throw new Error(`revision ${revision.revision} has no bundle`)
    return { ...mapInBlob(bytes) } as Values
  }
}
