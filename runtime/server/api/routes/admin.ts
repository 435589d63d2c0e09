import type { FastifyInstance } from 'fastify'
import { type Address, kindOf, pathAfterKind } from '../../../../actors/domain/address.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { StateReads } from '../../../core/contract/reads.ts'
import type { AuditView } from '../../../core/contract/views.ts'
import {
  anyValue,
  array,
  boolean,
  closed,
  integer,
  nullable,
  object,
  oneOf,
  ref,
  text,
  time,
} from '../../../core/manifest/json-schema.ts'
import { pathSchema } from '../../../core/manifest/schemas.ts'
import type { ApiContext } from '../api-context.ts'
import { guardedAudit } from '../guard-audit.ts'
import { assertConfigPath } from '../parse-request.ts'
import { pageRequest, withOpaqueCursor, seqIn } from '../cursor.ts'
import { requirePathAccess, guardReads } from '../guard-reads.ts'
import { readerOf } from '../consistency.ts'
import { requiredVersion } from '../representations.ts'
import { dryRunQuery, jobOrPreviewResponses, pageQuery, query, addRoute } from '../schemas/route-schema.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import { diffEntries, layerEntries } from '../../../core/planner/resolve-bundle.ts'
import { centralsOf } from './cluster.ts'
import { changeOrPreview } from './config.ts'

/** The rest of such a URL is one path, including slashes. */
export const ADMIN_AUDIT = '/api/v1/admin/audit/'
const tag = 'admin'

/** Admin routes that are compatible with Confman and use its terms. */
export function adminRoutes(app: FastifyInstance, context: ApiContext): void {
  statusRoute(app, context)
  rollbackRoute(app, context)
  auditRoute(app, context)
}

function statusRoute(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  const list = centralsOf(context)
  const status = object({
    status: oneOf('healthy', 'degraded'),
    cluster: text(),
    leader: nullable(ref('Central')),
    raftTerm: { ...integer, description: 'the leader epoch' },
    raftIndex: {
      ...integer,
      description: 'the sequence number of the last record that this central applied',
    },
    nodes: array(ref('Central')),
    frozen: boolean,
    checks: array(object({ name: text(), ok: boolean, detail: text() })),
  })

  addRoute(app, 'GET', '/api/v1/admin/status', {
    access: 'authenticated',
    tag,
    summary: 'Get the cluster health and the current leader',
    answers: { 200: status },
    async handler(request) {
      const { ready, checks, cluster, epoch } = control.health()
      const nodes = list(request)
      return {
        status: ready ? 'healthy' : 'degraded',
        cluster,
        leader: nodes.find(({ role }) => role === 'leading') ?? null,
        raftTerm: epoch,
        raftIndex: seqIn(control.index()),
        nodes,
        frozen: control.frozen(),
        checks,
      }
    },
  })
}

function rollbackRoute(app: FastifyInstance, context: ApiContext): void {
  addRoute(app, 'POST', '/api/v1/admin/rollback', {
    access: 'filtered-command',
    tag,
    summary: 'Restore an earlier version of a ConfigSet as a new version, and roll it out',
    query: query(dryRunQuery),
    body: closed(
      { namespace: { ...pathSchema, description: 'the path of the ConfigSet' } },
      {
        version: {
          ...integer,
          minimum: 1,
          description: 'the version to restore (default: the previous one)',
        },
      },
    ),
    answers: jobOrPreviewResponses,
    config: { isVersioned: true, hasNoRateLimit: true },
    async handler(request, reply) {
      const { namespace: path, version: from } = request.body
      requirePathAccess(readerOf(context, request), path)
      const version = from === undefined ? {} : { from }
      const head = requiredVersion(request.headers)
      const ifMatch = head === undefined ? {} : { ifMatch: { version: head } }
      const change = { path, set: {}, remove: [], ...version, ...ifMatch, isRollback: true } as const
      return changeOrPreview(context, request, reply, change, request.query.dryRun)
    },
  })
}

function auditRoute(app: FastifyInstance, context: ApiContext): void {
  const event = object(
    {
      id: text(),
      timestamp: time,
      raftTerm: integer,
      raftIndex: integer,
      action: text(),
      outcome: oneOf('accepted', 'refused'),
      actor: object({ type: text(), id: text() }, { ip: text() }),
      resource: object({ namespace: text() }, { key: text() }),
    },
    {
      change: object(
        { previousVersion: integer, newVersion: integer },
        { previousValue: anyValue, newValue: anyValue },
      ),
      workflow: object({ requestId: text(), state: text() }),
    },
  )
  addRoute(app, 'GET', `${ADMIN_AUDIT}:namespace`, {
    access: 'filtered',
    tag,
    summary: 'List changes at and below a path, with their authors and old and new values, newest first',
    query: pageQuery(),
    params: { namespace: text('a path. Slashes do not need to be encoded') },
    answers: { 200: object({ items: array(event), next: nullable(text()) }) },
    async handler(request) {
      const namespace = assertConfigPath(request.params.namespace)
      const reader = readerOf(context, request)
      requirePathAccess(reader, namespace)
      const list = `admin-audit${namespace}`
      const keep = (data: CborValue): boolean => isAbout(data, namespace)
      const page = await guardedAudit(context.control, reader, pageRequest(list, request.query), { keep })
      const reads = guardReads(context.control, reader)
      const items = await Promise.all(page.items.map(entry => eventsOf(reads, entry, namespace)))
      return withOpaqueCursor(list, { items: items.flat(), next: page.next })
    },
  })
}

