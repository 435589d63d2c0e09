import type { DocumentContext } from '../../../../actors/document/chart.ts'
import type { DeclaredPolicyContext } from '../../../../actors/policy/chart.ts'
import { documentAddress, documentKind } from '../../../../actors/vocabulary/address.ts'
import { nodeAddress, policyAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../../actors/vocabulary/canonical/digest.ts'
import { builtInPolicies } from '../../../../policies/built-in.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { StateReads, ModuleReads } from '../../../core/contract/reads.ts'
import type { DocumentView, PolicyView } from '../../../core/contract/views.ts'
import { policyNamed } from '../../../core/leader/compile-job.ts'
import { declaredDocument } from '../../../core/leader/documents-to-changes.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import { sourceField } from '../../../core/governance/synced.ts'
import { contextAt, contextOf, isDone, isIn } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { isoTime } from '../../../lib/ports/iso-time.ts'
import { listActors } from './actor-reads.ts'
import { createConfigReads } from './config-reads.ts'
import type { DecodedBlobs } from './decoded-blobs.ts'
import { createEffectiveReads } from './effective-reads.ts'
import { findKeys } from './find-keys.ts'
import { createGroupReads, groupRecord } from './group-reads.ts'
import { createJobReads } from './job-reads.ts'
import type { JobSummaries } from './job-summaries.ts'
import { livenessOf, notFound } from './look-up.ts'
import { nodeMap } from './node-map.ts'
import { nodeView } from './node-view.ts'
import { pageOf } from './page-of.ts'
import { createRequestReads } from './request-reads.ts'
import type { TimeReference } from './rollout-view.ts'
import { ownerField } from '../../../core/governance/access.ts'
import type { Evaluator } from '../../../core/manifest/evaluation.ts'
import { type ServerRegistry, mergeParts } from '../module.ts'

export interface StateSources {
  readonly standing: PositionedState
  readonly blobs: DecodedBlobs
  readonly summaries: JobSummaries
  /** Pairs journal time with the wall, for deadlines. */
  now(): TimeReference
  /** The wall now: a quiet cluster may have written nothing for weeks. */
  wallMs(): number
  readonly registry: ServerRegistry
  readonly evaluator: Evaluator
  /** Of this central; left out for a past state, when it may have had another. */
  readonly version?: string
}

/** All reads that need a state and nothing else: the same for the present one and for one that was. */
export function createStateReads(sources: StateSources): StateReads {
  const { standing, blobs, summaries, now, wallMs, registry, evaluator, version } = sources
  return {
    ...createJobReads(standing, blobs),
    jobSummary: (id, keep) => summaries.of(standing.view, id, keep),
    ...createConfigReads(standing, blobs, wallMs, evaluator),
    ...createGroupReads(standing, now),
    ...createEffectiveReads(blobs, name => contextOf(groupRecord(standing, name))),
    ...nodeReads(standing, version),
    ...policyReads(standing),
    ...createDocumentReads(standing),
    ...mergeParts<ModuleReads>(registry.modules.map(module => module.reads?.(sources))),
    ...createRequestReads(standing, blobs),
    findKeys: (words, limit, keep = () => true) => findKeys(standing.view, blobs, { words, limit, keep }),
    actors: (page, filter) => listActors(standing, page, filter),
  }
}

/** A removed node can still be asked for by its name, for a while; lists show those that are there. */
function nodeReads(
  standing: PositionedState,
  version: string | undefined,
): Pick<StateReads, 'node' | 'nodes' | 'nodeMap' | 'nodeBriefs'> {
  return {
    nodeMap: (query, keep) => nodeMap(standing, query, keep),
    node(name) {
      const record = standing.view.get(nodeAddress(name))
      if (record === undefined) throw notFound('node', name)
      return nodeView(standing.view, record, version)
    },
    nodeBriefs: () =>
      standing.view
        .list('node')
        .filter(record => !isDone(record))
        .map(record => {
          const { name, sinceMs, labels } = contextOf(record)
          return { name, liveness: livenessOf(record), sinceMs, labels }
        }),
    nodes: (page, keep = () => true) =>
      pageOf(
        {
          items: standing.view.list('node').filter(record => !isDone(record) && keep(contextOf(record).name)),
          keyOf: record => contextOf(record).name,
          view: record => nodeView(standing.view, record, version),
        },
        page,
      ),
  }
}

function policyReads(standing: PositionedState): Pick<StateReads, 'policy' | 'policies'> {
  const policy = (name: string): PolicyView => {
    const found = policyView(standing.view, name)
    if (found === undefined) throw notFound('policy', name)
    return found
  }
  return {
    policy,
    policies: (page, keep = () => true) =>
      pageOf({ items: policyNames(standing.view).filter(keep), keyOf: name => name, view: policy }, page),
  }
}

/** Reads of plain documents, of any kind: a deleted one is not there. */
function createDocumentReads(leader: PositionedState): Pick<Control, 'document' | 'documents'> {
  return {
    document(kind, name) {
      const found = declaredDocument(leader.view, kind, name)
      if (found === undefined) throw notFound(kind, name)
      return documentView(leader.view, found)
    },
    documents: (kind, page, keep = () => true) =>
      pageOf(
        {
          items: leader.view
            .list(documentKind(kind))
            .filter(record => !isIn(record, 'deleted') && keep(contextOf(record).name)),
          keyOf: record => contextOf(record).name,
          view: record => documentView(leader.view, contextOf(record)),
        },
        page,
      ),
  }
}

function documentView(
  view: StateView,
  { kind, name, labels, spec, head, ...rest }: DocumentContext,
): DocumentView {
  return {
    ...(name.startsWith('/') ? { path: name } : { name }),
    ...ownerField(rest),
    ...spec,
    labels,
    version: head.version,
    updatedAt: isoTime(head.atMs),
    by: head.by,
    ...sourceField(view, documentAddress(kind, name)),
  }
}

/**
 * The policy of a name: a declared one with the options it was declared with, or a built-in one with its
 * defaults. The digest is the one that plans pin: over the chart and all options.
 */
export function policyView(view: StateView, name: string): PolicyView | undefined {
  const declared = contextAt(view, policyAddress(name))
  const builtIn = builtInPolicies.get(name)
  if (declared === undefined && builtIn === undefined) return undefined
  const uses = declared?.uses ?? name
  const machine = declared?.machine ?? builtInPolicies.get(uses)?.machine ?? null
  return {
    name,
    uses,
    with: declared?.with ?? builtIn?.defaults ?? {},
    digest: digestOf(view, name, declared),
    // A statechart as data holds nothing but JSON; its interface has no index signature to say so.
    machine: machine as unknown as CborValue,
    builtIn: declared === undefined,
    ...(declared === undefined && builtIn && { summary: builtIn.summary, options: builtIn.options }),
    ...(declared?.unverified === undefined ? {} : { unverified: declared.unverified }),
    ...(declared?.bounded === undefined ? {} : { bounded: declared.bounded }),
    ...sourceField(view, policyAddress(name)),
    ...ownerField(declared ?? {}),
  }
}

/** As the next plan pins it; what was declared where a policy that it goes on with is gone. */
function digestOf(view: StateView, name: string, declared: DeclaredPolicyContext | undefined): Digest {
  try {
    return policyNamed(view, name)?.digest ?? (declared?.digest as Digest)
  } catch {
    return declared?.digest as Digest
  }
}

/** The names of all policies, declared and built in, in order. */
function policyNames(view: StateView): readonly string[] {
  const declared = view.list('policy').map(record => contextOf(record).name)
  return [...new Set([...builtInPolicies.keys(), ...declared])].sort()
}
