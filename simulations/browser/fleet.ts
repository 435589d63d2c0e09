import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Desire } from '../../actors/vocabulary/desire.ts'
import type { GroupReport, ProgramReport, ProgressPhase } from '../../actors/vocabulary/report.ts'
import { decodeToken } from '../../actors/vocabulary/token.ts'
import type { GroupView } from '../../runtime/control/views.ts'
import { type CrowdNode, joinCrowd } from '../kit/crowd-agent.ts'
import { freePort } from '../kit/free-port.ts'
import { pollUntil } from '../kit/poll-until.ts'
import { spawnKonor } from '../kit/spawn-konor.ts'
import type { TeardownContext } from '../kit/teardown-context.ts'
import { tempDir } from '../kit/temp-dir.ts'

const ZONES = ['eu-1', 'eu-2', 'us-1', 'us-2', 'ap-1', 'ap-2'] as const
/** Nodes that join side by side share the writes of central's disk. */
const JOINING_MAX = 100
const PATIENCE_MS = 300_000
/** What the program of a node says when it refuses. */
export const REFUSAL = 'rate-limit 250 is more than the pool of 200 connections allows'

export interface FleetOptions {
  readonly nodes: number
  /** Options of the policy `careful`, which is `gradual`; they replace those of the same name. */
  readonly policy?: object
  /** Whether a node refuses a candidate, by how many nodes were offered it before. Left out: none does. */
  readonly refuses?: (turn: number) => boolean
  /** How long the slowest node takes for each step of a rollout. */
  readonly stepMs?: number
}

/** A real central with the group `checkout`, whose nodes each run the program `billing`. */
export interface Fleet {
  /** For `Person.arrives`. */
  readonly control: { readonly url: string; apiKey(): string }
  /** Asks below `/api/v1/` as the admin `ana`; throws what central refuses. */
  ask<Answer>(method: string, path: string, body?: object): Promise<Answer>
  /** Changes `rate-limit`; resolves with the group when its rollout waits for a person, or is over. */
  change(limit: number): Promise<GroupView>
  /** Lets the next wave begin, and resolves as `change` does. */
  promote(): Promise<GroupView>
  /** The nodes that have refused something. */
  readonly refusing: readonly string[]
}

/** `konor up`, and so many nodes on real links. Their agents are those of a crowd, in this process. */
export async function startFleet(t: TeardownContext, options: FleetOptions): Promise<Fleet> {
  const { url, apiKey: first } = await startCentral(t)
  const { key } = await askerOf(url, first)<{ key: string }>('POST', 'keys', { name: 'ana' })
  const ask = askerOf(url, key)
  const policy = { waves: [1, '10%', '50%', '100%'], bake: '2s', promote: 'manual', ...options.policy }
  const entries = { 'rate-limit': 100, currency: 'EUR' }
  for (const document of [
    { kind: 'ConfigSet', metadata: { path: '/shop/checkout' }, spec: { entries } },
    { kind: 'Policy', metadata: { name: 'careful' }, spec: { uses: 'gradual', with: policy } },
    { kind: 'Group', metadata: { name: 'checkout' }, spec: { sets: ['/shop/checkout'], policy: 'careful' } },
  ])
    await ask('POST', 'apply', { apiVersion: 'konorkestra/v1', ...document })
  const groupWhen = (what: string, holds: (group: GroupView) => boolean): Promise<GroupView> =>
    pollUntil(what, () => ask<GroupView>('GET', 'groups/checkout').then(group => holds(group) && group), {
      timeoutMs: PATIENCE_MS,
    })
  await groupWhen('the group has its first revision', ({ committed }) => committed !== null)
  const invitation = { uses: options.nodes, expires: '1h' }
  const { token } = await ask<{ token: string }>('POST', 'groups/checkout/tokens', invitation)
  const shared: Shared = { ...options, turns: new Map(), refusing: [] }
  const nodes = Array.from({ length: options.nodes }, (_, index) => fleetNode(index, shared))
  const agents = await joinCrowd(decodeToken(token), nodes, JOINING_MAX)
  t.teardown(() => agents.forEach(agent => agent.close()))
  const rests = ({ rollout }: GroupView): boolean => rollout === undefined || rollout.needsPerson === true
  return {
    control: { url, apiKey: () => key },
    ask,
    refusing: shared.refusing,
    async change(value) {
      const { id } = await ask<{ id: string }>('PUT', 'config/shop/checkout/rate-limit', { value })
      const hasBegun = ({ candidate, committed, wentBack }: GroupView): boolean =>
        [candidate?.job, committed?.job, wentBack?.job].includes(id)
      return groupWhen('the rollout rests', group => hasBegun(group) && rests(group))
    },
    async promote() {
      await ask('POST', 'groups/checkout/rollout/promote')
      return groupWhen('the rollout rests again', rests)
    },
  }
}

