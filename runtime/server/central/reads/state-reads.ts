import type { DocumentContext } from '../../../../actors/document/statechart.ts'
import { documentAddress, documentKind } from '../../../../actors/domain/address.ts'
import { nodeAddress, policyAddress } from '../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import { builtInPolicies } from '../../../../policies/built-in.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { StateReads, ModuleReads, ValueReader } from '../../../core/contract/reads.ts'
import type { DocumentView, PolicyView } from '../../../core/contract/views.ts'
import { policyNamed } from '../../../core/leader/prepare/versions/policy-named.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import { specDigestOf } from '../../../core/leader/prepare/versions/declared-spec.ts'
import { sourceField } from '../../../core/governance/sync-state.ts'
import { contextAt, contextOf, isDone, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { stepsField } from './step-fields.ts'
import { listActors } from './actor-reads.ts'
import { createConfigReads } from './config-reads.ts'
import { createEffectiveReads } from './effective-reads.ts'
import { findKeys } from './find-keys.ts'
import { createGroupReads, groupRecord } from './group-reads.ts'
import { withProgress } from './job-progress.ts'
import { RolloutDurations } from './rollout-duration.ts'
import { createJobReads } from './job-reads.ts'
import type { JobSummaries } from './job-summaries.ts'
import { livenessOf, notFound } from './lookup.ts'
import { nodeMap } from './node-map.ts'
import { nodeStatuses } from './node-statuses.ts'
import { nodeView } from './node-view.ts'
import { pageOf } from './page-of.ts'
import { createRequestReads } from './request-reads.ts'
import { ownerField } from '../../../core/governance/access.ts'
import type { Evaluator } from '../../../core/manifest/evaluation.ts'
import type { Seals } from '../../../lib/sealing/seals.ts'
import { type ServerRegistry, type ReadContext } from '../module.ts'
import { mergeControlParts } from '../merge-control-parts.ts'
import { Assessment } from '../protection/assessment.ts'
import { isAtRisk } from '../protection/is-at-risk.ts'
import { steadyReference } from './rollout-view.ts'
import { ViewCache } from './view-cache.ts'
import { explainValues } from './explain-values.ts'
import { listFlags } from './list-flags.ts'
import { pathUsage } from './path-usage.ts'
import type { LayerReading } from './revision-layers.ts'
import { declaredDocument } from '../../../core/leader/state-queries.ts'

export interface StateSources extends ReadContext {
  readonly summaries: JobSummaries
  /** The current wall clock time. An idle cluster may have written no record for weeks. */
  wallMs(): number
  readonly registry: ServerRegistry
  readonly evaluator: Evaluator
  readonly seals?: Seals | undefined
  /** Central's version. Omitted for a past state, when the version may have differed. */
  readonly version?: string
}

/** Creates the reads that depend only on a state. They work on both current and past states. */
export function createStateReads(
  sources: StateSources,
  cache = new ViewCache(sources.state, sources.wallMs),
): StateReads {
  const { state: positioned, blobs, summaries, wallMs, registry, version } = sources
  const now = steadyReference(sources.now)
  const durations = new RolloutDurations()
  return {
    ...createJobReads(positioned, blobs, wallMs, sources.seals, cache),
    withProgress: (jobs, reader) =>
      withProgress({ view: positioned.view, now: now(), wallMs: wallMs(), durations, reader }, jobs),
    jobSummary: (id, keep) => summaries.of(positioned.view, id, keep),
    ...createConfigReads(positioned, blobs, wallMs, sources),
    ...createGroupReads(positioned, now, wallMs, cache),
    ...createEffectiveReads(
      blobs,
      name => contextOf(groupRecord(positioned, name)),
      positioned,
      sources.seals,
    ),
    ...valueReads(sources),
    ...protectionReads(sources, cache),
    ...nodeReads(positioned, version),
    ...policyReads(positioned),
    ...createDocumentReads(positioned),
    ...mergeControlParts<ModuleReads>(registry.modules.map(module => module.reads?.(sources))),
    ...createRequestReads(positioned, blobs),
    findKeys: (words, limit, keep = () => true) => findKeys(positioned.view, blobs, { words, limit, keep }),
    actors: (page, filter) => listActors(positioned, page, filter),
  }
}

function valueReads({
  state,
  blobs,
  seals,
}: StateSources): Pick<StateReads, 'values' | 'pathUsage' | 'flags'> {
  const reading = (reader?: ValueReader): LayerReading => ({ view: state.view, blobs, seals, reader })
  return {
    values: async (name, node, reader) =>
      explainValues(reading(reader), contextOf(groupRecord(state, name)), node),
    pathUsage: (path, page, key, reader) => pathUsage(reading(reader), path, page, key),
    flags: (below, reader) => listFlags(reading(reader), below),
  }
}

function protectionReads(
  { state, wallMs, version }: StateSources,
  cache: ViewCache,
): Pick<StateReads, 'protection' | 'evidence' | 'isAtRisk'> {
  return {
    protection(name, reader) {
      const group = contextOf(groupRecord(state, name))
      const assessment = new Assessment(state.view, { wallMs: wallMs(), version, reader })
      return assessment.mayRead(name) ? assessment.of(group) : undefined
    },
    evidence(name, reader) {
      const assessment = new Assessment(state.view, { wallMs: wallMs(), reader })
      return assessment.mayRead(name) ? assessment.evidenceOf(contextOf(groupRecord(state, name))) : undefined
    },
    isAtRisk: (name, reader) =>
      isAtRisk(cache, contextOf(groupRecord(state, name)), { wallMs: wallMs(), version, reader }),
  }
}

/** A removed node stays readable by name for a while, but lists omit it. */
function nodeReads(
  positioned: PositionedState,
  version: string | undefined,
): Pick<StateReads, 'node' | 'nodes' | 'nodeMap' | 'nodeBriefs'> {
  return {
    nodeMap: (query, keep) => nodeMap(positioned, query, keep),
    node(name) {
      const record = positioned.view.get(nodeAddress(name))
      if (record === undefined) throw notFound('node', name)
      return nodeView(positioned.view, record, nodeStatuses(positioned.view), version)
    },
    nodeBriefs: () =>
      positioned.view
        .list('node')
        .filter(record => !isDone(record))
        .map(record => {
          const { name, sinceMs, labels } = contextOf(record)
          return { name, liveness: livenessOf(record), sinceMs, labels }
        }),
    nodes(page, keep = () => true) {
      const statusOf = nodeStatuses(positioned.view)
      return pageOf(
        {
          items: positioned.view
            .list('node')
            .filter(record => !isDone(record) && keep(contextOf(record).name)),
          keyOf: record => contextOf(record).name,
          view: record => nodeView(positioned.view, record, statusOf, version),
        },
        page,
      )
    },
  }
}

function policyReads(positioned: PositionedState): Pick<StateReads, 'policy' | 'policies'> {
  const policy = (name: string): PolicyView => {
    const found = policyView(positioned.view, name)
    if (found === undefined) throw notFound('policy', name)
    return found
  }
  return {
    policy,
    policies: (page, keep = () => true) =>
      pageOf({ items: policyNames(positioned.view), keep, keyOf: name => name, view: policy }, page),
  }
}

/** Reads plain documents of any kind. Deleted documents are not found. */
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
          items: leader.view.list(documentKind(kind)),
          keep: record => !isInState(record, 'deleted') && keep(contextOf(record).name),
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
 * Returns a declared policy with its options, or a built-in policy with its defaults. The digest covers the statechart
 * and all options, and plans pin it.
 */
export function policyView(view: StateView, name: string): PolicyView | undefined {
  const declared = contextAt(view, policyAddress(name))
  const builtIn = builtInPolicies.get(name)
  if (declared === undefined && builtIn === undefined) return undefined
  const resolved = resolvedPolicy(view, name)
  const uses = declared?.uses ?? name
  const machine = declared?.machine ?? builtInPolicies.get(uses)?.machine ?? null
  return {
    name,
    uses,
    with: declared?.with ?? builtIn?.defaults ?? {},
    digest: resolved?.digest ?? (declared?.digest as Digest),
    ...stepsField(resolved),
    // A statechart definition is plain JSON, but its interface has no index signature.
    machine: machine as unknown as CborValue,
    builtIn: declared === undefined,
    ...(declared === undefined && builtIn && { summary: builtIn.summary, options: builtIn.options }),
    ...(declared?.unverified === undefined ? {} : { unverified: declared.unverified }),
    ...(declared?.bounded === undefined ? {} : { bounded: declared.bounded }),
    ...sourceField(view, policyAddress(name)),
    ...ownerField(declared ?? {}),
    ...(declared && { specDigest: specDigestOf(view, 'Policy', name) }),
  }
}

/** Returns the policy that the next plan would pin, or undefined if a referenced policy was deleted. */
function resolvedPolicy(view: StateView, name: string) {
  try {
    return policyNamed(view, name)
  } catch {
    return undefined
  }
}

/** Returns the sorted names of all declared and built-in policies. */
function policyNames(view: StateView): readonly string[] {
  const declared = view.list('policy').map(record => contextOf(record).name)
  return [...new Set([...builtInPolicies.keys(), ...declared])].sort()
}
