// Draws a cluster and a list of operations from a seed. Any subset of the list is also a valid history.
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'

export const BASE = '/shop/base'
export const OVERRIDE = '/shop/eu'
/** No two paths share a key, so a received value identifies its path. */
export const KEYS: Readonly<Record<string, readonly string[]>> = {
  [BASE]: ['a', 'b', 'c', 'cert', 'mtls'],
  '/shop/staging': ['s'],
  '/shop/prod': ['p', 'q', 'tls'],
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
      readonly do: 'job undo' | 'revert' | 'cancel' | 'cancel --abort'
      readonly id: number
      readonly of: number
    }
  | { readonly do: 'config undo'; readonly path: string }
  | { readonly do: GroupVerb; readonly group: string }
  | { readonly do: 'offline' | 'online'; readonly node: string }
  | { readonly do: 'freeze' | 'thaw' | 'wait' | 'settle' | 'restart' }

export interface History {
  readonly groups: readonly Group[]
  readonly hasSchema: boolean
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

export function drawHistory(seed: number): History {
  const random = new SeededRandom(`history/${seed}`)
  const groups = drawGroups(random)
  const hasSchema = random.fraction() < 0.4
  const verbs = FEATURES.flatMap(([share, ...some]) => (random.fraction() < share ? some : []))
  const drawWrite = writeDrawer(random, groups, hasSchema)
  const first = drawWrite(1)
  // Five writes of the same keys pass the bound on replacements.
  const operations: Operation[] = (random.fraction() < 0.08 ? [1, 2, 3, 4, 5] : [1]).map(id => ({
    ...first,
    id,
  }))
  if (operations.length === 1) operations.push(...drawQueue(random.fork('queue'), groups, first))
  if (operations.length === 1 && hasSchema)
    operations.splice(0, 1, ...drawSplitJob(random.fork('partners'), groups, first))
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
        return { do: verb, group: random.pick(groups).name }
    }
  }
  for (let left = 8 + random.integer(14); left > 0; left--)
    operations.push(draw(random.pick(verbs), operations.length + 1))
  return { groups, hasSchema, operations }
}

/** Some histories start with a queue of different keys, of which one is bad. Random writes rarely form one. */
function drawQueue(random: SeededRandom, groups: readonly Group[], first: Write): readonly Operation[] {
  const keys = ['a', 'b', 'c', 'cert'].filter(key => ![...first.set, ...first.remove].includes(key))
  if (random.fraction() >= 0.1) return []
  const bad = random.pick(keys)
  const writes = keys.map((key, index): Write => ({
    do: 'write',
    id: index + 2,
    set: [key],
    remove: [],
    as: 'edit',
    by: 'shop',
    isUrgent: false,
    badIn: key === bad ? random.pick(groups).name : undefined,
  }))
  return [...writes, { do: random.pick(['wait', 'settle', 'restart'] as const) }]
}

/** Some histories start with a job of two paths that loses a key while a group pauses it. */
function drawSplitJob(random: SeededRandom, groups: readonly Group[], first: Write): readonly Operation[] {
  if (random.fraction() >= 0.15) return [first]
  const write = (id: number, ...set: string[]): Write => {
    const as = random.pick(['edit', 'edit', 'manifest', 'rollback-all'] as const)
    return { do: 'write', id, set, remove: [], as, by: 'shop', isUrgent: false }
  }
  return [write(1, 'cert', 'tls'), { do: 'pause', group: random.pick(groups).name }, write(3, 'tls')]
}

function drawGroups(random: SeededRandom): readonly Group[] {
  const [isOrdered, hasDev, hasBank, hasOverride, hasWaves] = [0.65, 0.2, 0.3, 0.25, 0.3].map(
    share => random.fraction() < share,
  )
  const after = (name: string) => (isOrdered ? { after: name } : {})
  return [
    ...(hasDev ? [{ name: 'dev', paths: [BASE], nodes: ['dev1'] }] : []),
    { name: 'staging', paths: [BASE, '/shop/staging'], nodes: ['staging1'], ...(hasDev && after('dev')) },
    {
      name: 'prod',
      paths: [BASE, '/shop/prod', ...(hasOverride ? [OVERRIDE] : [])],
      nodes: hasOverride || hasWaves ? ['prod1', 'prod-eu'] : ['prod1'],
      ...after('staging'),
    },
    ...(hasBank ? [{ name: 'bank', paths: [BASE, '/bank/app'], nodes: ['bank1'] }] : []),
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
