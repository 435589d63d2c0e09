import { checkReveal } from '../core/leader/commands/control-rights.ts'
import { checkPreview, checkControlDeployment, checkUpgrade } from './access-rules.ts'
import { previewCommand, pullStateCommand } from './deployments/audit-commands.ts'
import { stackFactsCommand, controlStackCommand } from './deployments/commands.ts'
import { syncCommand } from './sources/commands.ts'
import { controlUpgradeCommand, upgradeStepCommand } from './deployments/upgrades/commands.ts'
import type { CommandHandler } from '../core/kernel/input.ts'
import type { Command, BodiesOf } from '../core/leader/commands/command.ts'
import type { DeclareBody } from '../core/leader/commands/declare-body.ts'

declare module '../core/leader/commands/commands.ts' {
  interface CommandBodies extends BodiesOf<ReturnType<typeof platformCommands>> {}
}

export function platformCommands(declare: CommandHandler<DeclareBody>) {
  return {
    preview: { scope: 'admin', authorize: checkPreview, apply: previewCommand },
    'pull-state': { scope: 'admin', authorize: checkReveal, apply: pullStateCommand },
    'steer-stack': {
      scope: 'admin',
      authorize: checkControlDeployment,
      apply: controlStackCommand,
      isControl: true,
    },
    'steer-upgrade': {
      scope: 'admin',
      authorize: checkUpgrade,
      apply: controlUpgradeCommand,
      isControl: true,
    },

    'stack-facts': { scope: 'system', apply: stackFactsCommand(declare) },
    sync: { scope: 'system', apply: syncCommand },
    'upgrade-step': { scope: 'system', apply: upgradeStepCommand(declare) },
  } as const satisfies Readonly<Record<string, Command>>
}
