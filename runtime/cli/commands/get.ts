import type { ResourceType } from '../resources/resource-type.ts'
import { supportedBy, resourceTypeNamed } from '../resources/resource-types.ts'
import { printValues } from '../resources/group-values.ts'
import type { CliCommand, ClientParts } from '../cli-command.ts'
import { usageError } from '../arguments.ts'
import { printsToTerminal } from '../cli-io.ts'
import type { Printable } from '../output/print.ts'
import type { Session } from '../session.ts'
import { revealOption } from '../reveal-option.ts'

type Flags = Readonly<Record<string, string | true>>

const EMPTY_LIST_NOTES: Readonly<Record<string, string>> = {
  audit: 'no matches found',
  catalog: 'no offers are available to your teams',
  dependencies: 'no dependencies found between the deployments that you can read',
  quota: 'no quotas found; a Namespace sets them in spec.quota',
}

export function declareGet(program: CliCommand, parts: ClientParts): void {
  const resources = supportedBy('get', parts.resources)
  const names = [...resources.map(({ plural }) => plural), 'values']
  program
    .command('get')
    .summary('list resources, or show one')
    .description(
      'List the resources of one kind, or show one by name. Tables show ages. Use -o wide for timestamps and more columns. A job with more than four groups names the one with the worst outcome, and counts the rest. `konor describe job ID` and -o json list all of them. On a terminal, a table of jobs has the newest 20, unless you pass --since. A pipe gets every job.',
    )
    .argument('<kind>', names.join(' | '))
    .argument(
      '[name]',
      'resource name or actor address; a path for configsets, deployments, dependencies and quotas; a group for values',
    )
    .option(
      '--state <states>',
      'filter deployments by state, such as failed,unknown, or requests by one state',
    )
    .option('--uses <offer>', 'filter deployments by offer')
    .option('--below <path>', 'list deployments at or under this path')
    .option('--search <words>', 'search deployments by path, offer, state, groups and labels')
    .option('--behind', 'list deployments whose offer has a newer version')
    .option('--shared', 'list deployments that are shared with your teams')
    .option('--node <name>', 'show the values that this node runs, in one group or in all')
    .option('--group <name>', 'list the jobs of this group, with their diffs')
    .option('--path <path>', 'list the jobs that changed this path or one below it, with their diffs')
    .option(
      '--since <time>',
      'list the jobs since this time, such as 1h or 2026-01-31T12:00:00Z, with their diffs',
    )
    .option('--actor <caller>', 'filter the audit log by caller, such as ana or key/ana')
    .option(
      '--resource <address>',
      'filter the audit log by resource, such as payments-prod, /payments or group/',
    )
    .option('--action <action>', 'filter the audit log by action, such as config.change')
    .option('--from <time>', 'start time for the audit log, such as 1h or 2026-01-31T12:00:00Z')
    .option('--to <time>', 'end time for the audit log')
    .completes(names)
    .addOption(revealOption())
    .example('konor get groups', 'List all groups with their state')
    .example('konor get jobs', 'List changes and their authors')
    .example(
      'konor get jobs --group payments-prod --since 1h',
      'Show what changed in the last hour, and who approved it',
    )
    .example('konor get requests --state pending-review', 'List change requests that need a review')
    .example('konor get nodes -o wide', 'List nodes with their labels, platform and health')
    .example('konor get group payments-prod -o json', 'Print one group as JSON')
    .example('konor get values payments-prod', "List a group's values, each with the path that it comes from")
    .example('konor get values --node web-1', 'List what a node runs, what each value hides, and its age')
    .example('konor get catalog', 'List the offers that your teams may deploy')
    .example(
      'konor get deployments --below /shop --state failed,unknown',
      'List deployments that need attention',
    )
    .example('konor get dependencies /platform/network', "Show a deployment's dependencies and dependents")
    .example('konor get dependencies -o svg > graph.svg', 'Draw the dependency graph')
    .example('konor get jobs -o name', 'Print names for a script')
    .example('konor get audit --actor key/ana --from 1h', 'Show the audit log for one API key')
    .next('konor describe KIND NAME.')
    .run(async (session, kindName: string, name: string | undefined, options: Flags) => {
      const { node, reveal: _, ...flags } = options
      if (kindName === 'values') {
        filterOf(flags, undefined, resources)
        return printValues(session, name, node?.toString())
      }
      if (node !== undefined) throw usageError('--node applies only to konor get values GROUP')
      const resource = resourceTypeNamed(kindName, resources)
      const filter = filterOf(flags, name === undefined ? resource : undefined, resources)
      const found =
        name === undefined
          ? await list(session, resource, filter)
          : await resource.getOne(session.client(), name)
      await session.print(found)
      if (found.note !== undefined) session.io.note(found.note)
      if (found.names.length > 0) return
      if (Object.keys(filter).length > 0) return session.io.note('no matches found')
      session.io.note(EMPTY_LIST_NOTES[resource.singular] ?? `no ${resource.plural} found`)
    })
}

function list(session: Session, resource: ResourceType, filter: Record<string, string>): Promise<Printable> {
  const [client, format] = [session.client(), session.format]
  if (format === 'yaml' && resource.listInFull !== undefined) return resource.listInFull(client)
  if ((format === 'table' || format === 'wide') && printsToTerminal() && resource.listNewest !== undefined)
    return resource.listNewest(client, filter)
  return resource.list(client, format === 'wide', filter, format === 'name')
}

/** Converts the flags to a query. Each flag must be a filter of the listed resource type. */
function filterOf(
  flags: Flags,
  listed: ResourceType | undefined,
  resources: readonly ResourceType[],
): Record<string, string> {
  const unsupportedFlag = Object.keys(flags).find(flag => listed?.filters?.includes(flag) !== true)
  if (unsupportedFlag === undefined)
    return Object.fromEntries(Object.entries(flags).map(([flag, value]) => [flag, String(value)]))
  const kinds = resources
    .filter(({ filters }) => filters?.includes(unsupportedFlag))
    .map(({ plural }) => plural)
  throw usageError(`--${unsupportedFlag} applies only to konor get ${kinds.join(' or ')} without a name`)
}
