// Judges a group's nodes, and its place among the environments.

import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { durationMs } from '../../../../actors/domain/duration.ts'
import { isWidespread } from '../../../../actors/domain/process-health.ts'
import type { GroupCode } from '../../../core/contract/protection-codes.ts'
import { versionSkew } from '../../../core/contract/version-skew.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import { processNodeLabelsOf } from '../../../core/leader/prepare/delivery/soak-evidence.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { formatNames } from '../../../lib/text/format-names.ts'
import { gapsOf, hasEmptyStart, isStalled } from './forecast-rollout.ts'
import type { GroupFacts, GroupRule, Verdict } from './group-facts.ts'
import { judgeTokens } from './judge-tokens.ts'
import { acceptLine, hasProcesses } from './process-rules.ts'
import { tokenFix } from './token-fix.ts'

const NAMES_MAX = 3

export const FLEET_RULES = {
  'empty-upstream': facts => {
    const { groups = [], soak = '0s' } = facts.group.after ?? {}
    return groups.flatMap(name => facts.upstreamVerdict(name, durationMs(soak) > 0) ?? [])
  },

  'one-node': facts => {
    const { online, services, isUpstream } = facts
    const hasCanaryPod = services.some(({ reports }) => reports.some(({ canary }) => canary !== undefined))
    if (online.length !== 1 || services.length === 0 || isUpstream || hasCanaryPod) return undefined
    return {
      level: 'warn',
      text: 'the group has one node, so a change reaches all users at once, and refusals only warn',
      fix: tokenFix(facts),
    }
  },

  'no-upstream': facts => {
    const sibling = facts.group.after || facts.isUpstream ? undefined : facts.firstSibling()
    if (sibling === undefined) return undefined
    return {
      level: isNamedLikeStaging(sibling) ? 'warn' : 'note',
      text: `the group receives shared changes together with ${sibling}, so no environment tests them first`,
      fix: `after: { groups: [${sibling}], soak: 30m }`,
    }
  },

  'expiring-token': ({ view, wallMs, group }) => judgeTokens(view, wallMs, group.name),

  'old-agent': facts => {
    const { view, online, version } = facts
    const isOld = (node: string): boolean =>
      versionSkew(contextAt(view, nodeAddress(node))?.version ?? '', version ?? '') === 'behind'
    const nodes = online.map(({ node }) => node).filter(isOld)
    if (nodes.length === 0) return undefined
    return {
      level: 'warn',
      text: `the agent of ${formatNames(nodes, NAMES_MAX)} is older than central, and may detect less. Upgrade it to ${version}`,
      fix: acceptLine(facts, 'old-agent', 'you cannot upgrade yet'),
    }
  },
} satisfies Partial<Record<GroupCode, GroupRule>>

export function isNamedLikeStaging(group: string): boolean {
  return /(^|[-_.])(stag(e|ing)|test(ing)?|dev(elopment)?|qa|uat|pre-?prod|canary)($|[-_.\d])/.test(group)
}

export function judgeUpstream(upstream: GroupFacts, hasSoak: boolean): Verdict | undefined {
  const { name } = upstream.group
  const { view, online } = upstream
  const [gaps, nodes] = [gapsOf(upstream), groupNamed(view, name)?.nodes ?? 0]
  const lacking = new Set(gaps.flatMap(gap => gap.nodes)).size
  const fix = nodes === 0 ? tokenFix(upstream) : `konor doctor ${name}`
  const fail = (cause: string): Verdict => ({
    level: 'fail',
    text: `${name} ${cause}, so shared changes never pass it`,
    fix,
  })
  if (hasEmptyStart(upstream)) return fail('has no node in its first wave')
  const lacks =
    online.length === 0 ? 'has no online node' : lacking > 0 ? 'lacks a listed process' : undefined
  if (isStalled(upstream, gaps)) return fail(lacks ?? 'has too few online nodes for its policy')
  // A soak needs half of the nodes, once a node has or expects a process.
  const needsEvidence = hasSoak && processNodeLabelsOf(view, name).length > 0
  const isEmpty = !hasProcesses(upstream)
  if (needsEvidence && (isEmpty || isWidespread(lacking, online.length, 0)))
    return fail(lacks ?? 'has no process')
  return isEmpty
    ? { level: 'warn', text: `${name} ${lacks ?? 'has no process'}, so it tests no change`, fix }
    : undefined
}
