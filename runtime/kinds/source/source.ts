import { DURATION_PATTERN, parseDuration } from '../../../actors/vocabulary/duration.ts'
import type { KeptDocument, SourceProblem, SourceSpec, SourceView } from '../../control/source-views.ts'
import {
  array,
  boolean,
  closed,
  integer,
  mapOf,
  object,
  oneOf,
  ref,
  text,
  time,
  renamed,
} from '../../manifest/json-schema.ts'
import type { Problem } from '../../manifest/problems.ts'
import type { Column } from '../column.ts'
import { defineKind } from '../kind.ts'
import { dataOf, tableOf } from '../part.ts'
import { namespaceColumn, owningNamespace, plainKind, shortCommit } from '../plain-kind.ts'

export const BRANCH_DEFAULT = 'main'
export const INTERVAL_DEFAULT = '1m'
const INTERVAL_MS = { min: 1_000, max: 86_400_000 }
const READ_SETTINGS = ['tokenFile', 'user', 'webhookSecretFile', 'interval']
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/
/** `git@host:folder/name.git`. */
const SSH_SHORT = /^(\w[\w.-]*@)?\w[\w.-]*:(?!:|\/\/)[^@\s]+$/

const line = (description: string) => ({ ...text(description), minLength: 1, maxLength: 1_024 })
const file = (of: string) => ({ ...line(`an absolute path on central of a file with ${of}`), pattern: '^/' })

const url = line('a Git repository, or the absolute path of a folder on central')
const optional = {
  branch: { ...line(`a branch; default: ${BRANCH_DEFAULT}`), pattern: '^[^\\s*?:~^\\[\\\\]+$' },
  path: line('the folder in it that is read, and delivered to; default: all of it'),
  tokenFile: file('the token for https'),
  user: line('the account of the token, for hosts that ask for one'),
  webhookSecretFile: file('the secret of its webhooks'),
  interval: { ...text(`a time between two looks; default: ${INTERVAL_DEFAULT}`), pattern: DURATION_PATTERN },
  target: { ...boolean, description: 'it is only delivered to: central does not read it' },
}

/** No message repeats the address: it may hold a password. */
function urlFault({ url: given, tokenFile }: SourceSpec): string | undefined {
  const parsed = /^(https?|ssh|git|file):\/\//.test(given) && URL.canParse(given) ? new URL(given) : undefined
  if (parsed === undefined && !given.startsWith('/') && !SSH_SHORT.test(given))
    return 'expected https://…, ssh://…, git@HOST:PATH, or an absolute path on central'
  const { protocol = '', username = '', password = '', search = '', hostname = '' } = parsed ?? {}
  // Some hosts take a token in the place of the user.
  if (password !== '' || search !== '' || (username !== '' && protocol !== 'ssh:'))
    return 'expected an address without user, password or query, since it is kept in plain: put the token into a file on central and name that as tokenFile, and its account as user'
  if (tokenFile === undefined || protocol === 'https:' || (protocol === 'http:' && LOOPBACK.test(hostname)))
    return undefined
  return 'expected https with a tokenFile, or http on the machine of central'
}

function check(spec: SourceSpec): readonly Problem[] {
  const { path = '', interval = INTERVAL_DEFAULT } = spec
  const intervalMs = parseDuration(interval) ?? Infinity
  const faults = {
    url: urlFault(spec),
    path: path.split('/').includes('..') ? 'expected a folder within the source, without ".."' : undefined,
    interval: intervalMs < INTERVAL_MS.min || intervalMs > INTERVAL_MS.max ? 'expected 1s to 24h' : undefined,
  }
  const unused = READ_SETTINGS.filter(name => spec.target === true && name in spec).map(
    name =>
      [
        name,
        'is not for a target: central does not read it, and runners push with Git credentials of their own',
      ] as const,
  )
  return [...Object.entries(faults), ...unused].flatMap(([field, message]) =>
    message === undefined ? [] : [{ pointer: `/spec/${field}`, message }],
  )
}

const { routes: _, ...declared } = plainKind<SourceSpec>({
  kind: 'Source',
  plural: 'sources',
  namedBy: 'name',
  isOwnable: true,
  spec: closed({ url }, optional),
  check,
  columns: [],
})

const status = object(
  {
    state: oneOf('unknown', 'synced', 'partial', 'unreadable', 'target'),
    documents: array(object({ address: text(), file: text() }, { commit: text() })),
    problems: array(object({ file: text(), line: integer, message: text() })),
    kept: array(object({ address: text('gone from the source, and not removed'), reason: text() })),
  },
  {
    commit: text('the one that was read last; a plain folder has none'),
    changedAt: { ...time, description: 'when a look last found something new' },
    ...renamed('lookedAt', 'polledAt', { ...time, description: 'when this central last polled the source' }),
    failure: text('why the last look failed'),
  },
)

const own = {
  kind: text(),
  name: text(),
  labels: mapOf(text()),
  version: integer,
  updatedAt: time,
  by: text(),
}
const change = object({ address: text(), change: oneOf('added', 'changed', 'adopted', 'removed') })

const columns: readonly Column<SourceView>[] = [
  { title: 'NAME', cell: view => view.name },
  { title: 'STATE', cell: view => view.status.state },
  { title: 'COMMIT', cell: view => shortCommit(view.status.commit) },
  { title: 'DOCUMENTS', cell: view => view.status.documents.length },
  { title: 'CHANGED', cell: view => view.status.changedAt },
  { title: 'LOOKED', cell: view => view.status.lookedAt },
  { title: 'URL', cell: view => view.url, wide: true },
  namespaceColumn,
  { title: 'WHY', cell: view => troubleOf(view), sparse: true },
]

/** Why not everything is as the source says; undefined when it is. */
export function troubleOf({ status: { failure, problems, kept } }: SourceView): string | undefined {
  const files = new Set(problems.map(problem => problem.file)).size
  const parts = [
    files > 0 && `${files} bad ${files === 1 ? 'file' : 'files'}`,
    kept.length > 0 && `${kept.length} gone and not removed`,
  ]
  return failure ?? (parts.filter(Boolean).join(', ') || undefined)
}

export const problemColumns: readonly Column<SourceProblem>[] = [
  { title: 'AT', cell: problem => `${problem.file}:${problem.line}` },
  { title: 'PROBLEM', cell: problem => problem.message },
]

export const keptColumns: readonly Column<KeptDocument>[] = [
  { title: 'DOCUMENT', cell: one => one.address },
  { title: 'WHY', cell: one => one.reason },
]

/** A Git repository or a folder from which the leader declares the documents of a platform. */
export const source = defineKind<SourceView>({
  ...declared,
  components: {
    Source: object({ ...own, url, status }, { ...optional, namespace: owningNamespace }),
    Sync: object({ changes: array(change), source: ref('Source') }),
  },
  columns,
  parts: [
    dataOf('Spec', (view: SourceView) =>
      Object.fromEntries(Object.entries(view).filter(([name]) => name === 'url' || name in optional)),
    ),
    tableOf('Bad files', (view: SourceView) => view.status.problems, problemColumns),
    tableOf('Gone, and not removed', (view: SourceView) => view.status.kept, keptColumns),
    tableOf('Documents', (view: SourceView) => view.status.documents, [
      { title: 'DOCUMENT', cell: one => one.address },
      { title: 'FILE', cell: one => one.file },
      { title: 'COMMIT', cell: one => shortCommit(one.commit), sparse: true },
    ]),
  ],
})
