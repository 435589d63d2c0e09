import type { PlanView } from '../../core/contract/views.ts'
import { fetchDiff } from '../client/fetch-diff.ts'
import { fileOption, manifestBody } from '../manifest-files.ts'
import { renderPlan, printPlanEffects } from '../output/plan-text.ts'
import { printWarnings } from '../cli-io.ts'
import { type ManifestFlags, manifestQuery, addManifestOptions, withWayOut } from '../manifest-options.ts'
import type { CliCommand } from '../cli-command.ts'

export function declarePlan(program: CliCommand): void {
  const subcommand = program
    .command('plan')
    .summary('print the plan for manifests, with its digest')
    .description(
      'Print the plan that applying the manifests would run. The same input always produces the same digest.',
    )
    .addOption(fileOption())
    .example('konor plan -f payments.yaml', 'Show the new versions and the keys that change in each group')
    .example('konor plan -f payments.yaml -o yaml', 'Print the full plan')
    .example('konor plan -f payments.yaml -o name', 'Print only plan/DIGEST')
    .next('konor apply -f FILE --plan DIGEST applies the plan only if it has not changed.')
    .run(async (session, options: ManifestFlags) => {
      const body = await manifestBody(options, session.io)
      const query = manifestQuery(options)
      const client = session.client(body)
      const plan = await withWayOut(
        { ...options, request: true },
        client.write<PlanView>('POST', '/api/v1/plan', { body, query }),
      )
      const isQuiet = session.settings.isOn('quiet')
      const needsDiff = !isQuiet || session.format === 'table'
      const { diff, obstacle } = needsDiff ? await fetchDiff(client, body, query) : {}
      if (obstacle) printWarnings(session.io, { warnings: [obstacle.message] })
      const { stringify } = await import('yaml')
      await session.print({
        data: plan,
        names: [`plan/${plan.digest}`],
        text: isWide =>
          isWide ? `digest: ${plan.digest}\n${stringify({ plan: plan.plan })}` : renderPlan(plan, diff),
      })
      if (isQuiet || diff === undefined) return
      await printPlanEffects(session, client, diff)
      printWarnings(session.io, diff)
    })
  addManifestOptions(subcommand)
}
