// What happens in the company. Each episode begins and ends with a green pipeline.

import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { harmfulValue } from '../cluster/behaviour.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { SERVICE, WORKER } from '../drills/platforms.ts'
import { cut } from '../faults/paths.ts'
import { changeOf, type Operator, type Submitted } from './operator.ts'
import type { PromiseChecker } from './promises.ts'
import { BILLING, groupsUsing, SERVICES, SHARED, SHOP } from './setup.ts'
import { afflict, type Symptom, SYMPTOMS } from './symptoms.ts'

export interface Company {
  readonly cluster: Cluster
  readonly operator: Operator
  readonly checker: PromiseChecker
  readonly random: SeededRandom
  readonly seed: number
}

/** The last good merge, which a person may blame for an outage. */
export interface Release {
  readonly job: string
  readonly path: string
  readonly key: string
}

/** A symptom with this delay begins after staging's bakes, early in the soak. */
const LATE_S = 50
/** After this time without a change, a person no longer suspects one. */
const REST_S = 11 * 60

/** Only the rules that `guarded-strict` adds to `guarded` stop these. */
const STRICT_HARMS = ['fail-route', 'refuse-requests', 'answer-slowly', 'stop-work'] as const

/** Each harm, with the place in which it begins. */
const HARMS = [
  ...(['staging', 'production'] as const).flatMap(when =>
    ([...SYMPTOMS, 'reject', 'crash-loop'] as const).map(harm => ({ when, harm })),
  ),
  ...SYMPTOMS.map(harm => ({ when: 'soak' as const, harm })),
  // Staging's scaled bake is too short to notice stopped work.
  ...STRICT_HARMS.map(harm => ({ when: harm === 'stop-work' ? 'production' : 'staging', harm }) as const),
]

/** Consecutive seeds take turns, so that any 23 of them meet each choice. */
function inTurn<Choice>({ seed }: Company, choices: readonly Choice[]): Choice {
  return choices[seed % choices.length] as Choice
}

function isSymptom(harm: string): harm is Symptom {
  return SYMPTOMS.some(symptom => symptom === harm)
}

/** Breaks one production service shortly before a change reaches it, or during its waves. Returns its repair. */
async function breakOneNode(company: Company, symptom: Symptom): Promise<() => void> {
  const { cluster, checker, random } = company
  await pause(company, 120, 330)
  const { production } = random.pick(SERVICES)
  const running = [...cluster.processes.values()].filter(({ snapshot }) => snapshot?.group === production)
  return afflict(cluster, checker, {
    symptom,
    groups: [production],
    nodes: [random.pick(running).machine.name],
  })
}

function pause({ cluster, random }: Company, fromS: number, toS: number): Promise<void> {
  return cluster.admin.wait(1_000 * (fromS + random.integer(toS - fromS + 1)))
}

/** Merges and approved requests overlap. In five of seven runs, one production node is broken meanwhile. */
export async function busyHour(company: Company): Promise<Release> {
  const { operator, checker, random } = company
  const symptom = inTurn(company, [
    'stopped',
    null,
    'hung',
    'stopped',
    'crashing',
    null,
    'unhealthy',
  ] as const)
  const repair = symptom && breakOneNode(company, symptom)
  const waits: Promise<unknown>[] = []
  const expect = (path: string, key: string, submitted: Submitted | string): void => {
    const ending = typeof submitted === 'string' ? Promise.resolve(submitted) : operator.wait(submitted)
    waits.push(ending.then(obstacle => checker.goodChange(changeOf(path, { [key]: 'good' }), obstacle)))
  }
  const releases: Release[] = []
  const publications: Submitted[] = []
  const rounds = [
    { key: 'banner', fee: 'fee', publish: await operator.approve({ fee: 'good' }) },
    { key: 'search', fee: 'tax', publish: await operator.approve({ tax: 'good' }) },
  ]
  for (const { key, fee, publish } of rounds) {
    const path = random.pick([SHARED, SHOP])
    const merged = await operator.merge(path, { [key]: 'good' })
    releases.push({ job: merged.job, path, key })
    expect(path, key, merged)
    await pause(company, 0, 30)
    const published = await publish()
    if (typeof published !== 'string') publications.push(published)
    expect(BILLING, fee, published)
    await pause(company, 0, 30)
  }
  const codeOnly = await operator.merge()
  await Promise.all([...waits, operator.wait(codeOnly)])
  ;(await repair)?.()
  await operator.turnGreen()
  for (const published of publications) await operator.turnGreen(published)
  return random.pick(releases)
}

