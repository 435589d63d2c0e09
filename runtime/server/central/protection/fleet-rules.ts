// Judges a group's nodes, and its place among the environments.

import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import type { GroupCode } from '../../../core/contract/protection-codes.ts'
import { versionSkew } from '../../../core/contract/version-skew.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { formatNames } from '../../../lib/text/format-names.ts'
import type { GroupFacts, GroupRule, Verdict } from './group-facts.ts'
import { acceptLine, hasProcesses, missingProcesses } from './process-rules.ts'

const NAMES_MAX = 3

export const FLEET_RULES = {
  'empty-upstream': facts => facts.group.after?.groups.flatMap(name => judgeUpstream(facts, name) ?? []),

  'one-node': ({ group, online, services, isUpstream }) => {
    const hasCanaryPod = services.some(({ reports }) => reports.some(({ canary }) => canary !== undefined))
    if (online.length !== 1 || isUpstream || hasCanaryPod) return undefined
    return {
      level: 'warn',
      text: 'the group has one node, so a change reaches all users at once, and refusals only warn',
      fix: `konor token create ${group.name}`,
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

function judgeUpstream(facts: GroupFacts, name: string): Verdict | undefined {
  const [upstream, fleet] = [groupNamed(facts.view, name), facts.fleetOf(name)]
  if (upstream === undefined || fleet === undefined) return undefined
  const fix = fleet.online.length === 0 ? `konor token create ${name}` : `konor doctor ${name}`
  if (missingProcesses(fleet, upstream.processes ?? []).some(({ stalls }) => stalls))
    return { level: 'fail', text: `${name} lacks a listed process, so shared changes never pass it`, fix }
  if (hasProcesses(fleet)) return undefined
  const lacks = `${name} has no ${fleet.online.length === 0 ? 'online node' : 'process'}`
  return upstream.runTime === undefined
    ? { level: 'warn', text: `${lacks}, so its soak is only a timer`, fix }
    : { level: 'fail', text: `${lacks}, so shared changes wait for it`, fix }
}
