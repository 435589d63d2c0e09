import type { Command } from '../core/leader/commands/commands.ts'
import { checkReveal } from '../core/leader/commands/steering-rights.ts'
import { checkPreview, checkSteerDeployment, checkUpgrade } from './access-rules.ts'
import { previewRoute, pullStateRoute } from './deployments/audit-commands.ts'
import { stackFactsRoute, steerStackRoute } from './deployments/commands.ts'
import { syncRoute } from './sources/commands.ts'
import { steerUpgradeRoute, upgradeStepRoute } from './deployments/upgrades/commands.ts'
import type { Route } from '../core/kernel/input.ts'

export type PlatformCommand =
  | 'preview'
  | 'pull-state'
  | 'steer-stack'
  | 'steer-upgrade'
  | 'stack-facts'
  | 'sync'
  | 'upgrade-step'

export function platformCommands(declare: Route): Readonly<Record<PlatformCommand, Command>> {
  return {
    preview: { scope: 'admin', authorize: checkPreview, apply: previewRoute },
    'pull-state': { scope: 'admin', authorize: checkReveal, apply: pullStateRoute },
    'steer-stack': {
      scope: 'admin',
      authorize: checkSteerDeployment,
      apply: steerStackRoute,
      isControl: true,
    },
    'steer-upgrade': { scope: 'admin', authorize: checkUpgrade, apply: steerUpgradeRoute },

    'stack-facts': { scope: 'system', apply: stackFactsRoute(declare) },
    sync: { scope: 'system', apply: syncRoute },
    'upgrade-step': { scope: 'system', apply: upgradeStepRoute(declare) },
  }
}