/** A merge harms every service of one environment and of the later one. A person undoes and reverts it. */
export async function harmfulMerge(company: Company): Promise<void> {
  const { cluster, operator, checker, random } = company
  const path = random.pick([SHARED, SHOP])
  const { staging, production } = path === SHOP ? SERVICES[0] : random.pick(SERVICES)
  const { when, harm } = inTurn(company, HARMS)
  const groups = when === 'production' ? [production] : [staging, production]
  const isImmediate = !isSymptom(harm)
  const values = {
    limit: isImmediate
      ? harmfulValue(
          'bad',
          harm,
          groups.map(group => `${group}-*`),
        )
      : 'bad',
  }
  const repair = isImmediate
    ? undefined
    : afflict(cluster, checker, { symptom: harm, groups, values, afterS: when === 'soak' ? LATE_S : 3 })
  const endAlerts = checker.alerts.allow(groups)
  const merged = await operator.merge(path, values)
  await checker.harmfulChange({ values, production, isLater: when !== 'production' }, async () => {
    const ending = await operator.ending(merged)
    // These harms leave a working fleet behind, so the next merge must arrive although its pipeline is red.
    if (isImmediate) {
      const good = changeOf(path, { theme: 'good' })
      const { job } = await operator.merge(path, good.values)
      checker.goodChange(good, await operator.waitForOwnKeys(job, good))
    }
    return ending
  })
  const restored = changeOf(path, { limit: undefined })
  await checker.mitigation(restored, async () => {
    const undo = await operator.undo(merged.job)
    await pause(company, 10, 30)
    await operator.confirm(undo, restored)
    await operator.merge()
    repair?.()
    endAlerts()
    await pause(company, 10, 30)
    await operator.merge(path, restored.values)
    await operator.turnGreen()
  })
}

/** A dependency fails. A person sets a kill switch or undoes a release, while the pipeline keeps running. */
export async function outage(company: Company, release: Release): Promise<void> {
  const { cluster, operator, checker, random } = company
  const { path } = release
  const hasStaging = random.integer(2) === 0
  const groups = groupsUsing(path).filter(name => hasStaging || SERVICES.some(one => one.production === name))
  if (random.integer(3) === 0) {
    await operator.merge(path, { footer: 'good' })
    await pause(company, 0, 240)
  }
  const symptom = inTurn(company, SYMPTOMS)
  const endAlerts = checker.alerts.allow(groups)
  const repair = afflict(cluster, checker, { symptom, groups })
  await pause(company, 40, 70)
  const isUndo = random.integer(2) === 0
  const relink = isUndo ? undefined : unlinkOneNode(company, groupsUsing(path))
  await pause(company, 0, 20)
  const change = changeOf(path, isUndo ? { [release.key]: undefined } : { checkout: 'off' })
  const second = changeOf(path, isUndo ? {} : { uploads: 'off' })
  await checker.mitigation(change, async () => {
    const job = await (isUndo ? operator.undo(release.job) : operator.setUrgently(path, { checkout: 'off' }))
    await Promise.all([operator.merge(), restartOneAgent(company, groups), pause(company, 30, 40)])
    await checker.mitigation(second, async () => {
      if (!isUndo) await operator.setUrgently(path, { uploads: 'off' })
      await pause(company, 40, 60)
      await operator.confirm(job, change)
      relink?.()
      await expectAlerts(company, groups, symptom)
      repair()
      endAlerts()
      await pause(company, 10, 30)
      await operator.merge(path, { ...change.values, ...second.values })
      await operator.turnGreen()
    })
  })
}

