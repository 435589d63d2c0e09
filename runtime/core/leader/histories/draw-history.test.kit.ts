// Draws a cluster and a list of operations from a seed. Any subset of the list is also a valid history.
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'

export const BASE = '/shop/base'
export const OVERRIDE = '/shop/eu'
/** No two paths share a key, so a received value identifies its path. */
export const KEYS: Readonly<Record<string, readonly string[]>> = {
  [BASE]: ['a', 'b', 'c', 'cert', 'mtls'],
  '/shop/staging': ['s'],
  '/shop/prod': ['o', 'p', 'q', 'r', 'tls'],
  [OVERRIDE]: ['e', 'etls'],
  '/bank/app': ['fee'],
}
/** The schema allows these keys only together with `cert`. */
export const DEPENDENTS = ['mtls', 'tls', 'etls']
export const SCHEMA_KEYS = ['cert', ...DEPENDENTS]

/** An undefined value is a missing or removed key. */
export type Values = Readonly<Record<string, number | undefined>>
/** `shop` is an editor of the shop's paths. `bank` publishes the bank's path and the shared one. */
export type User = 'root' | 'shop' | 'bank'

export interface Group {
  readonly name: string
  readonly paths: readonly string[]
  readonly nodes: readonly string[]
  readonly after?: string
}

export interface Write {
  readonly do: 'write'
  /** Also the value of every key in `set`. */
  readonly id: number
  readonly set: readonly string[]
  readonly remove: readonly string[]
  readonly as: 'edit' | 'manifest' | 'rollback-all'
  readonly by: User
  readonly isUrgent: boolean
  /** The group whose processes reject the value. */
  readonly badIn?: string | undefined
}

type GroupVerb = 'answer' | 'pause' | 'resume' | 'abort' | 'retry' | 'keep' | 'skip-wait' | 'rollout undo'

export type Operation =
  | Write
  | {
      readonly do: 'job undo' | 'job retry' | 'revert' | 'cancel' | 'cancel --abort'
      readonly id: number
      readonly of: number
    }
  | { readonly do: 'config undo'; readonly path: string }
  | { readonly do: GroupVerb; readonly group: string }
  | { readonly do: 'offline' | 'online'; readonly node: string }
  | { readonly do: 'freeze' | 'thaw' | 'wait' | 'settle' | 'restart' | 'rerun' | 'continue' }

export interface History {
  readonly groups: readonly Group[]
  readonly hasSchema: boolean
  /** If set, manifests and reverts are merges in Git, whose pipeline has this flag. */
  readonly git?: 'keep-edits' | 'skip-rejected'
  readonly operations: readonly Operation[]
}

export function pathOf(key: string): string {
  return Object.keys(KEYS).find(path => KEYS[path]?.includes(key)) ?? ''
}

export function keysOf(paths: readonly string[]): readonly string[] {
  return paths.flatMap(path => KEYS[path] ?? [])
}

export function pathsOf(groups: readonly Group[]): readonly string[] {
  return [...new Set(groups.flatMap(({ paths }) => paths))]
}

/** Each seed enables only some features, so that those meet often. A repeated verb is more frequent. */
const FEATURES: readonly (readonly [share: number, ...verbs: Operation['do'][]])[] = [
  [1, 'write', 'write', 'write', 'write', 'write', 'write', 'answer', 'answer', 'answer', 'wait', 'settle'],
  [0.6, 'job undo', 'job undo', 'job undo'],
  [0.3, 'config undo', 'config undo'],
  [0.3, 'revert', 'revert'],
  [0.25, 'rollout undo'],
  [0.4, 'pause', 'pause', 'pause', 'resume'],
  [0.2, 'cancel', 'cancel --abort'],
  [0.2, 'abort'],
  [0.35, 'retry', 'keep'],
  [0.1, 'skip-wait'],
  [0.2, 'freeze', 'thaw'],
  [0.15, 'restart'],
  [0.2, 'offline', 'online'],
]

/** Seeds take the openings in turn, and the rest of a cycle has none. It is odd, so each meets an even seed. */
const OPENING_CYCLE = 33

