// Draws a week in Git. Each manifest is a merge, whose pipeline applies the whole repository. Each edit is a hotfix.
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import {
  drawGroups,
  type History,
  keysOf,
  type Operation,
  pathsOf,
  SCHEMA_KEYS,
} from './draw-history.test.kit.ts'

type Verb = 'merge' | 'correction' | 'hotfix' | Exclude<Operation['do'], 'write' | 'offline' | 'online'>

const FEATURES: readonly (readonly [share: number, ...verbs: Verb[]])[] = [
  [
    1,
    'merge',
    'merge',
    'merge',
    'merge',
    'correction',
    'rerun',
    'answer',
    'wait',
    'settle',
    'settle',
    'settle',
  ],
  [0.6, 'revert', 'revert'],
  [0.6, 'job undo', 'job undo'],
  [0.5, 'hotfix', 'hotfix'],
  [0.3, 'job retry'],
  [0.15, 'config undo'],
  [0.15, 'rollout undo'],
  [0.15, 'abort', 'cancel --abort'],
  [0.1, 'restart'],
]

export function drawGitHistory(seed: number): History {
  const random = new SeededRandom(`git/${seed}`)
  const groups = drawGroups(random, true)
  const keys = keysOf(pathsOf(groups)).filter(key => !SCHEMA_KEYS.includes(key))
  const verbs = FEATURES.flatMap(([share, ...some]) => (random.fraction() < share ? some : []))
  const removalShare = seed % 3 === 0 ? 0.5 : 0.1
  const operations: Operation[] = []
  const recent = () => random.pick(operations.filter(one => one.do === 'write').slice(-3))
  const write = (id: number, as: 'manifest' | 'edit', given: readonly string[]): Operation => {
    const set = [...new Set(given)]
    const remove = as === 'manifest' && random.fraction() < removalShare ? set.splice(0, 1) : []
    const users = groups.filter(({ paths }) => keysOf(paths).some(key => set.includes(key)))
    const badIn = users.length > 0 && random.fraction() < 0.25 ? random.pick(users).name : undefined
    const isUrgent = as === 'edit' && random.fraction() < 0.7
    return { do: 'write', id, set, remove, as, by: 'root', isUrgent, badIn }
  }
  const draw = (verb: Verb, id: number): Operation => {
    switch (verb) {
      case 'merge':
        return write(
          id,
          'manifest',
          Array.from({ length: 1 + random.integer(3) }, () => random.pick(keys)),
        )
      case 'correction':
        return write(id, 'manifest', [recent().set[0] ?? random.pick(keys)])
      case 'hotfix':
        return write(id, 'edit', [random.pick(keys)])
      case 'revert':
      case 'job undo':
      case 'job retry':
      case 'cancel --abort':
        return { do: verb, id, of: recent().id }
      case 'config undo':
        return { do: verb, path: random.pick(pathsOf(groups)) }
      case 'answer':
      case 'abort':
      case 'rollout undo':
        return { do: verb, group: random.pick(groups).name }
      default:
        return { do: verb } as Operation
    }
  }
  for (let id = 1, count = 6 + random.integer(18); id <= count; id++)
    operations.push(draw(id === 1 ? 'merge' : random.pick(verbs), id))
  return { groups, hasSchema: false, operations, git: seed % 4 === 0 ? 'keep-edits' : 'skip-rejected' }
}
