import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { AlertTestView } from '../../control/analytics-views.ts'
import { openSession } from '../session.ts'
import { teach } from '../verb.ts'

/** `konor alert test`. */
export function declareAlert(program: Command): void {
  const alert = program.command('alert').summary('try the receivers of alerts')
  alert.description(
    'Tries the receivers of alerts. Central is given them with --alert-receivers and --alert-webhook.',
  )
  const example = ['konor alert test', 'does every receiver hear central?'] as const
  teach(alert, { examples: [example], next: 'konor get alerts.' })
  const test = alert
    .command('test')
    .summary('send a test to each receiver, and tell what it answered')
    .description(
      'Has the central that leads send one test to each receiver and webhook. PagerDuty gets a trigger and its resolve, which may page. Fails unless all took it.',
    )
    .action(async (_options: object, command: Command) => {
      const session = await openSession(command)
      const data = await session
        .client('patient')
        .write<{ readonly items: readonly AlertTestView[] }>('POST', '/api/v1/alerts/test')
      const { items } = data
      await session.print({
        data,
        names: items.map(({ receiver }) => `receiver/${receiver}`),
        text: () => items.map(lineOf).join(''),
      })
      const failed = items.filter(({ taken }) => !taken).map(({ receiver }) => receiver)
      if (failed.length > 0)
        throw new KonorError('KONOR_ANALYTICS_WEBHOOK', `the test was not taken by ${failed.join(', ')}`, {
          help: 'Mend the file of --alert-receivers, send central SIGHUP, and try again. A test is not repeated.',
        })
    })
  teach(test, { examples: [example], next: 'konor get alerts.' })
}

function lineOf({ receiver, type, taken, answer }: AlertTestView): string {
  return `${taken ? 'ok    ' : 'FAILED'}  ${receiver} (${type}): ${answer}\n`
}