/** Whether an audit entry changes a ConfigSet in the namespace, or one of the namespace's own documents. */
function isAbout(data: CborValue, namespace: string): boolean {
  const { resource, detail } = data as unknown as AuditView
  if (setsBelow({ detail }, namespace).length > 0) return true
  const documents = (detail['documents'] ?? []) as readonly { readonly address: string }[]
  return [resource, ...documents.map(({ address }) => address)].some(one => isBelow(one, namespace))
}

function isBelow(address: string, namespace: string): boolean {
  const path = `/${pathAfterKind(address as Address)}`
  const isAtPath = ['configset', 'namespace', 'rule', 'schema'].includes(kindOf(address as Address))
  return isAtPath && (path === namespace || path.startsWith(`${namespace}/`))
}

/** Returns one event for each ConfigSet that an entry changed. */
async function eventsOf(reads: StateReads, entry: AuditView, namespace: string) {
  const { at, actor, ip, outcome, detail } = entry
  const common = {
    id: entry.id,
    timestamp: at,
    raftTerm: entry.epoch,
    raftIndex: seqIn(entry.id),
    outcome,
    actor: {
      type: kindOf(actor as Address),
      id: pathAfterKind(actor as Address),
      ...(ip === undefined ? {} : { ip }),
    },
  }
  const sets = setsBelow(entry, namespace)
  if (sets.length === 0)
    return [
      {
        ...common,
        action: entry.action,
        resource: { namespace: `/${pathAfterKind(entry.resource as Address)}` },
      },
    ]
  const { id: requestId } = (detail['request'] ?? {}) as { readonly id?: string }
  const workflow = requestId === undefined ? {} : { workflow: { requestId, state: 'published' } }
  return Promise.all(
    sets.map(async set => {
      // A rejected change published nothing, so its values are not shown.
      const { key, ...values } = outcome === 'accepted' ? await changedValues(reads, set) : {}
      return {
        ...common,
        action: actionOf(set),
        resource: { namespace: set.path, ...(key === undefined ? {} : { key }) },
        change: { ...values, previousVersion: set.before, newVersion: set.after },
        ...(outcome === 'accepted' ? workflow : {}),
      }
    }),
  )
}

function actionOf({ before, digest }: AuditedSet): string {
  if (digest === null) return 'config.deleted'
  return before === 0 ? 'config.created' : 'config.updated'
}

/** A ConfigSet as recorded in an audit entry. */
export interface AuditedSet {
  readonly path: string
  readonly before: number
  readonly after: number
  readonly digest: string | null
}

type Values = Readonly<Record<string, CborValue>>

/** One change to one ConfigSet. For a single key the values are bare. For several keys they are maps by key. */
export interface ChangedValues {
  readonly key?: string
  readonly previousValue?: CborValue | Values
  readonly newValue?: CborValue | Values
}

/** Returns an audit entry's ConfigSets at or below a path. */
function setsBelow({ detail }: Pick<AuditView, 'detail'>, namespace: string): readonly AuditedSet[] {
  const sets = (detail['sets'] ?? []) as unknown as readonly AuditedSet[]
  return sets.filter(({ path }) => path === namespace || path.startsWith(`${namespace}/`))
}

/** Returns the values before and after a change, or nothing if those versions are no longer retained. */
export async function changedValues(
  reads: Pick<StateReads, 'path'>,
  { path, before, after, digest }: AuditedSet,
): Promise<ChangedValues> {
  const old = before === 0 ? {} : await entriesAt(reads, path, before)
  const fresh = digest === null ? {} : await entriesAt(reads, path, after)
  if (old === undefined || fresh === undefined) return {}
  const changes = diffEntries(layered(path, old), layered(path, fresh))
  const [only] = changes
  if (only !== undefined && changes.length === 1)
    return {
      key: only.key,
      ...(only.before === undefined ? {} : { previousValue: only.before }),
      ...(only.after === undefined ? {} : { newValue: only.after }),
    }
  const by = (side: 'before' | 'after'): Values =>
    Object.fromEntries(changes.flatMap(one => (one[side] === undefined ? [] : [[one.key, one[side]]])))
  return { previousValue: by('before'), newValue: by('after') }
}

/** Returns the entries of a version, or undefined if it is deleted or compacted. */
async function entriesAt(
  reads: Pick<StateReads, 'path'>,
  path: string,
  version: number,
): Promise<Entries | undefined> {
  try {
    return (await reads.path(path, version)).entries as Entries
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_ENGINE_NOT_FOUND') || isKonorError(thrown, 'KONOR_ENGINE_COMPACTED'))
      return undefined
    throw thrown
  }
}

function layered(path: string, entries: Entries) {
  return layerEntries([{ path, entries }])
}
