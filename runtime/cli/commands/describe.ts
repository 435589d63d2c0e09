import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { setCompletionWords, type ProgramParts, addExamples } from '../command-help.ts'
import { openSession } from '../session.ts'
import { supportedBy, resourceTypeNamed } from '../resources/resource-types.ts'
import { sequence } from './journal.ts'
import { showRequest } from './request.ts'

export function declareDescribe(program: Command, parts: ProgramParts): void {
  const resources = supportedBy('describe', parts.resources)
  const names = [...resources.map(({ singular }) => singular), 'request']
  const subcommand = program
    .command('describe')
    .summary('show the details of a resource')
    .description(
      'Show the details of a resource, such as the nodes and revisions of a group or the steps of a job.',
    )
    .argument('<kind>', names.join(' | '))
    .argument('<name>', 'resource name, the path of a ConfigSet or deployment, or the address of an actor')
    .option('--at <seq>', "show an actor's state after this journal record")
    .action(async (kindName: string, name: string, options: { readonly at?: string }, command: Command) => {
      const session = await openSession(command)
      const resource = /^requests?$/.test(kindName) ? undefined : resourceTypeNamed(kindName, resources)
      if (options.at !== undefined && resource?.singular !== 'actor')
        throw new KonorError(
          'KONOR_CLI_USAGE',
          `--at applies only to an actor, not to kind ${resource?.singular ?? 'request'}`,
        )
      if (resource === undefined) return showRequest(session, name)
      await session.print(await resource.describe(session.client(), name, sequence('--at', options.at)))
    })
  setCompletionWords(subcommand, names)
  addExamples(subcommand, {
    examples: [
      ['konor describe group payments-prod', "Show a group's nodes, revisions and held paths"],
      ['konor describe job 01J…', "Show a job's steps with their attempts and errors"],
      ['konor describe request 01J…', 'Show a change request, and where promoted values ran'],
      ['konor describe catalog postgres', "Show an offer's form"],
      ['konor describe deployment /shop/orders-db', "Show a deployment's outputs and status"],
      ['konor describe actor group/payments-prod --at 4200', "Show an actor's state after record 4200"],
    ],
    next: 'konor rollout status GROUP follows a running rollout.',
  })
}
