import type { CliCommand, ClientParts } from './cli-command.ts'

type Declare = (program: CliCommand, parts: ClientParts) => void

/**
 * The everyday commands that only call the API. `.ci/bundle-programs.mjs` gives them a bundle without central, the
 * agent and the simulator. A start loads and declares only one of them.
 */
export const CLIENT_COMMANDS: Readonly<Record<string, () => Promise<Declare>>> = {
  apply: async () => (await import('./commands/apply.ts')).declareApply,
  config: async () => (await import('./commands/config.ts')).declareConfig,
  describe: async () => (await import('./commands/describe.ts')).declareDescribe,
  diff: async () => (await import('./commands/diff.ts')).declareDiff,
  doctor: async () => (await import('./commands/doctor.ts')).declareDoctor,
  flag: async () => (await import('./commands/flag.ts')).declareFlag,
  get: async () => (await import('./commands/get.ts')).declareGet,
  job: async () => (await import('./commands/job.ts')).declareJob,
  request: async () => (await import('./commands/request.ts')).declareRequest,
  rollout: async () => (await import('./commands/rollout.ts')).declareRollout,
  wait: async () => (await import('./commands/wait.ts')).declareWait,
  watch: async () => (await import('./commands/watch.ts')).declareWatch,
}
