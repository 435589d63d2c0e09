import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { AlertTestView } from '../../core/contract/analytics-views.ts'
import type { CliCommand } from '../cli-command.ts'

export function declareAlert(program: CliCommand): void {
  const example = ['konor alert test', 'Check that every receiver accepts notifications'] as const
  const alert = program
    .command('alert')
    .summary('test alert receivers')
    .description(
      'Test alert receivers. Configure receivers with konor up --alert-receivers and --alert-webhook.',
    )
    .example(...example)
    .next('konor get alerts.')
  alert
    .command('test')
    .summary('send a test notification to each receiver')
    .description(
      'Send a test notification from the leader to each receiver and webhook, and print the responses. PagerDuty gets a trigger and a resolve event, which can page the on-call engineer. The command fails unless every receiver accepts the test.',
    )
    .example(...example)
    .next('konor get alerts.')
    .run(async session => {
      const data = await session
        .client('patient')
        .post<{ readonly items: readonly AlertTestView[] }>('/api/v1/alerts/test')
      const { items } = data
      await session.print({
        data,
        names: items.map(({ receiver }) => `receiver/${receiver}`),
        text: () => items.map(lineOf).join(''),
      })
      const failed = items.filter(({ taken }) => !taken).map(({ receiver }) => receiver)
      if (failed.length > 0)
        throw new KonorError(
          'KONOR_ANALYTICS_WEBHOOK',
          `the test notification failed for ${failed.join(', ')}`,
          {
            help: 'Fix the --alert-receivers file, and run the test again. Central does not retry a test.',
          },
        )
    })
}

function lineOf({ receiver, type, taken, answer }: AlertTestView): string {
  return `${taken ? 'ok    ' : 'FAILED'}  ${receiver} (${type}): ${answer}\n`
}
