import { supportedBy, resourceTypeNamed } from '../resources/resource-types.ts'
import { showRequest } from './request.ts'
import { sequence, usageError } from '../arguments.ts'
import type { CliCommand, ClientParts } from '../cli-command.ts'
import { describeKey } from '../resources/config-sets.ts'
import { revealOption } from '../reveal-option.ts'

interface Options {
  readonly at?: string
  readonly key?: string
}

export function declareDescribe(program: CliCommand, parts: ClientParts): void {
  const resources = supportedBy('describe', parts.resources)
  const names = [...resources.map(({ singular }) => singular), 'request']
  program
    .command('describe')
    .summary('show the details of a resource')
    .description(
      'Show the details of a resource, such as the nodes and revisions of a group or the steps of a job.',
    )
    .argument('<kind>', names.join(' | '))
    .argument('<name>', 'resource name, the path of a ConfigSet or deployment, or the address of an actor')
    .option('--at <seq>', "show an actor's state after this journal record")
    .option('--key <key>', 'show one key of a ConfigSet, with the groups that use it')
    .completes(names)
    .addOption(revealOption())
    .example('konor describe group payments-prod', "Show a group's nodes, revisions and held paths")
    .example('konor describe configset /teams/payments', "Show a ConfigSet's entries, groups and processes")
    .example('konor describe job 01J…', "Show a job's steps with their attempts and errors")
    .example('konor describe request 01J…', 'Show a change request, and where promoted values ran')
    .example('konor describe catalog postgres', "Show an offer's form")
    .example('konor describe deployment /shop/orders-db', "Show a deployment's outputs and status")
    .example('konor describe actor group/payments-prod --at 4200', "Show an actor's state after record 4200")
    .next('konor rollout status GROUP follows a running rollout.')
    .run(async (session, kindName: string, name: string, options: Options) => {
      const resource = /^requests?$/.test(kindName) ? undefined : resourceTypeNamed(kindName, resources)
      if (options.at !== undefined && resource?.singular !== 'actor')
        throw usageError(`--at applies only to an actor, not to kind ${resource?.singular ?? 'request'}`)
      if (options.key !== undefined) {
        if (resource?.singular !== 'configset' || options.key === '')
          throw usageError('--key expects a key of a ConfigSet: konor describe configset PATH --key KEY')
        return session.print(await describeKey(session.client(), name, options.key))
      }
      if (resource === undefined) return showRequest(session, name)
      await session.print(await resource.describe(session.client(), name, sequence('--at', options.at)))
    })
}
