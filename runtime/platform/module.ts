// Registers the platform with central. Start reading here.
import { deploymentStatechart } from '../../actors/deployment/statechart.ts'
import { upgradeStatechart } from '../../actors/upgrade/statechart.ts'
import type { ModuleReads } from '../core/contract/reads.ts'
import type { SourceControl } from '../core/contract/source-views.ts'
import type { ModuleWrites } from '../core/contract/writes.ts'
import type { LeadingModule, ServerModule, LeaderTerm } from '../server/central/module.ts'
import { platformCommands } from './commands.ts'
import { deploymentConditions } from './deployments/controllers/deployment-conditions.ts'
import { Dispatcher } from './deployments/controllers/dispatcher.ts'
import { DriftWatch } from './deployments/controllers/drift-watch.ts'
import { setDeploymentGauges } from './deployments/gauges.ts'
import { withLayeringWarnings } from './deployments/output-paths.ts'
import { createDeploymentReads, ordersOfJob } from './deployments/reads/deployment-reads.ts'
import { createPlatformReads } from './deployments/reads/platform-reads.ts'
import { deploymentToRetry, deploymentWrites } from './deployments/writes/deployment-writes.ts'
import { type PlanPreviews, withEnginePlans } from './deployments/writes/engine-previews.ts'
import { stateWrites } from './deployments/writes/state-writes.ts'
import { applyHooks, foldHooks } from './hooks.ts'
import { PLATFORM_KINDS } from './kinds.ts'
import { followSources } from './sources/follow-sources.ts'
import { sourceReads } from './sources/source-views.ts'
import { sourcesBehind } from './sources/sources-behind.ts'
import { createUpgradeReads } from './deployments/reads/upgrade-reads.ts'
import { upgradeWrites } from './deployments/writes/upgrade-writes.ts'

export const platform: ServerModule = {
  kinds: PLATFORM_KINDS,
  statecharts: [deploymentStatechart, upgradeStatechart],
  commands: platformCommands,
  fold: foldHooks,
  apply: applyHooks,
  jobSteps: ordersOfJob,
  reads: ({ state: standing, blobs, now }): ModuleReads => ({
    ...createDeploymentReads(standing, blobs),
    ...createUpgradeReads(standing, now),
    ...createPlatformReads(standing),
  }),
  setGauges: setDeploymentGauges,
  lead(term) {
    const { options, closers } = term
    const runners = term.isRecoveryMode ? undefined : startDispatcher(term)
    return {
      ...platformWrites(runners),
      runners,
      startControllers(context) {
        const sources = followSources(context, options, closers)
        const conditions = [sourcesBehind(sources, options.clock), ...deploymentConditions(options.clock)]
        return { control: sources, conditions }
      },
    }
  },
  follow: (follower, refuse): ModuleWrites & SourceControl => ({
    ...sourceReads(follower),
    syncSource: refuse,
    wakeSources: refuse,
    controlDeployment: refuse,
    controlUpgrade: refuse,
    validateOrders: refuse,
    forgetDeployment: refuse,
    pullState: refuse,
    pushState: refuse,
  }),
}

/** Without `runners`, a preview has no engine plans. */
export function platformWrites(runners: PlanPreviews | undefined): LeadingModule {
  return {
    writes: (context): ModuleWrites => ({
      ...deploymentWrites(context),
      ...stateWrites(context),
      ...upgradeWrites(context),
    }),
    extendDiff: ({ leader }, caller, diff, apply) =>
      withEnginePlans(
        { leader, runners },
        caller,
        withLayeringWarnings(leader.view, caller.principal, diff, apply.orders),
        apply,
      ),
    retryJob(context, id, caller) {
      const path = deploymentToRetry(context.leader.view, id)
      return path === undefined
        ? undefined
        : deploymentWrites(context).controlDeployment(path, 'retry', caller)
    },
  }
}

function startDispatcher({ leader, options: { clock, random, logger }, closers }: LeaderTerm): Dispatcher {
  const runners = new Dispatcher({ leader, clock, random, logger })
  const watch = new DriftWatch({ leader, clock, logger, runners })
  closers.push(() => {
    watch.stop()
    runners.stop()
  })
  return runners
}
