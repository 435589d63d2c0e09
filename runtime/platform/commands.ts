import { checkReveal } from '../core/leader/commands/control-rights.ts'
import { checkPreview, checkControlDeployment, checkUpgrade } from './access-rules.ts'
import { previewCommand, pullStateCommand } from './deployments/audit-commands.ts'
import { stackFactsCommand, controlStackCommand } from './deployments/commands.ts'
import { syncCommand } from './sources/commands.ts'
import { controlUpgradeCommand, upgradeStepCommand } from './deployments/upgrades/commands.ts'
import type { CommandHandler } from '../core/kernel/input.ts'
import type { Command } from '../core/leader/commands/command.ts'

export type PlatformCommand =
  | 'preview'
  | 'pull-state'
  | 'steer-stack'
  | 'steer-upgrade'
  | 'stack-facts'
  | 'sync'
  | 'upgrade-step'

export function platformCommands(declare: CommandHandler): Readonly<Record<PlatformCommand, Command>> {
  return {
    preview: { scope: 'admin', authorize: checkPreview, apply: previewCommand },
    'pull-state': { scope: 'admin', authorize: checkReveal, apply: pullStateCommand },
    'steer-stack': {
      scope: 'admin',
      authorize: checkControlDeployment,
      apply: controlStackCommand,
      isControl: true,
    },
    'steer-upgrade': { scope: 'admin', authorize: checkUpgrade, apply: controlUpgradeCommand },

    'stack-facts': { scope: 'system', apply: stackFactsCommand(declare) },
    sync: { scope: 'system', apply: syncCommand },
    'upgrade-step': { scope: 'system', apply: upgradeStepCommand(declare) },
  }
}