/** The mitigation has not helped. New pods may never have seen requests succeed, so only hosts must notice those. */
async function expectAlerts(
  { checker }: Company,
  groups: readonly string[],
  symptom: Symptom,
): Promise<void> {
  const isFailing = symptom === 'failing-requests'
  const isObvious = !isFailing && symptom !== 'stopped'
  await Promise.all(
    SERVICES.filter(({ platform }) => !isFailing || platform === 'hosts')
      .flatMap(({ staging, production }) => [staging, production])
      .filter(group => groups.includes(group))
      .map(group => checker.alerts.expect({ group, process: SERVICE, symptom, isObvious })),
  )
}

function nodesOf({ cluster }: Company, groups: readonly string[]): readonly string[] {
  return [...cluster.processes.values()].flatMap(({ options, machine }) =>
    options.name === SERVICE && groups.includes(options.group) && machine.isUp ? machine.name : [],
  )
}

/** Drops one node's packets to and from central. Returns the repair. */
function unlinkOneNode(company: Company, groups: readonly string[]): () => void {
  const { cluster, checker, random } = company
  const node = random.pick(nodesOf(company, groups))
  const unblock = cut(
    cluster,
    [node],
    cluster.central.all.map(({ machine }) => machine.name),
    'both',
  )
  checker.unlinked.add(node)
  cluster.world.record(node, 'loses its link', 'turn')
  return () => {
    unblock()
    checker.unlinked.delete(node)
    cluster.world.record(node, 'can reach central again', 'turn')
  }
}

async function restartOneAgent(company: Company, groups: readonly string[]): Promise<void> {
  const { cluster, random } = company
  await pause(company, 0, random.pick([0, 20]))
  const agent = `${random.pick(nodesOf(company, groups))}/agent`
  cluster.world.record(agent, 'is killed, and restarts', 'turn')
  cluster.program(agent)?.kill('crash')
  await pause(company, 1, 5)
  cluster.start(agent)
}

/** The rare service fails. In one of eight runs, a third of the hosts fail instead. */
export async function partialOutage(company: Company): Promise<void> {
  const { cluster, checker, random } = company
  const [shop, billing] = SERVICES
  const isRare = company.seed % 8 !== 2
  const process = isRare ? WORKER : SERVICE
  const group = inTurn(company, [billing, shop]).production
  const isObvious = isRare && group === billing.production
  // The rare service is unlisted and serves no requests, so its agent sees neither a clean stop nor a hang as a fault.
  const symptom = random.pick<Symptom>([
    'unhealthy',
    'crashing',
    ...(isRare ? [] : (['hung', 'stopped'] as const)),
  ])
  const endAlerts = checker.alerts.allow([group])
  const repair = afflict(cluster, checker, {
    symptom,
    process,
    groups: [group],
    ...(!isRare && { nodes: nodesOf(company, [group]).slice(0, 2) }),
  })
  await checker.alerts.expect({ group, process, symptom, isObvious })
  repair()
  endAlerts()
}

/** Long after the last change, a person stops a service everywhere for maintenance. That warns, and must not page. */
export async function plannedStop(company: Company): Promise<void> {
  const { cluster, checker, random } = company
  await checker.alerts.waitUntilCleared()
  await pause(company, REST_S, REST_S)
  const { production: group } = random.pick(SERVICES)
  const endWarnings = checker.alerts.allow([group], 'warnings')
  const repair = afflict(cluster, checker, { symptom: 'stopped', groups: [group] })
  await checker.alerts.expect({ group, process: SERVICE, symptom: 'stopped', isObvious: false })
  await pause(company, 120, 360)
  repair()
  endWarnings()
}
