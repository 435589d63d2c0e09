import { jobAddress, groupAddress } from '../../../actors/domain/addresses.ts'
import type { DeploymentView } from '../../core/contract/deployment-views.ts'
import type { DeploymentReads, PlatformReads, StateReads } from '../../core/contract/reads.ts'
import { isInDesiredState, heldOutputsText } from '../../core/contract/deployment-states.ts'
import { viewDenied } from '../../core/governance/reader.ts'
import type { Reader } from '../../core/governance/vocabulary.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { redactJob } from './redact.ts'

type Guarded = DeploymentReads &
  PlatformReads &
  Pick<
    StateReads,
    | 'job'
    | 'jobInSteps'
    | 'jobs'
    | 'jobSummary'
    | 'jobDiff'
    | 'withRestartKeys'
    | 'withDelivery'
    | 'withProgress'
  >

/** Applies a reader's permissions to offers, deployments, their graph and their jobs. */
export function guardDeployments(reads: StateReads, reader: Reader): Guarded {
  const isOpen = (path: string): boolean => reader.may('viewer', path)
  const isShown = (path: string): boolean => reader.visibilityOf(path) !== 'none'
  const isListed = (group: string): boolean => reader.mayList(groupAddress(group))
  const requirePath = (path: string, isAllowed = isOpen): string => {
    if (!isAllowed(path)) throw viewDenied(path)
    return path
  }
  const shown = (view: DeploymentView): DeploymentView =>
    isOpen(view.path) ? hideOthers(reader, view) : sharedPart(reader, view)
  return {
    catalog: (page, search) => reads.catalog(page, search, reader.seesOffer),
    offer: name => reads.offer(name, reader.seesOffer),
    deployment: async path => shown(await reads.deployment(requirePath(path, isShown))),
    deploymentPlan: path => reads.deploymentPlan(requirePath(path)),
    async deployments(page, filter) {
      const visibility = filter?.shared === true ? 'shared' : 'all'
      const { items, ...rest } = await reads.deployments(
        page,
        filter,
        path => reader.visibilityOf(path) === visibility,
      )
      return { items: items.map(shown), ...rest }
    },
    dependencies: path =>
      reads.dependencies(path && requirePath(path, isShown), { isShown, isOpen, isListed }),
    quota: path => reads.quota(requirePath(path)),
    quotas: page => reads.quotas(page, isOpen),
    teamQuotas: (team, page) => reads.teamQuotas(team, page, isOpen),
    teamRoles: team => reads.teamRoles(team, isOpen),
    job: id => redactJob(reader, reads.job(id, reader.seesJob)),
    jobInSteps: async (id, pause) => redactJob(reader, await reads.jobInSteps(id, pause, reader.seesJob)),
    jobs(page, filter) {
      const { items, next } = reads.jobs(page, { ...filter, sees: reader.mayList }, reader.seesJob)
      return { items: items.map(one => redactJob(reader, one)), next }
    },
    jobSummary: id => reads.jobSummary(id, reader.seesAll ? undefined : reader.asOf(jobAddress(id)).mayList),
    jobDiff: (id, options) => reads.jobDiff(id, { ...options, sees: reader.mayList, reader }),
    withProgress: jobs => reads.withProgress(jobs, reader.seesAll ? undefined : reader),
    withRestartKeys: job => reads.withRestartKeys(job, reader),
    withDelivery: job => reads.withDelivery(job, reader),
    jobLog(id) {
      if (reads.job(id).deployments?.some(({ path }) => !isOpen(path)))
        throw viewDenied(`the log of job ${id}`)
      return reads.jobLog(reads.job(id, reader.seesJob).id)
    },
  }
}

function hideOthers(reader: Reader, { overridden, layeredBy, ...rest }: DeploymentView): DeploymentView {
  const shown = overridden?.filter(({ by }) => reader.may('viewer', by)) ?? []
  const usedBy = rest.usedBy.filter(path => reader.may('viewer', path))
  const layering = layeredBy?.filter(group => reader.mayList(groupAddress(group))) ?? []
  const heldIn = rest.heldIn?.filter(group => reader.mayList(groupAddress(group)))
  return {
    ...rest,
    usedBy,
    ...(layering.length > 0 && { layeredBy: layering }),
    ...(heldIn && { heldIn, held: heldOutputsText(heldIn) }),
    ...(shown.length > 0 && { overridden: shown }),
  }
}

/** Returns only the fields needed to reference a shared deployment. It is an allowlist, so new fields stay hidden. */
function sharedPart(reader: Reader, view: DeploymentView): DeploymentView {
  const { path, uses, version, latest, engine, state, updatedAt } = view
  const outputs = Object.entries(view.outputs)
  return {
    path,
    shared: { sealed: outputs.filter(([, value]) => isSealed(value)).map(([name]) => name) },
    uses,
    version,
    latest,
    engine,
    state,
    ...(!isInDesiredState(state) && { waitsFor: 'the team that shares it' }),
    outputs: Object.fromEntries(outputs.filter(([, value]) => !isSealed(value))),
    usedBy: view.usedBy.filter(user => reader.may('viewer', user)),
    updatedAt,
    labels: {},
    with: {},
    for: [],
    share: [],
    actions: [],
    on: null,
    plan: { add: 0, change: 0, replace: 0, destroy: 0 },
    needs: [],
    job: '',
    by: '',
  }
}
