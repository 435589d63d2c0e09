import type { GroupView } from '../../../core/contract/views.ts'
import { tryParseJson } from '../../../lib/text/try-parse-json.ts'
import { type Declared, documentOf } from './documents.ts'

type Labels = GroupView['labels']

/** The fields of the group form, as typed. */
export interface GroupFields {
  readonly sets: readonly string[]
  readonly overrides: readonly { readonly where: string; readonly set: string }[]
  readonly after: readonly string[]
  readonly soak: string
  readonly policy: string
  readonly labels: string
  readonly processes: string
  readonly acceptRisks: string
}

type Spec = Pick<GroupView, 'sets' | 'policy' | 'overrides' | 'after' | 'processes' | 'acceptRisks'>

/** Returns the manifest that declares a group as it is. */
export function groupManifest(group: GroupView): Declared {
  const { name, namespace, labels, sets, merge, overrides, policy, after, selector, processes, absentAfter } =
    group
  const nodes = { nodes: selector?.labels, nodesOf: selector?.namespace }
  return documentOf(
    'Group',
    { name, ...withoutEmpty({ namespace, labels }) },
    withoutEmpty({
      sets,
      merge,
      overrides,
      policy,
      after,
      ...nodes,
      processes,
      absentAfter,
      acceptRisks: group.acceptRisks,
    }),
  )
}

export function groupFieldsOf({ metadata, spec }: Declared): GroupFields {
  const { sets, policy, overrides = [], after, processes = [], acceptRisks = [] } = spec as Spec
  return {
    sets,
    policy,
    overrides: overrides.map(({ where, set }) => ({ where: formatLabels(where), set })),
    after: after?.groups ?? [],
    soak: after?.soak ?? '',
    labels: formatLabels(metadata.labels ?? {}),
    processes: processes.map(quoted).join(', '),
    acceptRisks: acceptRisks.map(quoted).join(', '),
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
    withoutEmpty({
      ...spec,
      sets,
      overrides,
      policy,
      after,
      processes: parseNames(fields.processes),
      acceptRisks: parseNames(fields.acceptRisks),
    }),
  )
}

/** Returns why the fields do not form a manifest. Central does the full validation. */
export function groupProblem({
  sets,
  overrides,
  labels,
  processes,
  acceptRisks,
}: GroupFields): string | undefined {
  if (sets.length === 0) return 'add at least one ConfigSet'
  const wrong = overrides.find(({ where }) => where.trim() === '' || parseLabels(where) === undefined)
  if (wrong !== undefined)
    return `the override ${wrong.set} needs node labels such as region=eu, each name once`
  if (parseNames(processes) === undefined) return 'write processes as web, mailer'
  if (parseNames(acceptRisks) === undefined) return 'write accepted risks as one-node, uncounted:mailer'
  return parseLabels(labels) === undefined ? 'write labels as env=prod, team=shop, each name once' : undefined
}

function withoutEmpty(fields: Declared['spec']): Declared['spec'] {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => Object.keys(value ?? {}).length > 0))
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
