import { jobAddress } from '../../../actors/vocabulary/addresses.ts'
import { type DeploymentView, isAsOrdered } from '../../core/contract/deployment-views.ts'
import type { DeploymentReads, PlatformReads, StateReads } from '../../core/contract/reads.ts'
import { kept } from '../../core/governance/reader.ts'
import type { Reader } from '../../core/governance/vocabulary.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { redactJob } from './redact.ts'

type Guarded = DeploymentReads & PlatformReads & Pick<StateReads, 'job' | 'jobs' | 'jobSummary'>

/** Offers, deployments, their graph and their jobs, as a person may read them. */
export function guardDeployments(reads: StateReads, reader: Reader): Guarded {
  const isOpen = (path: string): boolean => reader.may('viewer', path)
  const isShown = (path: string): boolean => reader.sightOf(path) !== 'none'
  const demanded = (path: string, isAllowed = isOpen): string => {
    if (!isAllowed(path)) throw kept(path)
    return path
  }
  const shown = (view: DeploymentView): DeploymentView =>
    isOpen(view.path) ? hideOthers(reader, view) : sharedPart(reader, view)
  return {
    catalog: (page, search) => reads.catalog(page, search, reader.seesOffer),
    offer: name => reads.offer(name, reader.seesOffer),
    deployment: async path => shown(await reads.deployment(demanded(path, isShown))),
    deploymentPlan: path => reads.deploymentPlan(demanded(path)),
    async deployments(page, filter) {
      const sight = filter?.shared === true ? 'shared' : 'all'
      const { items, ...rest } = await reads.deployments(page, filter, path => reader.sightOf(path) === sight)
      return { items: items.map(shown), ...rest }
    },
    dependencies: path => reads.dependencies(path && demanded(path, isShown), { isShown, isOpen }),
    quota: path => reads.quota(demanded(path)),
    quotas: page => reads.quotas(page, isOpen),
    teamQuotas: (team, page) => reads.teamQuotas(team, page, isOpen),
    teamRoles: team => reads.teamRoles(team, isOpen),
    job: id => redactJob(reader, reads.job(id, reader.seesJob)),
    jobs(page, filter) {
      const { items, next } = reads.jobs(page, filter, reader.seesJob)
      return { items: items.map(one => redactJob(reader, one)), next }
    },
    jobSummary: id => reads.jobSummary(id, reader.seesAll ? undefined : reader.asOf(jobAddress(id)).sees),
    jobLog(id) {
      if (reads.job(id).deployments?.some(({ path }) => !isOpen(path))) throw kept(`the log of job ${id}`)
      return reads.jobLog(reads.job(id, reader.seesJob).id)
    },
  }
}

function hideOthers(reader: Reader, { overridden, ...rest }: DeploymentView): DeploymentView {
  const shown = overridden?.filter(({ by }) => reader.may('viewer', by)) ?? []
  const usedBy = rest.usedBy.filter(path => reader.may('viewer', path))
  return { ...rest, usedBy, ...(shown.length > 0 && { overridden: shown }) }
}

/** What is needed to refer to a deployment. Each field is named, so that a new one stays hidden. */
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
    ...(!isAsOrdered(state) && { waitsFor: 'the team that shares it' }),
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
