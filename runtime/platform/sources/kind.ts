import { parseDuration } from '../../../actors/domain/duration.ts'
import {
  INTERVAL_DEFAULT,
  type KeptDocument,
  optionalSourceFields,
  type SourceProblem,
  sourceSchema,
  type SourceSpec,
  sourceSpecSchema,
  type SourceView,
  syncSchema,
} from '../../core/contract/source-views.ts'
import type { Problem } from '../../core/manifest/problems.ts'
import type { Column } from '../../core/kinds/column.ts'
import { defineKind } from '../../core/kinds/kind.ts'
import { yamlSection, tableSection } from '../../core/kinds/describe-section.ts'
import { namespaceColumn, plainKind, shortCommit } from '../../core/kinds/plain-kind.ts'

const INTERVAL_MS = { min: 1_000, max: 86_400_000 }
const READ_SETTINGS = ['tokenFile', 'user', 'webhookSecretFile', 'interval']
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/
/** `git@host:folder/name.git`. */
const SSH_SHORT = /^(\w[\w.-]*@)?\w[\w.-]*:(?!:|\/\/)[^@\s]+$/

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
  spec: sourceSpecSchema,
  check,
  columns: [],
})

const columns: readonly Column<SourceView>[] = [
  { title: 'NAME', cell: view => view.name },
  { title: 'STATE', cell: view => view.status.state },
  { title: 'COMMIT', cell: view => shortCommit(view.status.commit) },
  { title: 'DOCUMENTS', cell: view => view.status.documents.length },
  { title: 'CHANGED', age: 'CHANGED', cell: view => view.status.changedAt },
  { title: 'POLLED', age: 'POLLED', cell: view => view.status.polledAt },
  { title: 'URL', cell: view => view.url, wide: true },
  namespaceColumn,
  { title: 'REASON', cell: view => summarizeProblems(view), sparse: true },
]

/** Summarizes why the source is not fully synced. Returns undefined if it is. */
export function summarizeProblems({ status: { failure, problems, kept } }: SourceView): string | undefined {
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
  components: { Source: sourceSchema, Sync: syncSchema },
  columns,
  parts: [
    yamlSection('Spec', (view: SourceView) =>
      Object.fromEntries(
        Object.entries(view).filter(([name]) => name === 'url' || name in optionalSourceFields),
      ),
    ),
    tableSection('Invalid files', (view: SourceView) => view.status.problems, problemColumns),
    tableSection(
      'Removed from the source, but not pruned',
      (view: SourceView) => view.status.kept,
      keptColumns,
    ),
    tableSection('Documents', (view: SourceView) => view.status.documents, [
      { title: 'DOCUMENT', cell: one => one.address },
      { title: 'FILE', cell: one => one.file },
      { title: 'COMMIT', cell: one => shortCommit(one.commit), sparse: true },
    ]),
  ],
})
