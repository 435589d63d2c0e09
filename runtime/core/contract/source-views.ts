import { DURATION_PATTERN } from '../../../actors/domain/duration.ts'
import {
  array,
  boolean,
  closed,
  type Infer,
  integer,
  mapOf,
  narrow,
  object,
  oneOf,
  ref,
  text,
  time,
} from '../manifest/json-schema.ts'
import type { Caller } from './caller.ts'
import { owningNamespace } from './document-views.ts'
import type { Page, PageRequest } from './views.ts'

export const BRANCH_DEFAULT = 'main'
export const INTERVAL_DEFAULT = '1m'

const line = (description: string) => ({ ...text(description), minLength: 1, maxLength: 1_024 })
const file = (of: string) => ({
  ...line(`the absolute path of a file on central that contains ${of}`),
  pattern: '^/',
})

const url = line('a Git repository URL, or the absolute path of a directory on central')

export const optionalSourceFields = {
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

export const sourceSpecSchema = closed({ url }, optionalSourceFields)
export interface SourceSpec extends Infer<typeof sourceSpecSchema> {}

const state = oneOf('unknown', 'synced', 'partial', 'unreadable', 'target')
/**
 * - `unknown`: this central has not polled yet.
 * - `partial`: `problems` or `kept` is not empty.
 * - `unreadable`: the last poll failed, see `failure`.
 * - `target`: runners write to it, and central never polls it.
 */
export type SourceState = Infer<typeof state>

const document = object(
  {
    /** `offer/postgres`, `schema/schemas/shop`. */
    address: text(),
    /** Relative to the source's `path`. */
    file: text(),
  },
  {
    /** The commit that last changed it. */
    commit: text(),
  },
)
export interface SourceDocument extends Infer<typeof document> {}

const problem = object({ file: text(), line: integer, message: text() })
/** Why a file was rejected. Its earlier declarations remain. */
export interface SourceProblem extends Infer<typeof problem> {}

const kept = object({
  address: text('a resource that was removed from the source but not deleted'),
  reason: text(),
})
/** A document that was removed from the source but not deleted. */
export interface KeptDocument extends Infer<typeof kept> {}

const status = object(
  {
    state,
    documents: array(document),
    problems: array(problem),
    kept: array(kept),
  },
  {
    commit: text('the last commit that central read, omitted for a plain directory'),
    /** Omitted if the source was never read. */
    changedAt: { ...time, description: 'when a poll last found a change' },
    /** Includes failed polls. */
    polledAt: { ...time, description: 'when this central last polled the source' },
    /** All other fields are then from the poll before. */
    failure: text('why the last poll failed'),
  },
)
export interface SourceStatus extends Infer<typeof status> {}

const own = {
  kind: narrow<'Source'>(text()),
  name: text(),
  labels: mapOf(text()),
  version: integer,
  updatedAt: time,
  by: text(),
}

export const sourceSchema = object(
  { ...own, url, status },
  { ...optionalSourceFields, namespace: owningNamespace },
)
/** A source's declaration and last sync result, from `GET sources` and `GET sources/{name}`. */
export interface SourceView extends Infer<typeof sourceSchema> {}

/** `adopted` means that the document was previously declared manually or by another source. */
const change = object({ address: text(), change: oneOf('added', 'changed', 'adopted', 'removed') })

export const syncSchema = object({ changes: array(change), source: ref<SourceView>('Source') })
/** The result of `POST sources/{name}/sync`. */
export interface SyncView extends Infer<typeof syncSchema> {}

/** A raw webhook request from a Git host. */
export interface PushHook {
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>
  readonly body: Uint8Array
}

export interface SourceControl {
  sources(page: PageRequest): Page<SourceView>
  source(name: string): SourceView
  /**
   * Polls now and resolves when all changes are recorded. `prune` deletes documents even if most were removed from the
   * source.
   */
  syncSource(name: string, options: { readonly prune: boolean }, caller: Caller): Promise<SyncView>
  /** Triggers a poll of the sources whose secret and branch match the webhook. */
  wakeSources(hook: PushHook): Promise<'woken' | 'other-branch' | 'unsigned'>
}
