// Judges what the online nodes report about their processes.

import { worksNow } from '../../../../actors/domain/process-health.ts'
import type { GroupCode } from '../../../core/contract/protection-codes.ts'
import { contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { formatNames } from '../../../lib/text/format-names.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'
import { optionsOfChain } from '../link-host/desired-state.ts'
import { gapsOf, isStalled } from './forecast-rollout.ts'
import {
  type Fleet,
  type GroupFacts,
  type GroupRule,
  nodesText,
  quotedName,
  type Verdict,
} from './group-facts.ts'
import { requestJudgesOf } from './policy-rules.ts'
import type { ServiceReport } from '../../../core/leader/service-reports.ts'
import { isStartedByRun, listedServices, type Service } from './evidence.ts'
import { tokenFix } from './token-fix.ts'

const NAMES_MAX = 3

export const PROCESS_RULES = {
  'no-process': facts => {
    const { group, online } = facts
    if (hasProcesses(facts)) return undefined
    if (online.length === 0) return withoutNodes(facts)
    if (online.some(({ idle }) => idle))
      return {
        level: 'fail',
        text: 'the workloads of the group run no pod, so nothing tests a change',
        fix: 'kubectl scale deployment NAME --replicas 1',
      }
    const [listed] = group.processes ?? []
    if (hasOnlyOneOffPrograms(facts))
      return {
        level: 'note',
        text: 'only konor run --once reads the group, so no process tests a change',
        fix: acceptLine(facts, 'no-process', 'the group has no service'),
      }
    const result = listed === undefined ? 'nothing tests a change' : 'changes time out'
    return {
      level: 'fail',
      text: `no process reads the group, so ${result}. Start the service with an SDK or under konor run`,
      fix: runCommand(facts, listed),
    }
  },

  'missing-process': facts => {
    const { group, online, services } = facts
    const listed = group.processes ?? []
    const unlisted = services.map(({ process }) => process).filter(name => !listed.includes(name))
    const gaps = hasProcesses(facts) ? gapsOf(facts) : []
    const stalling = gaps.length > 0 && isStalled(facts, gaps) ? gaps : []
    // Gaps on different nodes can also stall a rollout only together.
    const causes = stalling.filter(gap => isStalled(facts, [gap]))
    return gaps.map(gap => {
      const { process, nodes } = gap
      const stalls = (causes.length > 0 ? causes : stalling).includes(gap)
      const level = stalls ? 'fail' : 'warn'
      const [name, others] = [visibleText(process), listed.filter(one => one !== process)]
      if (nodes.length === online.length) {
        const running =
          unlisted.length === 0 ? '' : `. Running: ${formatNames(unlisted.map(visibleText), NAMES_MAX)}`
        const text = `no node runs ${name}, so ${stalls ? 'changes time out' : 'nothing tests it'}${running}`
        return { level, text, fix: processesLine([...others, ...unlisted]) }
      }
      const result = stalls ? 'changes time out' : 'rollouts test nothing there'
      return {
        level,
        text: `${name} is missing on ${formatNames(nodes, NAMES_MAX)}, so ${result}. Start it there, or drain those nodes`,
        fix: `${processesLine(others)} # only if some nodes need not run ${name}`,
      }
    })
  },

  'no-admission': ({ services }) => {
    const names = services.flatMap(({ reports }) =>
      reports.flatMap(({ node, withoutAdmission: name }) => (name ? `${visibleText(name)} on ${node}` : [])),
    )
    if (names.length === 0) return undefined
    return {
      level: 'warn',
      text: `no admission policy serves the followed ConfigMap ${formatNames(names, NAMES_MAX)}, so a deploy gives its edits to pods without a canary`,
      fix: 'helm upgrade RELEASE CHART --reset-then-reuse-values --set sync.admission=true',
    }
  },

  'unused-binding': facts => {
    const names = kubeNames(facts, 'unusedConfigMaps')
    if (names === undefined) return undefined
    return {
      level: 'fail',
      text: `no workload uses the bound ConfigMap ${names}, so edits of the ConfigMap that the pods read bypass every rollout. Correct the binding, or stop Kustomize from renaming it`,
      fix: 'generatorOptions: { disableNameSuffixHash: true } # in kustomization.yaml, if it generates the ConfigMap',
    }
  },

  'other-secrets': facts => {
    const names = kubeNames(facts, 'otherSecrets')
    if (names === undefined) return undefined
    return {
      level: 'note',
      text: `the workloads also use the Secret ${names}, whose edits reach the pods without a rollout`,
      fix: 'secret: NAME # in the binding, with its values sealed in the group',
    }
  },

  'no-routes': facts =>
    watchedServices(facts).flatMap(({ process, reports }) => {
      const without = reports.filter(one => one.withoutRoutes)
      if (without.length === 0) return []
      const name = visibleText(process)
      const remedy = without.some(one => one.wrapper)
        ? `Use ${without.some(isStartedByRun) ? '--port' : '--access-log'}, or metrics with a route label`
        : without.some(one => one.slow)
          ? 'Let the pods publish metrics with a route label'
          : 'Upgrade its SDK. If it calls countRequest, add a second call with a route'
      return {
        level: 'warn',
        text: `${name} counts no routes, so a change that breaks one route commits. ${remedy}`,
        fix: acceptLine(facts, 'no-routes', `${name} has a single kind of request`, process),
        process,
      }
    }),

  'no-durations': facts =>
    watchedServices(facts).flatMap(({ process, reports }) => {
      const without = reports.filter(one => one.withoutDurations)
      if (without.length === 0) return []
      const name = visibleText(process)
      const text = `${name} reports no durations, so a change that makes it slow commits`
      if (!without.some(isStartedByRun))
        return { level: 'note', text, fix: `# ${timingAdvice(without)}`, process }
      return {
        level: 'note',
        text: `${text}. So does one that makes some requests hang. --port sees both, for HTTP/1`,
        fix: `${portLine(name)}, in place of any --access-log or --scrape`,
        process,
      }
    }),

  'undetected-hang': facts => {
    // The agent polls an SDK. In a container, it belongs to the program under any name.
    const sdks = new Map(
      facts.online.map(({ node, known = [] }) => [node, known.filter(one => !one.wrapper && worksNow(one))]),
    )
    const hasSdk = ({ node, process, container }: ServiceReport): boolean =>
      sdks.get(node)?.some(one => container !== undefined || one.process === process) === true
    return servicesOf(facts).flatMap(({ process, reports }) => {
      const blind = reports.filter(one => one.unprobed && !hasSdk(one))
      if (blind.length === 0) return []
      const name = visibleText(process)
      const where = blind.length === reports.length ? '' : ` on ${nodesText(blind.length)}`
      const flags = blind.every(isStartedByRun) ? '--port or --health' : '--health'
      return {
        level: 'note',
        text: `nothing detects a hang of ${name}${where}. Give konor run ${flags}`,
        fix: `${flagLine('--health PROBE', name)}. PROBE is a URL on loopback, or a command`,
        process,
      }
    })
  },

  'unclean-exit': facts =>
    servicesOf(facts).flatMap(({ process, reports }) => {
      // `konor run` handles the signal for its program.
      const ends = reports.flatMap(one => (one.wrapper ? [] : (one.ends ?? [])))
      if (ends.length === 0 || ends.includes('clean')) return []
      const name = visibleText(process)
      return {
        level: 2 * ends.length >= reports.length ? 'warn' : 'note',
        text:
          `${name} has only ever ended without closing its connection, so a deploy during a rollout counts as a crash. ` +
          'Close the SDK in a SIGTERM handler. The next clean stop clears this finding',
        fix: acceptLine(facts, 'unclean-exit', 'those ends were crashes', process),
        process,
      }
    }),

  'unlisted-process': ({ group, services, online }) => {
    if (group.processes?.length || services.length === 0) return undefined
    const everywhere = services.filter(({ nodes }) => nodes.size === online.length)
    return {
      level: everywhere.length > 0 ? 'warn' : 'note',
      text: 'the group lists no processes, so a node whose service is down counts as applied',
      fix:
        everywhere.length > 0
          ? `${processesLine(everywhere.map(({ process }) => process))} # unless pods move between the nodes`
          : `${processesLine(services.map(({ process }) => process))} # once every node runs them`,
    }
  },
} satisfies Partial<Record<GroupCode, GroupRule>>

function withoutNodes({ view, group }: GroupFacts): Verdict {
  const drained = view
    .listBelow(`sub/${group.name}/`)
    .find(one => isInState(one, 'draining') && !contextOf(one).offline)
  return {
    level: 'fail',
    text: `the group has ${drained ? 'only drained nodes online' : 'no online node'}, so nothing tests a change`,
    fix: drained ? `konor node undrain ${contextOf(drained).node}` : tokenFix({ view, group }),
  }
}

/** A stored report may have only the number of processes. */
export function hasProcesses({ services, online }: Fleet): boolean {
  return services.length > 0 || online.some(({ known, processes }) => known === undefined && processes > 0)
}

export function hasOnlyOneOffPrograms({ group, online }: GroupFacts): boolean {
  const hasHadService = online.some(
    one => !one.ranOnce && (one.processes > 0 || Boolean(one.known?.length) || one.emptiedSeq !== undefined),
  )
  return !group.processes?.length && !hasHadService && online.some(({ ranOnce }) => ranOnce)
}

function servicesOf({ group, services }: GroupFacts): readonly Service[] {
  return listedServices(group, services)
}

/** Agents count only under the group's current policy, which a previewed write may replace. */
export function watchedServices(facts: GroupFacts): readonly Service[] {
  const current = groupNamed(facts.view, facts.group.name)
  const isCounting = current && optionsOfChain(facts.view, current).some(one => one.watchRequests === true)
  return isCounting && requestJudgesOf(facts).length > 0 ? servicesOf(facts) : []
}

function timingAdvice(reports: readonly ServiceReport[]): string {
  const timer = 'publish a histogram or a summary such as http_request_duration_seconds'
  if (reports.some(one => one.slow)) return `Upgrade kube-sync, and let the pods ${timer}`
  return reports.some(one => one.wrapper)
    ? `Upgrade konor run. For --scrape, ${timer}. For --access-log, log JSON with a field such as duration_ms`
    : 'Upgrade its SDK. If it counts requests with its own calls, pass the duration'
}

function runCommand({ group }: GroupFacts, process: string | undefined): string {
  const name = process === undefined ? 'NAME' : quotedName(process, 'shell')
  return `konor run --group ${group.name} --process ${name} -- COMMAND # add --port PORT for a web service`
}

export function flagLine(flag: string, name: string): string {
  return `${flag} # in the konor run of ${name}`
}

export function portLine(name: string): string {
  return flagLine('--port PORT', name)
}

function processesLine(names: readonly string[]): string {
  return `processes: [${names.map(one => quotedName(one, 'yaml')).join(', ')}]`
}

/** Among several services, the line names one, so that it hides nothing about the others. */
export function acceptLine(facts: GroupFacts, code: GroupCode, condition: string, process?: string): string {
  const { acceptRisks = [], processes = [] } = facts.group
  const isOneOfMany = process !== undefined && Math.max(processes.length, servicesOf(facts).length) > 1
  const risks = [...new Set([...acceptRisks, isOneOfMany ? `${code}:${process}` : code])]
  return `acceptRisks: [${risks.map(one => quotedName(one, 'yaml')).join(', ')}] # only if ${condition}`
}

function kubeNames({ services }: GroupFacts, field: 'unusedConfigMaps' | 'otherSecrets'): string | undefined {
  const names = services.flatMap(({ reports }) =>
    reports.flatMap(one =>
      one[field] ? `${visibleText(one[field]).replaceAll(',', ', ')} on ${one.node}` : [],
    ),
  )
  return names.length === 0 ? undefined : formatNames(names, NAMES_MAX)
}
