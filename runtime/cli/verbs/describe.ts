import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { offerWords, type ProgramParts, teach } from '../verb.ts'
import { openSession } from '../session.ts'
import { takenBy, thingNamed } from '../things/things.ts'
import { sequence } from './journal.ts'

export function declareDescribe(program: Command, parts: ProgramParts): void {
  const things = takenBy('describe', parts.things)
  const names = things.map(({ singular }) => singular)
  const verb = program
    .command('describe')
    .summary('everything about one thing')
    .description(
      'Shows one thing with all that belongs to it: nodes and revisions of a group, steps of a job.',
    )
    .argument('<kind>', names.join(' | '))
    .argument('<name>', 'its name; of a configset or deployment its path, of an actor its address')
    .option('--at <seq>', 'of an actor: as it was after this record')
    .action(async (kindName: string, name: string, options: { readonly at?: string }, command: Command) => {
      const session = await openSession(command)
      const thing = thingNamed(kindName, things)
      if (options.at !== undefined && thing.singular !== 'actor')
        throw new KonorError(
          'KONOR_CLI_USAGE',
          `--at: a ${thing.singular} is shown as it is; an actor can be asked back`,
        )
      await session.print(await thing.describe(session.client(), name, sequence('--at', options.at)))
    })
  offerWords(verb, names)
  teach(verb, {
    examples: [
      ['konor describe group payments-prod', 'its nodes, revisions and what is held back'],
      ['konor describe job 01J…', 'each step with its attempts and errors'],
      ['konor describe catalog postgres', 'what may be chosen in an order'],
      ['konor describe deployment /shop/orders-db', 'what it gives out, and what it waits for'],
      ['konor describe actor group/payments-prod --at 4200', 'what it knew after record 4200'],
    ],
    next: 'konor rollout status GROUP follows what still moves.',
  })
}
