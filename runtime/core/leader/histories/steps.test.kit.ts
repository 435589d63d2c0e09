// Converts a history to readable steps and back. `regressions/` has examples.
import { groupOf, type History, type Operation, OVERRIDE } from './draw-history.test.kit.ts'

const GROUP = /^group (\w+)(?: after (\w+))?( with override)?: (.+)$/
const WRITE = /^#(\d+) (urgent )?(edit|manifest|rollback-all) (.+) by (root|shop|bank)(?:, bad in (\w+))?$/
const OTHERS = [
  /^#(?<id>\d+) (?<do>job undo|job retry|revert|cancel|cancel --abort) #(?<of>\d+)$/,
  /^(?<do>config undo) (?<path>\S+)$/,
  /^(?<do>offline|online) (?<node>\S+)$/,
  /^(?<do>answer|pause|resume|abort|retry|keep|skip-wait|rollout undo) (?<group>\w+)$/,
  /^(?<do>freeze|thaw|wait|settle|restart|rerun)$/,
]

export function formatSteps({ groups, hasSchema, git, operations }: History): string {
  const head = groups.map(({ name, after, paths, nodes }) => {
    const override = paths.includes(OVERRIDE) ? ' with override' : ''
    return `group ${name}${after ? ` after ${after}` : ''}${override}: ${nodes.join(' ')}`
  })
  return [
    ...head,
    ...(hasSchema ? ['schema'] : []),
    ...(git ? [`git ${git}`] : []),
    '',
    ...operations.map(formatStep),
  ].join('\n')
}

function formatStep(one: Operation): string {
  if ('of' in one) return `#${one.id} ${one.do} #${one.of}`
  if (one.do !== 'write') return Object.values(one).join(' ')
  const keys = [...one.set, ...one.remove.map(key => `-${key}`)].join(' ')
  const bad = one.badIn ? `, bad in ${one.badIn}` : ''
  return `#${one.id} ${one.isUrgent ? 'urgent ' : ''}${one.as} ${keys} by ${one.by}${bad}`
}

/** Skips comments, which begin with `//`. Throws for an unknown step. */
export function parseSteps(text: string): History {
  const lines = text.split('\n').filter(line => line !== '' && !line.startsWith('//'))
  const groups = lines.flatMap(line => {
    const [, name, after, override, nodes = ''] = GROUP.exec(line) ?? []
    return name === undefined ? [] : groupOf(name, after, nodes.split(' '), override !== undefined)
  })
  const git = (['keep-edits', 'skip-rejected'] as const).find(flag => lines.includes(`git ${flag}`))
  const operations = lines
    .filter(line => line !== 'schema' && line !== `git ${git}` && !GROUP.test(line))
    .map(parseStep)
  return { groups, hasSchema: lines.includes('schema'), operations, ...(git && { git }) }
}

function parseStep(line: string): Operation {
  const [, id, urgent, as, keys, by, badIn] = WRITE.exec(line) ?? []
  if (keys !== undefined) {
    const set = keys.split(' ').filter(key => !key.startsWith('-'))
    const remove = keys.split(' ').flatMap(key => (key.startsWith('-') ? key.slice(1) : []))
    return { do: 'write', id: Number(id), set, remove, as, by, isUrgent: Boolean(urgent), badIn } as Operation
  }
  const fields = OTHERS.map(form => form.exec(line)?.groups).find(Boolean)
  if (fields === undefined) throw new Error(`unknown step: ${line}`)
  const numbers = 'of' in fields && { id: Number(fields['id']), of: Number(fields['of']) }
  return { ...fields, ...numbers } as Operation
}
