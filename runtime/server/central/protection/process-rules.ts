// Judges what the online nodes report about their processes.

import type { ProcessReport } from '../../../../actors/domain/report.ts'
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
import { requestJudgeOf } from './policy-rules.ts'
import { coverageOf, type Service } from './survey-services.ts'

const DAY_MS = 86_400_000
const NAMES_MAX = 3

export const PROCESS_RULES = {
  'no-process': facts => {
    const { group, online } = facts
    if (hasProcesses(facts)) return undefined
    if (online.length === 0) return withoutNodes(facts)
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

  uncounted: facts =>
    watchedServices(facts).flatMap(service => {
      const verdict = judgeCounting(facts, service)
      return verdict ? { ...verdict, process: service.process } : []
    }),

  'no-routes': facts =>
    watchedServices(facts).flatMap(({ process, reports }) => {
      const without = reports.filter(one => one.withoutRoutes)
      if (without.length === 0) return []
      const name = visibleText(process)
      const remedy = without.some(one => one.wrapper)
        ? 'Use --access-log, or metrics with a route label'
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
      return {
        level: 'note',
        text: `${name} reports no durations, so a change that makes it slow commits`,
        fix: `# ${timingAdvice(without)}`,
        process,
      }
    }),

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

function withoutNodes({ view, group: { name } }: GroupFacts): Verdict {
  const drained = view
    .listBelow(`sub/${name}/`)
    .find(one => isInState(one, 'draining') && !contextOf(one).offline)
  return {
    level: 'fail',
    text: `the group has ${drained ? 'only drained nodes online' : 'no online node'}, so nothing tests a change`,
    fix: drained ? `konor node undrain ${contextOf(drained).node}` : `konor token create ${name}`,
  }
}

/** An agent that is too old to name its processes still counts them. */
export function hasProcesses({ services, online }: Fleet): boolean {
  return services.length > 0 || online.some(({ known, processes }) => known === undefined && processes > 0)
}

export function hasOnlyOneOffPrograms({ group, online }: GroupFacts): boolean {
  const hasHadService = online.some(
    one => !one.ranOnce && (one.processes > 0 || Boolean(one.known?.length) || one.emptiedSeq !== undefined),
  )
  return !group.processes?.length && !hasHadService && online.some(({ ranOnce }) => ranOnce)
}

/** In a group that lists its services, any other process may be a script. */
function servicesOf({ group: { processes = [] }, services }: GroupFacts): readonly Service[] {
  return processes.length === 0 ? services : services.filter(({ process }) => processes.includes(process))
}

/** Agents count only under the group's current policy, which a previewed write may replace. */
export function watchedServices(facts: GroupFacts): readonly Service[] {
  const current = groupNamed(facts.view, facts.group.name)
  const isCounting = current && optionsOfChain(facts.view, current).some(one => one.watchRequests === true)
  return isCounting && requestJudgeOf(facts) ? servicesOf(facts) : []
}

function judgeCounting(facts: GroupFacts, { process, reports }: Service): Verdict | undefined {
  const name = visibleText(process)
  const stateOf = (one: ProcessReport) =>
    facts.wallMs - (one.idleSinceMs ?? Infinity) > DAY_MS && coverageOf(one) === 'idle'
      ? 'uncounted'
      : coverageOf(one)
  const having = (...states: readonly string[]) => reports.filter(one => states.includes(stateOf(one)))
  const [unsupported, without] = [having('unsupported'), having('unsupported', 'uncounted')]
  const { remedy, fix } = countingAdvice(facts, process, unsupported[0] ?? without[0])
  if (without.length === reports.length) {
    const what =
      unsupported.length > 0
        ? 'cannot count requests'
        : 'has counted no request on its current nodes in the last day'
    const text = `${name} ${what}, so a change that fails every request commits. ${remedy}`
    return { level: 'fail', text, fix }
  }
  if (unsupported.length > 0)
    return {
      level: 'warn',
      text: `${name} cannot count requests on ${nodesText(unsupported.length)}. ${remedy}`,
      fix,
    }
  const stopped = reports.filter(one => one.countsStopped)
  if (stopped.length > 0 && reports.every(one => one.countsStopped || without.includes(one)))
    return {
      level: 'warn',
      text:
        `${name} has counted no request since a change or a restart, so a change that fails every request would commit now. ` +
        countingAdvice(facts, process, stopped[0]).remedy,
      fix,
    }
  if (having('counted', 'canary', 'failing', 'idle').length === 0)
    return {
      level: 'warn',
      text: `the agents have not reported whether ${name} counts requests. Upgrade them`,
      fix,
    }
  if (having('counted', 'canary', 'failing').length === 0)
    return {
      level: 'note',
      text: `${name} has been idle for an hour. Without traffic, only uptime judges a change`,
      fix,
    }
  const text = `${name} has no requests on ${nodesText(without.length)}, so only uptime judges a change there`
  return without.length === 0 ? undefined : { level: 'note', text, fix }
}

/** Central cannot change a program, so the only fix in a manifest is to accept the risk. */
function countingAdvice(facts: GroupFacts, process: string, report: ProcessReport | undefined) {
  const fix = acceptLine(facts, 'uncounted', `${visibleText(process)} serves no requests`, process)
  if (report?.slow) return { remedy: 'Give kube-sync a canary pod with scrape', fix }
  if (report?.requests === 'unsupported')
    return report.wrapper
      ? { remedy: 'Give konor run --access-log or --scrape', fix: runCommand(facts, process) }
      : { remedy: 'Upgrade its SDK, or give konor run --access-log or --scrape', fix }
  const check = report?.wrapper
    ? 'check its log level, and what konor run prints about its access log or metrics'
    : "add the SDK's HTTP middleware, or call countRequest"
  return { remedy: `Send it a request that is no health probe. If it has traffic, ${check}`, fix }
}

function timingAdvice(reports: readonly ProcessReport[]): string {
  const timer = 'publish a histogram or a summary such as http_request_duration_seconds'
  if (reports.some(one => one.slow)) return `Upgrade kube-sync, and let the pods ${timer}`
  return reports.some(one => one.wrapper)
    ? `Upgrade konor run. For --scrape, ${timer}. For --access-log, log JSON with a field such as duration_ms`
    : 'Upgrade its SDK. If it counts requests with its own calls, pass the duration'
}

function runCommand({ group }: GroupFacts, process: string | undefined): string {
  const name = process === undefined ? 'NAME' : quotedName(process, 'shell')
  return `konor run --group ${group.name} --process ${name} --access-log - -- COMMAND`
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
