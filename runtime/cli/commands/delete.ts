import type { JobView } from '../../core/contract/views.ts'
import { printWarnings } from '../cli-io.ts'
import { finishWrite } from '../follow-job.ts'
import { supportedBy, resourceTypeNamed } from '../resources/resource-types.ts'
import type { CliCommand, ProgramParts } from '../cli-command.ts'
import { repeated, usageError } from '../arguments.ts'

interface DeleteOptions {
  readonly wait?: boolean
  readonly force?: boolean
  readonly forget?: boolean
  readonly file?: readonly string[]
  readonly dryRun?: boolean
}

const FORCED = new Set(['configset', 'group', 'namespace'])

export function declareDelete(program: CliCommand, parts: ProgramParts): void {
  const resources = supportedBy('delete', parts.resources)
  const names = resources.map(({ singular }) => singular)
  program
    .command('delete')
    .summary('delete a resource, or all that manifests declare')
    .description(
      `Delete one ${names.slice(0, -1).join(', ')} or ${names.at(-1)}. Central rejects the deletion of a resource that is in use, such as a ConfigSet that a group lists, a group that has nodes, or the only Namespace that protects a path.`,
    )
    .argument('[kind]', names.join(' | '))
    .argument('[name]', 'resource name, or the path of a ConfigSet or deployment')
    .option(
      '-f, --file <path>',
      'delete what this manifest file or directory declares, unless one of its processes runs (repeatable)',
      repeated,
    )
    .option('--dry-run', 'with -f: list the resources, and delete nothing')
    .option(
      '--force',
      "delete the resource even if it is in use. Processes lose the entries of a ConfigSet or group, and a Namespace's paths become open to every API key",
    )
    .option(
      '--forget',
      'remove a deployment without running its engine. Its infrastructure may continue to exist',
    )
    .option('--wait', 'wait for the job to finish')
    .completes(names)
    .example('konor delete group payments-old --wait', 'Delete a group that has no nodes')
    .example(
      'konor delete -f config/shop/ --dry-run',
      'List everything that a folder declares, before deleting it',
    )
    .example('konor delete configset /teams/payments/old', 'Delete a ConfigSet')
    .example(
      'konor delete deployment /shop/orders-db',
      'Destroy a deployment after a publisher approves the plan',
    )
    .next('konor get KIND.')
    .run(async (session, kindName: string | undefined, name: string | undefined, options: DeleteOptions) => {
      if (options.file !== undefined) {
        if ((kindName ?? options.force ?? options.forget) !== undefined)
          throw usageError('-f cannot be combined with a kind, --force or --forget')
        const { deleteDeclared } = await import('../delete-declared.ts')
        return deleteDeclared(session, options.file, parts, options.dryRun === true)
      }
      if (kindName === undefined || name === undefined) throw usageError('expected KIND and NAME, or -f PATH')
      if (options.dryRun === true) throw usageError('--dry-run requires -f')
      const resource = resourceTypeNamed(kindName, resources)
      if (options.forget === true && resource.singular !== 'deployment')
        throw usageError('--forget applies only to a deployment')
      const client = session.client()
      const job = await client.write<JobView | undefined>('DELETE', resource.route(name), {
        // The routes for nodes and tokens neither need nor accept `force`.
        query: { force: FORCED.has(resource.singular) ? options.force : undefined, forget: options.forget },
      })
      if (job !== undefined) {
        printWarnings(session.io, job)
        const isPending = job.deployments !== undefined && job.finishedAt === undefined
        if (isPending && options.forget !== true && options.wait !== true)
          session.io.note(
            `nothing is destroyed until a publisher approves the plan; review it with: konor rollout status ${name}`,
          )
        await finishWrite(session, client, job, options)
        return
      }
      const data = { kind: resource.singular, name, deleted: true }
      const named = `${resource.singular}/${name}`
      await session.print({ data, names: [named], text: () => `${named} deleted\n` })
    })
}