async function startCentral(t: TeardownContext): Promise<{ readonly url: string; readonly apiKey: string }> {
  const data = tempDir(t)
  const address = async (): Promise<string> => `127.0.0.1:${await freePort()}`
  const http = await address()
  const doors = ['--http', http, '--link', await address(), '--gossip', await address()]
  const program = spawnKonor(t, ['up', '--data', data, ...doors], { env: { KONOR_LOG_LEVEL: 'warn' } })
  const url = `http://${http}`
  const apiKey = await program.waitUntil('central answers', async () => {
    const { ok } = await fetch(`${url}/health/ready`)
    return ok && readFileSync(join(data, 'admin.key'), 'utf8').trim()
  })
  return { url, apiKey }
}

function askerOf(url: string, apiKey: string): Fleet['ask'] {
  return async (method, path, body) => {
    const response = await fetch(`${url}/api/v1/${path}`, {
      method,
      headers: { 'x-api-key': apiKey, ...(body && { 'content-type': 'application/json' }) },
      ...(body && { body: JSON.stringify(body) }),
    })
    const text = await response.text()
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`)
    return JSON.parse(text || '{}')
  }
}

interface Shared extends FleetOptions {
  /** Revision → how many nodes were offered it. */
  readonly turns: Map<number, number>
  readonly refusing: string[]
}

function fleetNode(index: number, { turns, refusing, refuses, stepMs = 300 }: Shared): CrowdNode {
  const zone = ZONES[index % ZONES.length] ?? ''
  const name = `${zone}-web-${Math.floor(index / ZONES.length) + 1}`
  const ownStepMs = (stepMs * (1 + ((index * 37) % 100))) / 100
  let runs: Desire['committed'] = null
  let heard = 0
  let activation = 0
  const onDesire = ({ group, committed, candidate }: Desire, report: (report: GroupReport) => void): void => {
    const wanted = candidate ?? committed
    if (wanted === null || wanted.revision <= heard) return
    const { revision } = wanted
    heard = revision
    const say = (phase: ProgressPhase): void => {
      if (heard !== revision) return
      if (phase === 'applied') [runs, activation] = [wanted, activation + 1]
      const active = runs?.revision ?? null
      const isRefused = phase === 'rejected'
      const how = isRefused ? ({ state: 'refused', said: REFUSAL } as const) : ({ state: 'running' } as const)
      const program: ProgramReport = {
        process: 'billing',
        instance: '1',
        revision: active,
        sinceMs: Date.now(),
        ...how,
      }
      const progress = { revision, phase, ...(isRefused && { reason: `billing: ${REFUSAL}` }) }
      const digest = runs?.digest ?? null
      report({
        group,
        active,
        digest,
        activation,
        progress,
        fallback: null,
        processes: 1,
        programs: [program],
      })
    }
    if (candidate === null) return say('applied')
    const turn = turns.get(revision) ?? 0
    turns.set(revision, turn + 1)
    const isRefusing = refuses?.(turn) === true
    if (isRefusing) refusing.push(name)
    setTimeout(() => say('staged'), ownStepMs).unref()
    setTimeout(() => say(isRefusing ? 'rejected' : 'applied'), 2 * ownStepMs).unref()
  }
  const labels = { zone, tier: index % 5 === 0 ? 'edge' : 'core' }
  return { name, labels, version: index % 7 === 6 ? '0.9.0' : '1.0.0', onDesire }
}
