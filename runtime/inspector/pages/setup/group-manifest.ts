import type { GroupView } from '../../../core/contract/views.ts'
import { tryParseJson } from '../../../lib/text/try-parse-json.ts'
import { type Declared, documentOf } from './documents.ts'
import { withoutEmpty } from '../../../lib/collections/without-empty.ts'
import { ABSENT_AFTER_DEFAULT, type SettingName, settingsOf } from '../../../../actors/group/settings.ts'

type Labels = GroupView['labels']

/** `after` has controls of its own. */
type TextSetting = Exclude<SettingName, 'after'>

interface TextField {
  readonly label: string
  readonly hint: string
  /** Returns undefined if the text is malformed. By default, the value is the trimmed text. */
  readonly parse?: (typed: string) => unknown
  /** An example for the error about a malformed text. */
  readonly example?: string
}

const TEXT_FIELDS: Readonly<Record<TextSetting, TextField>> = {
  processes: {
    label: 'Processes',
    hint: 'Optional. The processes that each node must run. A node that lacks one does not count as applied.',
    parse: parseNames,
    example: 'web, mailer',
  },
  acceptRisks: {
    label: 'Accepted risks',
    hint: 'Optional. The codes of findings that become notes. Example: one-node, uncounted:mailer',
    parse: parseNames,
    example: 'one-node, uncounted:mailer',
  },
  absentAfter: {
    label: 'Absent after',
    hint: `Optional. How long a node can be offline before rollouts stop waiting for it. Default: ${ABSENT_AFTER_DEFAULT}`,
  },
}

export const textFields = Object.entries(TEXT_FIELDS) as readonly [TextSetting, TextField][]

/** The fields of the group form, as typed. */
export interface GroupFields extends Readonly<Record<TextSetting, string>> {
  readonly sets: readonly string[]
  readonly overrides: readonly { readonly where: string; readonly set: string }[]
  readonly after: readonly string[]
  readonly soak: string
  readonly policy: string
  readonly labels: string
}

type Spec = Pick<GroupView, 'sets' | 'policy' | 'overrides' | SettingName>

/** Returns the manifest that declares a group as it is. */
export function groupManifest(group: GroupView): Declared {
  const { name, namespace, labels, sets, merge, overrides, policy, selector } = group
  const nodes = { nodes: selector?.labels, nodesOf: selector?.namespace }
  return documentOf(
    'Group',
    { name, ...withoutEmpty({ namespace, labels }) },
    withoutEmpty({ sets, merge, overrides, policy, ...nodes, ...settingsOf(group) }),
  )
}

export function groupFieldsOf({ metadata, spec }: Declared): GroupFields {
  const { sets, policy, overrides = [], after } = spec as Spec
  const texts = textFields.map(([name]) => [name, formatSetting(spec[name])])
  return {
    sets,
    policy,
    overrides: overrides.map(({ where, set }) => ({ where: formatLabels(where), set })),
    after: after?.groups ?? [],
    soak: after?.soak ?? '',
    labels: formatLabels(metadata.labels ?? {}),
    ...(Object.fromEntries(texts) as Record<TextSetting, string>),
  }
}

/** Writes the fields into a manifest, and keeps everything else. */
export function withGroupFields({ metadata, spec }: Declared, fields: GroupFields): Declared {
  const { sets, policy, after: groups } = fields
  const { labels: _, ...identity } = metadata
  const overrides = fields.overrides.map(({ where, set }) => ({ where: parseLabels(where) ?? {}, set }))
  const after =
    groups.length === 0 ? {} : withoutEmpty({ ...(spec as Spec).after, groups, soak: fields.soak.trim() })
  return documentOf(
    'Group',
    { ...identity, ...withoutEmpty({ labels: parseLabels(fields.labels) }) },
    withoutEmpty({ ...spec, sets, overrides, policy, after, ...parseSettings(fields) }),
  )
}

/** Returns why the fields do not form a manifest. Central does the full validation. */
export function groupProblem(fields: GroupFields): string | undefined {
  const { sets, overrides, labels } = fields
  if (sets.length === 0) return 'add at least one ConfigSet'
  const wrong = overrides.find(({ where }) => where.trim() === '' || parseLabels(where) === undefined)
  if (wrong !== undefined)
    return `the override ${wrong.set} needs node labels such as region=eu, each name once`
  const settings = parseSettings(fields)
  for (const [name, { label, example }] of textFields)
    if (settings[name] === undefined) return `write ${label.toLowerCase()} as ${example}`
  return parseLabels(labels) === undefined ? 'write labels as env=prod, team=shop, each name once' : undefined
}

function parseSettings(fields: GroupFields): Declared['spec'] {
  return Object.fromEntries(
    textFields.map(([name, { parse }]) => [name, parse ? parse(fields[name]) : fields[name].trim()]),
  )
}

function formatSetting(value: unknown = ''): string {
  return Array.isArray(value) ? value.map(quoted).join(', ') : String(value)
}

function formatLabels(labels: Labels): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${quoted(value)}`)
    .join(', ')
}

function quoted(text: string): string {
  return /[\s,"[\]]/.test(text) ? JSON.stringify(text) : text
}

/** Returns undefined for a malformed escape. */
function unquoted(typed: string): string | undefined {
  return typed.startsWith('"') ? (tryParseJson(typed) as string | undefined) : typed
}

/** Matches `name` or `"any name"`, and the separator after it. */
const NAME = /\s*("(?:[^"\\]|\\[^])*"|[^\s,"[\]]+)(?:[\s,]+|$)/gy
/** Matches a list as in a finding's fix, such as `processes: [web] # comment`. */
const PASTED_LIST = /^\s*(?:\w+:\s*)?\[(.*)\]\s*(?:#.*)?$/s

/** Returns undefined if the text is malformed. */
function parseNames(typed: string): readonly string[] | undefined {
  const text = PASTED_LIST.exec(typed)?.[1] ?? typed
  if (text.replaceAll(NAME, '').trim() !== '') return undefined
  const names = [...text.matchAll(NAME)].map(([, name = '']) => unquoted(name))
  return names.every(name => name !== undefined) ? [...new Set(names)] : undefined
}

/** Matches `name=value` or `name="any value"`, and the separator after it. */
const LABEL = /\s*([^\s,=]+)=("(?:[^"\\]|\\[^])*"|[^\s,"]*)(?:[\s,]+|$)/gy

/** Returns undefined if the text is malformed or repeats a name. */
function parseLabels(text: string): Labels | undefined {
  if (text.replaceAll(LABEL, '').trim() !== '') return undefined
  const labels = new Map<string, string>()
  for (const [, name = '', typed = ''] of text.matchAll(LABEL)) {
    const value = unquoted(typed)
    if (value === undefined || labels.has(name)) return undefined
    labels.set(name, value)
  }
  return Object.fromEntries(labels)
}
