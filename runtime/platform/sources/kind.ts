import { DURATION_PATTERN, parseDuration } from '../../../actors/vocabulary/duration.ts'
import type { KeptDocument, SourceProblem, SourceSpec, SourceView } from '../../core/contract/source-views.ts'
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
} from '../../core/manifest/json-schema.ts'
import type { Problem } from '../../core/manifest/problems.ts'
import type { Column } from '../../core/kinds/column.ts'
import { defineKind } from '../../core/kinds/kind.ts'
import { dataOf, tableOf } from '../../core/kinds/part.ts'
import { namespaceColumn, owningNamespace, plainKind, shortCommit } from '../../core/kinds/plain-kind.ts'

export const BRANCH_DEFAULT = 'main'
export const INTERVAL_DEFAULT = '1m'
const INTERVAL_MS = { min: 1_000, max: 86_400_000 }
const READ_SETTINGS = ['tokenFile', 'user', 'webhookSecretFile', 'interval']
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/
/** `git@host:folder/name.git`. */
const SSH_SHORT = /^(\w[\w.-]*@)?\w[\w.-]*:(?!:|\/\/)[^@\s]+$/

const line = (description: string) => ({ ...text(description), minLength: 1, maxLength: 1_024 })
const file = (of: string) => ({
  ...line(`the absolute path of a file on central that contains ${of}`),
  pattern: '^/',
})

const url = line('a Git repository URL, or the absolute path of a directory on central')
const optional = {
  branch: { ...line(`a branch name (default: ${BRANCH_DEFAULT})`), pattern: '^[^\\s*?:~^\\[\\\\]+$' },
  path: line('the directory within the source to read from and deliver to (default: the root)'),
  tokenFile: file('the HTTPS access token'),
  user: line('the user name for the token, if the Git host requires one'),
  webhookSecretFile: file('the webhook secret'),
  interval: { ...text(`a polling interval (default: ${INTERVAL_DEFAULT})`), pattern: DURATION_PATTERN },
  target: {
    ...boolean,
    description:
      'true if the source is only a target for GitOps delivery. Central does not read manifests from it',
  },
}

/** No message repeats the URL, because it may contain a password. */
function urlFault({ url: given, tokenFile }: SourceSpec): string | undefined {
  const parsed = /^(https?|ssh|git|file):\/\//.test(given) && URL.canParse(given) ? new URL(given) : undefined
  if (parsed === undefined && !given.startsWith('/') && !SSH_SHORT.test(given))
    return 'expected https://…, ssh://…, git@HOST:PATH, or an absolute path on central'
  const { protocol = '', username = '', password = '', search = '', hostname = '' } = parsed ?? {}
  // Some Git hosts accept a token as the user name.
  if (password !== '' || search !== '' || (username !== '' && protocol !== 'ssh:'))
    return 'expected a URL without a user, password or query, because the URL is stored unencrypted: set tokenFile to a file on central that contains the token, and set user to the account name'
  if (tokenFile === undefined || protocol === 'https:' || (protocol === 'http:' && LOOPBACK.test(hostname)))
    return undefined
  return "tokenFile requires an https URL, or an http URL on central's own host"
}

function check(spec: SourceSpec): readonly Problem[] {
  const { path = '', interval = INTERVAL_DEFAULT } = spec
  const intervalMs = parseDuration(interval) ?? Infinity
  const faults = {
    url: urlFault(spec),
    path: path.split('/').includes('..') ? 'expected a directory within the source, without ".."' : undefined,
    interval: intervalMs < INTERVAL_MS.min || intervalMs > INTERVAL_MS.max ? 'expected 1s to 24h' : undefined,
  }
  const unused = READ_SETTINGS.filter(name => spec.target === true && name in spec).map(
    name =>
      [
        name,
        'is not allowed for a target: central does not read a target, and runners push with their own Git credentials',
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
    kept: array(
      object({
        address: text('a resource that was removed from the source but not deleted'),
        reason: text(),
      }),
    ),
  },
  {
    commit: text('the last commit that central read, omitted for a plain directory'),
    changedAt: { ...time, description: 'when a poll last found a change' },
    ...renamed('lookedAt', 'polledAt', { ...time, description: 'when this central last polled the source' }),
    failure: text('why the last poll failed'),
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
  { title: 'CHANGED', age: 'CHANGED', cell: view => view.status.changedAt },
  { title: 'POLLED', age: 'POLLED', cell: view => view.status.lookedAt },
  { title: 'URL', cell: view => view.url, wide: true },
  namespaceColumn,
  { title: 'REASON', cell: view => troubleOf(view), sparse: true },
]

/** Summarizes why the source is not fully synced. Returns undefined if it is. */
export function troubleOf({ status: { failure, problems, kept } }: SourceView): string | undefined {
  const files = new Set(problems.map(problem => problem.file)).size
  const parts = [
    files > 0 && `${files} invalid ${files === 1 ? 'file' : 'files'}`,
    kept.length > 0 && `${kept.length} not pruned`,
  ]
  return failure ?? (parts.filter(Boolean).join(', ') || undefined)
}

const problemColumns: readonly Column<SourceProblem>[] = [
  { title: 'LOCATION', cell: problem => `${problem.file}:${problem.line}` },
  { title: 'PROBLEM', cell: problem => problem.message },
]

const keptColumns: readonly Column<KeptDocument>[] = [
  { title: 'DOCUMENT', cell: one => one.address },
  { title: 'REASON', cell: one => one.reason },
]

/** A Git repository or folder that the leader syncs manifests from. */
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
    tableOf('Invalid files', (view: SourceView) => view.status.problems, problemColumns),
    tableOf('Removed from the source, but not pruned', (view: SourceView) => view.status.kept, keptColumns),
    tableOf('Documents', (view: SourceView) => view.status.documents, [
      { title: 'DOCUMENT', cell: one => one.address },
      { title: 'FILE', cell: one => one.file },
      { title: 'COMMIT', cell: one => shortCommit(one.commit), sparse: true },
    ]),
  ],
})
