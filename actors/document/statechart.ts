import type { CborValue } from '../domain/canonical/cbor-value.ts'
import type { Digest } from '../domain/canonical/digest.ts'
import { defineStatechart, type On } from '../domain/statechart.ts'
import { createdSeqField, SINCE } from '../domain/fold-version.ts'
import { type Stamp } from '../domain/instruction.ts'

/** The statechart for plain documents of every kind. A document's address contains its own kind, not this name. */
export const DOCUMENT_STATECHART = 'document@1'
/** Maximum number of versions that stay readable. Older ones remain only in the journal. */
export const DOCUMENT_VERSIONS_KEPT_MAX = 50

export interface DocumentVersion {
  readonly version: number
  /** Covers the owner, labels and spec. */
  readonly digest: Digest
  readonly deleted: boolean
  readonly atMs: number
  readonly by: string
  readonly job: string
  /** The record that declared this version of an offer. Absent before fold version 12. */
  readonly seq?: number
}

export interface DocumentContext {
  /** The kind as it appears in the address, such as `team`. */
  readonly kind: string
  /** The name or path. */
  readonly name: string
  /** `metadata.namespace`: the Namespace that owns it. */
  readonly namespace?: string | undefined
  readonly labels: Readonly<Record<string, string>>
  readonly spec: Readonly<Record<string, CborValue>>
  /**
   * The record that created the document with an owner, or redeclared it with one after a deletion. Since fold version
   * 13.
   */
  readonly createdSeq?: number
  /** The declared head. A deletion is a separate version. */
  readonly head: DocumentVersion
  /** Newest first, including the head. */
  readonly versions: readonly DocumentVersion[]
}

type Declared = Pick<DocumentContext, 'namespace' | 'labels' | 'spec'> &
  Pick<DocumentVersion, 'digest' | 'by' | 'job'>

type DocumentEvent =
  | ({ readonly type: 'DECLARE' } & Declared)
  | ({ readonly type: 'DELETE' } & Pick<Declared, 'by' | 'job'>)

declare module '../domain/instruction.ts' {
  interface Events {
    readonly document: DocumentEvent
  }
  interface Inputs {
    readonly document: Declared & Pick<DocumentContext, 'kind' | 'name'>
  }
}

/** A resource without behaviour. It stores the latest declaration and the version history. */
export const documentStatechart = defineStatechart<DocumentContext>()({
  kind: 'document',
  name: DOCUMENT_STATECHART,
  initialContext(input, at) {
    const { kind, name, namespace, labels, spec, digest, by, job } = input
    const head = { version: 1, digest, deleted: false, atMs: at.wallMs, by, job, ...seqOf(kind, at) }
    return {
      kind,
      name,
      ...(namespace !== undefined && { namespace, ...createdSeqField(at) }),
      labels,
      spec,
      head,
      versions: [head],
    }
  },
  config: {
    initial: 'declared',
    entry: 'announceVersion',
    states: {
      declared: {
        on: {
          DECLARE: { actions: ['addVersion', 'announceVersion'] },
          DELETE: { target: 'deleted', actions: ['addTombstone', 'announceVersion'] },
        },
      },
      deleted: {
        on: { DECLARE: { target: 'declared', actions: ['addVersion', 'announceVersion'] } },
      },
    },
  },
  guards: {},
  updates: {
    addVersion: (
      context,
      { namespace, labels, spec, digest, by, job, at }: On<DocumentEvent, 'DECLARE'>,
    ) => ({
      namespace,
      ...(context.head.deleted && namespace !== undefined && createdSeqField(at)),
      labels,
      spec,
      ...pushVersion(context, {
        digest,
        deleted: false,
        atMs: at.wallMs,
        by,
        job,
        ...seqOf(context.kind, at),
      }),
    }),
    addTombstone: (context, { by, job, at }: On<DocumentEvent, 'DELETE'>) => ({
      labels: {},
      spec: {},
      ...pushVersion(context, { digest: context.head.digest, deleted: true, atMs: at.wallMs, by, job }),
    }),
  },
  instructions: {
    // Modules add kinds, so `OutputType` cannot list these events.
    announceVersion: ({ kind, name, head: { version, deleted, by, job } }) => ({
      do: 'emit',
      event: `${kind}.${deleted ? 'deleted' : 'declared'}`,
      data: { name, version, by, job },
    }),
  },
})

/** An offer version trusts only the runner groups that existed when it was declared. */
function seqOf(kind: string, { seq, fold }: Stamp): Pick<DocumentVersion, 'seq'> {
  return kind === 'offer' && fold >= SINCE.groupIdentity ? { seq } : {}
}

function pushVersion(
  { head, versions }: DocumentContext,
  next: Omit<DocumentVersion, 'version'>,
): Pick<DocumentContext, 'head' | 'versions'> {
  const newest = { version: head.version + 1, ...next }
  return { head: newest, versions: [newest, ...versions].slice(0, DOCUMENT_VERSIONS_KEPT_MAX) }
}
