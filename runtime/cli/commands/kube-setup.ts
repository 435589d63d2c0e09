import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { repeated } from '../arguments.ts'
import type { CliCommand } from '../cli-command.ts'

interface KubeSetupFlags {
  readonly plan: string
  readonly file?: readonly string[]
  readonly secretsOnly?: boolean
}

export function declareKubeSetup(program: CliCommand): void {
  program
    .command('kube-setup')
    .summary('apply manifests, and keep keys and tokens in Kubernetes Secrets')
    .description(
      "Apply manifests as a pipeline does, without waiting for the rollout. Then create each API key and join token whose Secret is missing, invalid or about to expire. The Helm chart's Jobs run this command. It retries for 4 minutes, or for --timeout, while central or Kubernetes is unavailable.",
    )
    .requiredOption('--plan <file>', 'JSON file that the chart renders from its `setup` values')
    .option('-f, --file <path>', 'manifest file or directory (repeatable)', repeated)
    .option('--secrets-only', 'apply nothing, and only renew the keys and tokens')
    .example('konor kube-setup --plan plan.json -f shop.yaml', 'Declare a group, and store its token')
    .next('konor doctor.')
    .run(async (session, { plan: planFile, file = [], secretsOnly = false }: KubeSetupFlags) => {
      const plan = (await import('../kube-setup/setup-plan.ts')).readPlan(planFile)
      const { openKubeApi } = await import('../../../agent/kube-sync/kube-api.ts')
      const { runSetup } = await import('../kube-setup/run-setup.ts')
      const ended = new AbortController()
      try {
        const api = await openKubeApi(ended.signal, nodeClock)
        await runSetup(session, api, plan, secretsOnly ? undefined : file)
      } finally {
        ended.abort()
      }
    })
}
