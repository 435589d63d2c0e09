// Judges whether a rollout would see a service fail: it must load the change, and serve enough requests.

import { isKubeSync } from '../../../../actors/domain/report.ts'
import { ANSWERS_MIN, JUDGED_REQUESTS_MIN } from '../../../../actors/domain/traffic.ts'
import type { GroupCode } from '../../../core/contract/protection-codes.ts'
import type { Loads } from '../../../core/contract/service-evidence.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'
import type { ServiceReport } from '../../../core/leader/service-reports.ts'
import {
  coverageOf,
  hadEnoughTraffic,
  isStartedByRun,
  listedServices,
  peakOf,
  type Service,
  steadyRateOf,
} from './evidence.ts'
import { bakedPools } from './forecast-rollout.ts'
import { type GroupFacts, type GroupRule, nodesText, quotedName, type Verdict } from './group-facts.ts'
import { acceptLine, flagLine, portLine, watchedServices } from './process-rules.ts'

export const EVIDENCE_RULES = {
  unloaded: facts =>
    servicesThatLoad(facts, 'never').map(({ process, name, where, isEverywhere }) => ({
      level: isEverywhere ? 'fail' : 'warn',
      text: `${name} cannot load a change${where}, because it reads variables only at its start. A value that crashes it commits, and first runs at its next start${sameProgramHint(facts)}`,
      fix: flagLine('--on-change restart', name),
      process,
    })),

  'unverified-load': facts =>
    servicesThatLoad(facts, 'unverified').map(({ process, name, where, reports }) => {
      // A restart always loads the change. A reload may not, and `--verify` would then reject good changes too.
      const [remedy, fix] = reports.some(one => one.withoutCommand)
        ? [
            'Give konor run a --reload and a --verify',
            `${flagLine('--verify COMMAND', name)}. COMMAND must fail unless the program runs the new values`,
          ]
        : [
            'Restart it, or add a --verify that fails unless it runs the new values',
            `${flagLine('--on-change restart', name)}, in place of any --reload`,
          ]
      const text = `nothing confirms that ${name} loads a change${where}, so a rollout may watch its old values. ${remedy}. If the program watches its files, or its reload fails unless it loads them, accept this risk`
      return { level: 'warn', text, fix, process }
    }),

  uncounted: facts =>
    watchedServices(facts).flatMap(service => {
      const verdict = judgeCounting(facts, service)
      return verdict ? { ...verdict, process: service.process } : []
    }),
} satisfies Partial<Record<GroupCode, GroupRule>>

function servicesThatLoad({ group, services }: GroupFacts, loads: Loads) {
  return listedServices(group, services).flatMap(({ process, reports: all }) => {
    const reports = all.filter(one => one.loads === loads)
    const isEverywhere = reports.length === all.length
    const where = isEverywhere ? '' : ` on ${nodesText(reports.length)}`
    return reports.length === 0 ? [] : { process, name: visibleText(process), reports, where, isEverywhere }
  })
}

/** `konor run` is named after its command, such as `node`, and an SDK after its program. */
function sameProgramHint({ services }: GroupFacts): string {
  const sdk = services.find(({ loads }) => loads === 'sdk')
  return sdk
    ? `. If it is the program ${visibleText(sdk.process)}, give konor run --process ${quotedName(sdk.process, 'shell')} instead`
    : ''
}

export function isJudgeable(facts: GroupFacts, service: Service): boolean {
  const group = groupNamed(facts.view, facts.group.name) ?? {}
  return hadEnoughTraffic(service, group, facts.wallMs, () => bakedPools(facts))
}