export function drawHistory(seed: number): History {
  const random = new SeededRandom(`history/${seed}`)
  const groups = drawGroups(random, seed % 2 === 0)
  const opening = drawOpenings(random.fork('opening'), groups)[seed % OPENING_CYCLE] ?? []
  const hasSchema = random.fraction() < 0.35 || opening.some(one => 'set' in one && one.set.includes('cert'))
  const verbs = FEATURES.flatMap(([share, ...some]) => (random.fraction() < share ? some : []))
  const drawWrite = writeDrawer(random, groups, hasSchema)
  const operations = (opening.length > 0 ? opening : [drawWrite(1)]).map((one, index): Operation =>
    'id' in one ? { ...one, id: index + 1 } : one,
  )
  const draw = (verb: Operation['do'], id: number): Operation => {
    switch (verb) {
      case 'write':
        return drawWrite(id)
      case 'job undo':
      case 'revert':
      case 'cancel':
      case 'cancel --abort': {
        const targets = random.fraction() < 0.15 ? ['write', 'revert', 'job undo'] : ['write']
        const ids = operations.flatMap(one => ('id' in one && targets.includes(one.do) ? one.id : []))
        return { do: verb, id, of: random.pick(ids.slice(-1 - random.integer(4))) }
      }
      case 'config undo':
        return { do: verb, path: random.pick([BASE, random.pick(pathsOf(groups))]) }
      case 'offline':
      case 'online':
        return { do: verb, node: random.pick(groups.flatMap(({ nodes }) => nodes)) }
      case 'freeze':
      case 'thaw':
      case 'wait':
      case 'settle':
      case 'restart':
        return { do: verb }
      default:
        return { do: verb as GroupVerb, group: random.pick(groups).name }
    }
  }
  for (let left = 8 + random.integer(14); left > 0; left--)
    operations.push(draw(random.pick(verbs), operations.length + 1))
  return { groups, hasSchema, operations }
}

/** Most histories open with a situation that random operations rarely form. */
function drawOpenings(random: SeededRandom, groups: readonly Group[]): readonly (readonly Operation[])[] {
  const group = random.pick(groups).name
  const start = groups[0]?.name ?? group
  const as = random.pick(['edit', 'edit', 'edit', 'edit', 'manifest', 'rollback-all'] as const)
  const plain = { do: 'write', id: 0, remove: [], as, by: 'shop', isUrgent: false, badIn: undefined } as const
  const write = (keys: string, more: Partial<Write> = {}): Write => ({
    ...plain,
    set: keys.split(' '),
    ...more,
  })
  const urgent = (keys: string) => write(keys, { by: 'root', isUrgent: true })
  const undo = (of: number): Operation => ({ do: 'job undo', id: 0, of })
  const either = (...choices: Operation[][]) => random.pick(choices)
  const [settle, freeze] = [{ do: 'settle' }, { do: 'freeze' }] as const
  // Three replacements reach the bound.
  const atBound = ['a b', 'a', 'a', 'a'].map(keys => write(keys))
  const busy = [...atBound, ...either([], [write('a')])]
  // The first write holds the lock, so the others form a batch.
  const bad = random.pick(['p', 'q', 'r'])
  const queue = ['o', 'p', 'q', 'r'].map(key => write(key, { badIn: key === bad ? 'prod' : undefined }))
  const shared = ['a', 'b', 'c', 'cert'].map(key => write(key, { badIn: key === 'c' ? group : undefined }))
  // The jobs pass their soaks during a freeze, and then share a rollout. The last write still soaks.
  const soaked = (badKey?: string): Operation[] => [
    ...['a', 'b', 'c'].map(key => write(key, { badIn: key === badKey ? 'prod' : undefined })),
    { do: 'wait' },
    freeze,
    ...either([], [write('p')]),
    settle,
    settle,
    write('cert'),
    { do: 'thaw' },
  ]
  const member = 1 + random.integer(3)
  const untested = [{ do: 'offline', node: 'prod-eu' }, write('e', { badIn: 'prod' }), settle] as const
  return [
    [...busy, write('a'), ...either([], [settle])],
    [...busy, write('a', { by: 'root' })],
    [...busy, urgent('a')],
    [...busy, { do: 'pause', group: start }, write('a')],
    [...busy, freeze, write('a')],
    [...atBound, write('a'), ...either([undo(5)], [{ do: 'config undo', path: BASE }]), settle],
    [...queue, settle],
    [...queue, { do: 'answer', group: 'prod' }, { do: 'abort', group: 'prod' }, settle],
    [...shared, ...either([settle], [{ do: 'wait' }], [{ do: 'restart' }])],
    [write('c'), freeze, urgent('a'), write('b'), settle],
    [write('a b'), urgent('a'), settle],
    [urgent('a b'), write('a'), ...either([], [undo(2)])],
    // The groups have different values before the undone job.
    [write('a', { badIn: 'prod' }), settle, settle, write('a'), settle, settle, freeze, undo(4), settle],
    [write('a'), settle, settle, write('b'), write('a'), settle, undo(1), undo(4)],
    [write('a b'), urgent('a'), undo(2), settle],
    [write('cert tls'), { do: 'pause', group }, write('tls')],
    [write('cert'), write('tls'), settle],
    [write('cert', { badIn: start }), write('tls'), settle],
    pathsOf(groups).includes(OVERRIDE) ? untested : [],
    soaked(),
    [
      ...soaked(random.pick(['a', 'b', 'c'])),
      ...either([settle], [{ do: 'answer', group: 'prod' }, { do: 'restart' }]),
    ],
    [...soaked(), undo(member)],
    [...soaked(), { do: 'pause', group: 'prod' }, ...either([undo(member)], [urgent('q')], [write('b')])],
    [...soaked(), { do: 'restart' }],
    [...soaked(), { do: random.pick(['cancel', 'cancel --abort'] as const), id: 0, of: member }],
    [...soaked(), { do: random.pick(['abort', 'rollout undo'] as const), group }],
    [
      ...shared,
      { do: 'answer', group: start },
      ...either([undo(1 + member)], [{ do: 'wait' }, { do: 'skip-wait', group: 'prod' }]),
    ],
  ]
}

