import type { Kind } from '../core/kinds/kind.ts'
import { createRootCommand } from './root-command.ts'
import { resourceTypesOf } from './resources/resource-types.ts'
import { declareAgent } from './commands/agent.ts'
import { declareApply } from './commands/apply.ts'
import { declareBackup } from './commands/backup.ts'
import { declareAlert } from './commands/alert.ts'
import { declareApp } from './commands/app.ts'
import { declareCentrals } from './commands/centrals.ts'
import { declareClusterKey } from './commands/cluster-key.ts'
import { declareCompletion } from './commands/completion.ts'
import { declareConfig } from './commands/config.ts'
import { declareContext } from './commands/context.ts'
import { declareDemo } from './commands/demo.ts'
import { declareDelete } from './commands/delete.ts'
import { declareDeploy } from './commands/deploy.ts'
import { declareDescribe } from './commands/describe.ts'
import { declareDev } from './commands/dev.ts'
import { declareDiff } from './commands/diff.ts'
import { declareDoctor } from './commands/doctor.ts'
import { declareFlag } from './commands/flag.ts'
import { declareFreeze } from './commands/freeze.ts'
import { declareGet } from './commands/get.ts'
import { declareGossip } from './commands/gossip.ts'
import { declareInit } from './commands/init.ts'
import { declareJob } from './commands/job.ts'
import { declareJournal } from './commands/journal.ts'
import { declareKey } from './commands/key.ts'
import { declareKubeSetup } from './commands/kube-setup.ts'
import { declareKubeSync } from './commands/kube-sync.ts'
import { declareLogin, declareLogout } from './commands/login.ts'
import { declareNode } from './commands/node.ts'
import { declareOffer } from './commands/offer.ts'
import { declarePlan } from './commands/plan.ts'
import { declarePolicy } from './commands/policy.ts'
import { declareRead } from './commands/read.ts'
import { declareRender } from './commands/render.ts'
import { declareReplay } from './commands/replay.ts'
import { declareRequest } from './commands/request.ts'
import { declareRollout } from './commands/rollout.ts'
import { declareRule } from './commands/rule.ts'
import { declareRun } from './commands/run.ts'
import { declareSeal } from './commands/seal.ts'
import { declareSource } from './commands/source.ts'
import { declareToken } from './commands/token.ts'
import { declareUi } from './commands/ui.ts'
import { declareUp } from './commands/up.ts'
import { declareValidate } from './commands/validate.ts'
import { declareVersion } from './commands/version.ts'
import { declareWait } from './commands/wait.ts'
import { declareWatch } from './commands/watch.ts'
import { declareWhoAmI } from './commands/whoami.ts'
import { declareState } from './commands/state.ts'
import { KINDS } from '../kinds.ts'
import { declareKindActions } from './commands/kind-actions.ts'
import type { CliCommand, ProgramParts, Simulator } from './cli-command.ts'

type DeclareCliCommand = (program: CliCommand, parts: ProgramParts) => void

/**
 * All commands, grouped by task, in help order. Declaring a command is cheap, because it loads its dependencies only
 * when it runs.
 */
const COMMAND_GROUPS: Readonly<Record<string, readonly DeclareCliCommand[]>> = {
  'Get started:': [declareDemo, declareDev, declareUp, declareInit, declareToken, declareAgent],
  'Change configuration:': [
    declareApply,
    declareDiff,
    declarePlan,
    declareValidate,
    declareConfig,
    declareFlag,
    declareDelete,
    declareRequest,
  ],
  'Deploy infrastructure:': [declareDeploy, declareOffer, declareState, declareSource],
  'Inspect the cluster:': [declareGet, declareDescribe, declareDoctor, declareWatch, declareWait, declareUi],
  'Control rollouts:': [declareRollout, declareJob, declareFreeze, declareNode, declareApp],
  'Read configuration on a node:': [declareRead, declareRender, declareRun, declareKubeSync],
  'Test changes and policies:': [
    (program, { simulator }) => simulator.declareRehearse(program),
    declarePolicy,
    declareRule,
    (program, { simulator }) => simulator.declareSimulate(program),
  ],
  'Manage access and secrets:': [declareLogin, declareLogout, declareWhoAmI, declareKey, declareSeal],
  'Operate the cluster:': [
    declareCentrals,
    declareClusterKey,
    declareGossip,
    declareAlert,
    declareBackup,
    declareJournal,
    declareReplay,
    declareKubeSetup,
  ],
  'Other commands:': [
    declareContext,
    declareCompletion,
    declareVersion,
    program => program.helpCommand(true),
  ],
}

/** Builds the `konor` command tree. */
export function createProgram(simulator: Simulator, kinds: readonly Kind[] = KINDS): CliCommand {
  const parts = { resources: resourceTypesOf(kinds), simulator }
  return createRootCommand(program => {
    for (const [heading, commands] of Object.entries(COMMAND_GROUPS)) {
      program.commandsGroup(heading)
      for (const declare of commands) declare(program, parts)
    }
    declareKindActions(program, kinds)
  })
}