function judgeCounting(facts: GroupFacts, service: Service): Verdict | undefined {
  const { process, reports } = service
  const name = visibleText(process)
  const having = (...states: readonly string[]) => reports.filter(one => states.includes(coverageOf(one)))
  const [unsupported, unread] = [having('unsupported'), reports.filter(one => one.unreadLines)]
  const without = reports.filter(one => coverageOf(one) !== 'unknown' && peakOf(one, facts.wallMs) === 0)
  const isEnough = isJudgeable(facts, service)
  const { remedy, fix } = countingAdvice(
    facts,
    process,
    unread[0] ?? unsupported[0] ?? without[0] ?? reports[0],
    !isEnough && without.length === reports.length,
  )
  const warning = (text: string): Verdict => ({ level: 'warn', text, fix })
  if (!isEnough && having('unknown').length === 0) {
    const what =
      unsupported.length > 0 && without.length === reports.length
        ? 'cannot count requests'
        : lackText(service, without.length === reports.length)
    if (reports.some(one => !one.lostSource && steadyRateOf(one, facts.wallMs) >= ANSWERS_MIN))
      return warning(
        `${name} ${what}, so a rollout stops only a change that fails nearly all of them. ${remedy}`,
      )
    return facts.isBeforeProtectedGroup()
      ? warning(
          `${name} ${what}, so only a later environment stops a change that fails every request. ${remedy}`,
        )
      : {
          level: 'fail',
          text: `${name} ${what}, so a change that fails every request can commit. ${remedy}`,
          fix,
        }
  }
  if (unread.length > 0) return warning(`${name} may have failures that no rollout sees. ${remedy}`)
  if (unsupported.length > 0)
    return warning(`${name} cannot count requests on ${nodesText(unsupported.length)}. ${remedy}`)
  const stopped = reports.filter(one => one.countsStopped)
  if (stopped.length > 0 && reports.every(one => one.countsStopped || without.includes(one))) {
    const advice = countingAdvice(facts, process, stopped[0], true)
    const text = `${name} has counted no request since a change or a restart, so a change that fails every request would commit now. ${advice.remedy}`
    return { level: 'warn', text, fix: advice.fix }
  }
  if (!isEnough) return warning(`the agents have not reported whether ${name} counts requests. Upgrade them`)
  const note = (text: string): Verdict => ({ level: 'note', text, fix })
  if (without.length === reports.length)
    return note(
      `${name} had traffic in the last day, but none since its last deploy. Until then, only uptime judges a change`,
    )
  if (having('counted', 'canary', 'failing').length === 0)
    return note(`${name} has been idle for an hour. Without traffic, only uptime judges a change`)
  return without.length === 0
    ? undefined
    : note(`${name} has no requests on ${nodesText(without.length)}, so only uptime judges a change there`)
}

function lackText({ requestsPerMinute, reports }: Service, hasNone: boolean): string {
  if (reports.every(one => one.lostSource)) return 'has lost its access log or its metrics'
  if (hasNone && requestsPerMinute > 0) return 'has failed every request that it counted in the last day'
  return hasNone
    ? 'has counted no request in the last day'
    : `has never had ${JUDGED_REQUESTS_MIN} requests within three minutes on the nodes of one wave, in the last day`
}

/**
 * Central cannot change a program, so the only fix in a manifest is to accept the risk.
 * @param seesNothing No node counts requests, so the service may have traffic that its source does not show.
 */
function countingAdvice(
  facts: GroupFacts,
  process: string,
  report: ServiceReport | undefined,
  seesNothing: boolean,
) {
  const name = visibleText(process)
  const fix = acceptLine(facts, 'uncounted', `${name} serves no requests`, process)
  if (report?.unreadLines)
    return {
      remedy:
        'Over a tenth of the requests in its access log are unreadable. Describe their shape with --access-log-format',
      fix: `${flagLine("--access-log-format '{method} {path} {status}'", name)}. This is an example: with --access-log, the output of that konor run has the format that fits its log`,
    }
  if (report && isKubeSync(report)) {
    const remedy = report.canary
      ? 'Its pods are idle, or neither log their requests nor publish a known request counter. Turn on their access log, or set canary.scrape and canary.metric'
      : 'Give kube-sync a canary pod'
    return { remedy, fix }
  }
  if (report?.lostSource)
    return {
      remedy: 'The output of konor run names the cause',
      fix: `${flagLine('--access-log FILE', name)}. Or correct its --scrape`,
    }
  if (report?.requests === 'unsupported' && report.wrapper)
    return isStartedByRun(report)
      ? { remedy: 'Give konor run --port, --access-log or --scrape', fix: portLine(name) }
      : { remedy: 'Give konor run --access-log or --scrape', fix: flagLine('--access-log FILE', name) }
  if (report?.requests === 'unsupported') return { remedy: 'Upgrade its SDK, or give konor run --port', fix }
  if (report?.traffic?.peak === 0 && report.traffic.perHour > 0)
    return { remedy: 'Repair it. Status 0 counts as no response', fix }
  const traffic = 'It needs steady traffic that is no health probe, such as a smoke test every few seconds'
  if (report && isStartedByRun(report))
    return {
      remedy: `${traffic}. With --port, konor run counts its HTTP/1 requests, also those that hang. If it serves none, accept this risk`,
      fix: seesNothing ? `${portLine(name)}, unless it has that flag` : fix,
    }
  const check = report?.wrapper
    ? "check its log level, and what konor run prints about its access log or metrics. An unknown log needs --access-log-format, such as '{method} {path} {status}'"
    : "add the SDK's HTTP middleware, or call countRequest"
  return { remedy: `${traffic}. If it has traffic, ${check}`, fix }
}
