import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { harmfulValue } from '../cluster/behaviour.ts'
import type { Behaviour } from '../cluster/simulated-process.ts'
import { ownedPath, USERS } from '../cluster/teams.ts'
import { type GroupPlan, layersOf, SHARED_PATH, type Topology } from '../cluster/topology.ts'
import type { Feature, HasFeature } from '../run/features.ts'
import type { SimulationOptions } from '../run/simulation-options.ts'
import type { AdminOperation, OperationDetail, OperationOf } from './admin-operation.ts'

/** Marks the plaintext of a sealed value, so that a checker can search for it. */
const SECRET_MARK = '~secret'
const FOLLOW_UPS_MAX = 3
/** The longest gap before a follow-up. It fits within a pipeline, a wave, or the time that nodes take to apply. */
const GAPS_MS = [9_000, 9_000, 2_500, 2_500, 12]
/** Some absences end before central notices them, and others outlast every timeout. */
const ABSENCES_MS = [3_000, 25_000, 50_000]

/** Choices with the feature that each needs. Repeated entries have more weight. */
type Choices<Choice> = readonly (readonly [Feature | undefined, ...Choice[]])[]

const HARMFUL_BEHAVIOURS: Choices<Behaviour> = [
  [undefined, 'accept', 'accept', 'accept', 'accept', 'accept', 'accept', 'reject', 'reject'],
  ['bad-values', 'reject', 'refuse-to-prepare', 'refuse-to-prepare', 'crash', 'crash-loop', 'crash-later'],
  ['unhealthy', 'unhealthy', 'unhealthy'],
  ['checks', 'errors', 'errors', 'mute', 'mute'],
]
const WRITE_METHODS: Choices<OperationOf<'release'>['how']> = [
  [undefined, 'set', 'set', 'set', 'set', 'set', 'set'],
  ['hidden-keys', 'remove'],
  ['sealed-values', 'seal'],
  ['urgent', 'urgent'],
  ['manifests', 'apply', 'all-or-nothing', 'all-or-nothing'],
]

/** What the operations of one release are drawn from. */
interface Series {
  readonly random: SeededRandom
  readonly topology: Topology
  readonly has: HasFeature
  readonly group: GroupPlan
  readonly of: string
}

/** Draws the releases of a run, spread over its fault phase. Each is a write with the operations that follow it. */
export function drawReleases(
  random: SeededRandom,
  topology: Topology,
  { releaseCount, features, stormMs }: SimulationOptions,
): readonly AdminOperation[] {
  const has: HasFeature = feature => features.includes(feature)
  return Array.from({ length: releaseCount }, (_, index) => {
    const own = random.fork(`release ${index}`)
    const first = index * (FOLLOW_UPS_MAX + 1) + 1
    const series = { random: own, topology, has, group: own.pick(topology.groups), of: `r${first}` }
    const followUps = Array.from({ length: own.integer(FOLLOW_UPS_MAX + 1) }, () => drawFollowUp(series))
    let atMs = Math.floor(((index + own.fraction() / 2) * stormMs) / releaseCount)
    const write = drawWrite(series, series.of)
    const details = [
      write,
      ...followUps.map((one, place) =>
        one === 'write' ? drawWrite(series, `r${first + place + 1}`, write) : one,
      ),
    ]
    return details.map((detail, place): AdminOperation => {
      // An absence often begins before the write, so that the rollout has to wait for it.
      const isBefore = ['silence', 'outage'].includes(detail.kind) && own.integer(2) === 0
      if (place > 0 && !isBefore) atMs += own.integer(own.pick(GAPS_MS))
      const aheadMs = isBefore ? own.integer(ABSENCES_MS[1] ?? 0) : 0
      return { id: `r${first + place}`, atMs: Math.max(0, atMs - aheadMs), retryMode: 'retries', ...detail }
    })
  })
    .flat()
    .filter(({ atMs }) => atMs < stormMs)
}

function choose<Choice>({ random, has }: Series, choices: Choices<Choice>): Choice {
  return random.pick(
    choices.flatMap(([feature, ...own]) => (feature === undefined || has(feature) ? own : [])),
  )
}

type Write = Extract<OperationDetail, { readonly kind: 'release' }> & { readonly by?: string }

