import type { Command } from 'commander'
import type { Kind } from '../kinds/kind.ts'
import { KINDS } from '../kinds/kinds.ts'
import { createRootCommand } from './root-command.ts'
import type { ProgramParts, Simulator } from './verb.ts'
import { thingsOf } from './things/things.ts'
import { declareAgent } from './verbs/agent.ts'
import { declareApply } from './verbs/apply.ts'
import { declareBackup } from './verbs/backup.ts'
import { declareAlert } from './verbs/alert.ts'
import { declareApp } from './verbs/app.ts'
import { declareCentrals } from './verbs/centrals.ts'
import { declareClusterKey } from './verbs/cluster-key.ts'
import { declareCompletion } from './verbs/completion.ts'
import { declareConfig } from './verbs/config.ts'
import { declareContext } from './verbs/context.ts'
import { declareDemo } from './verbs/demo.ts'
import { declareDelete } from './verbs/delete.ts'
import { declareDeploy } from './verbs/deploy.ts'
import { declareDescribe } from './verbs/describe.ts'
import { declareDiff } from './verbs/diff.ts'
import { declareFreeze } from './verbs/freeze.ts'
import { declareGet } from './verbs/get.ts'
import { declareGossip } from './verbs/gossip.ts'
import { declareJob } from './verbs/job.ts'
import { declareJournal } from './verbs/journal.ts'
import { declareKey } from './verbs/key.ts'
import { declareLogin, declareLogout } from './verbs/login.ts'
import { declareNode } from './verbs/node.ts'
import { declareOffer } from './verbs/offer.ts'
import { declarePlan } from './verbs/plan.ts'
import { declarePolicy } from './verbs/policy.ts'
import { declareRead } from './verbs/read.ts'
import { declareReplay } from './verbs/replay.ts'
import { declareRequest } from './verbs/request.ts'
import { declareRollout } from './verbs/rollout.ts'
import { declareRule } from './verbs/rule.ts'
import { declareRun } from './verbs/run.ts'
import { declareSeal } from './verbs/seal.ts'
import { declareSource } from './verbs/source.ts'
import { declareToken } from './verbs/token.ts'
import { declareUi } from './verbs/ui.ts'
import { declareUp } from './verbs/up.ts'
import { declareVersion } from './verbs/version.ts'
import { declareWait } from './verbs/wait.ts'
import { declareWatch } from './verbs/watch.ts'
import { declareWhoAmI } from './verbs/whoami.ts'
import { declareState } from './verbs/state.ts'

export type { Command }

type DeclareVerb = (program: Command, parts: ProgramParts) => void

/**
 * All verbs by what people are doing, in the order in which help lists them. Declaring one is cheap; what it needs it
 * loads when it runs.
 */
const FAMILIES: Readonly<Record<string, readonly DeclareVerb[]>> = {
  'Get started:': [declareDemo, declareUp, declareToken, declareAgent],
  'Change configuration:': [
    declareApply,
    declareDiff,
    declarePlan,
    declareConfig,
    declareDelete,
    declareRequest,
  ],
  'Deploy infrastructure:': [declareDeploy, declareOffer, declareState, declareSource],
  'Inspect the cluster:': [declareGet, declareDescribe, declareWatch, declareWait, declareUi],
  'Control rollouts:': [declareRollout, declareJob, declareFreeze, declareNode, declareApp],
  'Read configuration on a node:': [declareRead, declareRun],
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
  ],
  'Other commands:': [
    declareContext,
    declareCompletion,
    declareVersion,
    program => program.helpCommand(true),
  ],
}

/** The command tree of `konor`. */
export function createProgram(simulator: Simulator, kinds: readonly Kind[] = KINDS): Command {
  const parts = { things: thingsOf(kinds), simulator }
  return createRootCommand(program => {
    for (const [heading, verbs] of Object.entries(FAMILIES)) {
      program.commandsGroup(heading)
      for (const declare of verbs) declare(program, parts)
    }
  })
}