export function groupOf(name: string, after?: string, nodes = [`${name}1`], hasOverride = false): Group {
  const own = Object.keys(KEYS).filter(path => path.split('/').includes(name))
  return { name, paths: [BASE, ...own, ...(hasOverride ? [OVERRIDE] : [])], nodes, ...(after && { after }) }
}

export function drawGroups(random: SeededRandom, needsOrder: boolean): readonly Group[] {
  const [isOrdered, hasDev, hasBank, hasOverride, hasWaves] = [needsOrder ? 1 : 0.3, 0.2, 0.3, 0.25, 0.3].map(
    share => random.fraction() < share,
  )
  const nodes = hasOverride || hasWaves ? ['prod1', 'prod-eu'] : ['prod1']
  return [
    ...(hasDev ? [groupOf('dev')] : []),
    groupOf('staging', isOrdered && hasDev ? 'dev' : undefined),
    groupOf('prod', isOrdered ? 'staging' : undefined, nodes, hasOverride),
    ...(hasBank ? [groupOf('bank')] : []),
  ]
}

function writeDrawer(random: SeededRandom, groups: readonly Group[], hasSchema: boolean) {
  const [bad = 0, urgent = 0, manifest = 0, removal = 0] = [0.25, 0.2, 0.35, 0.2].map(share =>
    random.pick([0, share]),
  )
  const all = keysOf(pathsOf(groups))
  const plain = ['a', 'b', ...all.filter(key => !SCHEMA_KEYS.includes(key))]
  const dependent = ['cert', 'cert', 'tls', ...all.filter(key => SCHEMA_KEYS.includes(key))]
  return (id: number): Write => {
    const drawKey = () => random.pick(hasSchema && random.fraction() < 0.5 ? dependent : plain)
    const keys = [...new Set(Array.from({ length: random.pick([1, 1, 2, 2, 3]) }, drawKey))]
    const remove = keys.filter(() => random.fraction() < removal)
    const reached = groups.filter(({ paths }) => keys.some(key => paths.includes(pathOf(key))))
    const isUrgent = random.fraction() < urgent
    const isForBank = keys.every(key => key === 'fee' || pathOf(key) === BASE)
    const users: User[] = ['root', keys.includes('fee') ? 'root' : 'shop', isForBank ? 'bank' : 'root']
    return {
      do: 'write',
      id,
      set: keys.filter(key => !remove.includes(key)),
      remove,
      as:
        random.fraction() < manifest
          ? random.pick(['manifest', 'manifest', 'rollback-all'] as const)
          : 'edit',
      by: isUrgent ? 'root' : random.pick(users),
      isUrgent,
      badIn: random.fraction() < bad ? random.pick(reached).name : undefined,
    }
  }
}

export function entriesAt(path: string, values: Values): Record<string, number> {
  return Object.fromEntries(
    keysOf([path]).flatMap(key => (values[key] === undefined ? [] : [[key, values[key]]])),
  )
}