/** A write that follows another uses the same path. */
function drawWrite(series: Series, id: string, earlier?: Write): Write {
  const { random, topology, has, group } = series
  const path = earlier?.path ?? random.pick([SHARED_PATH, random.pick(layersOf(group))])
  const how = choose(series, WRITE_METHODS)
  const behaviour = choose(series, HARMFUL_BEHAVIOURS)
  const all = topology.nodes.map(({ name }) => name)
  const share = ['errors', 'mute'].includes(behaviour) ? 1 : random.pick([0.3, 0.6, 1])
  const affected = all.filter(() => random.fraction() < share)
  const plain = how === 'seal' ? id + SECRET_MARK : id
  const value = behaviour === 'accept' ? plain : harmfulValue(plain, behaviour, affected)
  const isMap = has('deep-merge') && how !== 'seal' && random.integer(2) === 0
  const own = `${has('hidden-keys') ? 'key' : path.slice(1)}-${random.pick(['x', 'y'])}`
  const place = isMap ? { key: 'db', field: random.pick(['host', 'port']) } : { key: own }
  return { kind: 'release', path, ...place, value, how, ...drawAuthor(series, path) }
}

/** Most writes to a team's path come from that team, in the way that its Namespace requires. */
function drawAuthor({ random, topology }: Series, path: string): Partial<Write> {
  const { editor, publisher, outsider } = USERS
  if (path === ownedPath(topology, outsider)) return { by: random.pick([outsider, outsider, publisher]).name }
  if (path !== ownedPath(topology, editor)) return {}
  const direct = { by: random.pick([publisher, publisher, editor, outsider]).name }
  if (topology.teams?.approvals === 0) return direct
  const request = { by: editor.name, how: 'request' } as const
  return random.pick([
    request,
    request,
    request,
    { ...request, by: outsider.name },
    { by: publisher.name, how: 'self-approved' },
    direct,
  ])
}

/** Returns `write` for another write to the same path. */
function drawFollowUp(series: Series): OperationDetail | 'write' {
  const { random, topology, of } = series
  const { name: group, after } = series.group
  const forMs = random.integer(random.pick(ABSENCES_MS))
  const { name: node } = random.pick(topology.nodes)
  const all = topology.nodes.map(({ name }) => name)
  const relabelled = topology.nodes.filter(({ laterLabels }) => laterLabels !== undefined)
  const control = (action: OperationOf<'control'>['action']) => ({ kind: 'control', group, action }) as const
  const recover = (how: OperationOf<'recover'>['how']) => ({ kind: 'recover', of, group, how }) as const
  const cancel = {
    kind: 'cancel-job',
    of,
    mode: random.pick(['stop-after-current', 'abort-and-observe'] as const),
  } as const
  const upstream = (after?.groups ?? []).map(name => ({ group: name, duringSoakOf: group }))
  const stops = upstream.flatMap((one): OperationDetail[] => [
    { kind: 'rollback-soak', ...one },
    { kind: 'rollback-soak', ...one },
    { kind: 'outage', ...one, how: random.pick(['stop', 'crash']), forMs },
    { kind: 'skip-wait', group },
  ])
  return choose<OperationDetail | 'write'>(series, [
    [undefined, 'write', 'write', recover('undo'), recover('retry'), recover('keep')],
    ['controls', control('pause'), control('pause'), control('pause'), control('abort'), control('abort')],
    ['controls', control('promote'), control('promote'), cancel, cancel],
    ['order', ...stops],
    [
      'undo',
      { kind: 'undo-job', of },
      { kind: 'undo-job', of },
      { kind: 'rollback', group, back: random.pick([0, 0, 2]) },
    ],
    ['freezes', { kind: 'freeze', forMs: random.integer(GAPS_MS[0] ?? 0) }],
    ['layers', { kind: 'relayer', group }, { kind: 'relayer', group }],
    ['relabelling', ...relabelled.slice(0, 2).map(({ name }) => ({ kind: 'relabel', node: name }) as const)],
    ['absence', { kind: 'silence', nodes: [node], forMs }, { kind: 'silence', nodes: all, forMs }],
    ['absence', { kind: 'leave', node, forMs }, { kind: 'outage', group, how: 'stop', forMs }],
  ])
}
