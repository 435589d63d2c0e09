import { nodeAddress } from '../../../actors/vocabulary/addresses.ts'
import type { StateReads } from '../../control/reads.ts'
import type { Standing } from '../../engine/leader.ts'
import type { PolicyView } from '../../control/views.ts'
import { contextOf, isDone } from '../../kernel/actor-record.ts'
import type { Kind } from '../../kinds/kind.ts'
import { listActors } from './actor-reads.ts'
import { createConfigReads } from './config-reads.ts'
import type { DecodedBlobs } from './decoded-blobs.ts'
import { createDocumentReads } from './document-reads.ts'
import { createEffectiveReads } from './effective-reads.ts'
import { createGroupReads, groupRecord } from './group-reads.ts'
import { createJobReads } from './job-reads.ts'
import { nodeView } from './node-view.ts'
import { notFound } from './not-found.ts'
import { pageOf } from './page-of.ts'
import { policyNames, policyView } from './policy-view.ts'
import { createRequestReads } from './request-reads.ts'
import type { TimeReference } from './rollout-view.ts'

export interface StateSources {
  readonly standing: Standing
  readonly blobs: DecodedBlobs
  /** Pairs journal time with the wall, for deadlines. */
  now(): TimeReference
  /** The wall now: a quiet cluster may have written nothing for weeks. */
  wallMs(): number
  readonly kinds: readonly Kind[]
  /** Of this central; left out for a past state, when it may have had another. */
  readonly version?: string
}

/** All reads that need a state and nothing else: the same for the present one and for one that was. */
export function createStateReads({ standing, blobs, now, wallMs, kinds, version }: StateSources): StateReads {
  return {
    ...createJobReads(standing, blobs),
    ...createConfigReads(standing, blobs, wallMs),
    ...createGroupReads(standing, now),
    ...createEffectiveReads(blobs, name => contextOf(groupRecord(standing, name))),
    ...nodeReads(standing, version),
    ...policyReads(standing),
    ...createDocumentReads(standing),
    ...createRequestReads(standing, blobs),
    actors: (page, filter) => listActors(standing.view, kinds, page, filter),
  }
}

/** A removed node can still be asked for by its name, for a while; lists show those that are there. */
function nodeReads(standing: Standing, version: string | undefined): Pick<StateReads, 'node' | 'nodes'> {
  return {
    node(name) {
      const record = standing.view.get(nodeAddress(name))
      if (record === undefined) throw notFound('node', name)
      return nodeView(standing.view, record, version)
    },
    nodes: page =>
      pageOf(
        {
          items: standing.view.list('node').filter(record => !isDone(record)),
          keyOf: record => contextOf(record).name,
          view: record => nodeView(standing.view, record, version),
        },
        page,
      ),
  }
}

function policyReads(standing: Standing): Pick<StateReads, 'policy' | 'policies'> {
  const policy = (name: string): PolicyView => {
    const found = policyView(standing.view, name)
    if (found === undefined) throw notFound('policy', name)
    return found
  }
  return {
    policy,
    policies: page => pageOf({ items: policyNames(standing.view), keyOf: name => name, view: policy }, page),
  }
}
