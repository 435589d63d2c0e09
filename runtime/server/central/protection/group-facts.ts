// What the rules know about a group, and what they return.

import type { ResolvedPolicy } from '../../../../actors/domain/group-plan.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import type { FindingView } from '../../../core/contract/protection-views.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'
import type { Service } from './evidence.ts'

/** A group as it is declared, or as a previewed write declares it. */
export type AssessedGroup = Pick<
  GroupContext,
  'name' | 'namespace' | 'sets' | 'policy' | 'processes' | 'acceptRisks' | 'after'
>

export interface Fleet {
  /** The online nodes that a wave can select. */
  readonly online: readonly SubscriptionContext[]
  readonly services: readonly Service[]
}

export interface GroupFacts extends Fleet {
  readonly view: StateView
  readonly wallMs: number
  /** Central's version. Undefined for a past state. */
  readonly version: string | undefined
  readonly group: AssessedGroup
  readonly policy: ResolvedPolicy
  /** The policy, and those that follow it through `then`. */
  readonly chain: readonly ResolvedPolicy[]
  readonly isCustom: boolean
  /** The name of the recommended built-in policy. */
  readonly preset: string
  /** Whether another group comes after this one. */
  readonly isUpstream: boolean
  /** Whether a group that would stop failed requests comes after this one. */
  isBeforeProtectedGroup(): boolean
  /** Returns the likeliest staging group among those of its Namespace that share a ConfigSet with it. */
  firstSibling(): string | undefined
  /** Judges whether shared changes can pass an upstream group. Returns undefined if it is hidden from the reader. */
  upstreamVerdict(group: string, hasSoak: boolean): Verdict | undefined
  /** Counts the nodes of the other groups that use a ConfigSet. */
  otherNodesOf(path: string): number
}

/** `acceptRisks` can name the `process` of a verdict. */
export type Verdict = Omit<FindingView, 'code'> & { readonly process?: string }
export type GroupRule = (facts: GroupFacts) => Verdict | readonly Verdict[] | undefined

export function nodesText(count: number): string {
  return `${count} ${count === 1 ? 'node' : 'nodes'}`
}

/** A process chooses its own name, so a fix quotes it unless it is plain in YAML and in a shell. */
export function quotedName(name: string, syntax: 'yaml' | 'shell'): string {
  if (/^[A-Za-z]([\w./:-]*[\w./-])?$/.test(name) && !/^(true|false|null)$/i.test(name)) return name
  return syntax === 'yaml' ? JSON.stringify(name) : `'${visibleText(name).replaceAll("'", "'\\''")}'`
}
