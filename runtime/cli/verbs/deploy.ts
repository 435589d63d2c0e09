import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { isPath } from '../../../actors/vocabulary/names.ts'
import type { DeploymentView, OfferView } from '../../control/deployment-views.ts'
import type { JobView } from '../../control/views.ts'
import { deploymentDocument } from '../../manifest/documents-in.ts'
import { tellWarnings } from '../cli-io.ts'
import { jsonBody } from '../client/client.ts'
import { unlessMissing } from '../../client/remote-error.ts'
import { finishWrite } from '../follow-job.ts'
import { chosenIn, droppedEntries } from '../offer-form.ts'
import { openSession } from '../session.ts'
import { catalog, deployments } from '../things/deployments.ts'
import { typedEntries, versionIn } from '../typed-entries.ts'
import { teach } from '../verb.ts'
import { dryRun } from './apply.ts'
import { readState } from './state.ts'

interface DeployOptions {
  readonly for?: readonly string[]
  readonly share?: readonly string[]
  readonly from?: readonly string[]
  readonly label?: readonly string[]
  readonly prefix?: string
  readonly upgrade?: string
  readonly offerVersion?: string
  readonly state?: string
  readonly adopt?: string
  readonly replace?: readonly string[]
  readonly forceConflicts?: boolean
  readonly dryRun?: boolean
  readonly wait?: boolean
}

export function declareDeploy(program: Command): void {
  const verb = program
    .command('deploy')
    .summary('order something from the catalog')
    .description(
      "Orders an offer at a path, or changes that order. Give all that you choose each time; groups, teams, prefix, labels, --upgrade and a pinned version stay unless given, and '' takes groups, teams, prefix or --upgrade away. With -o yaml it prints the document instead.",
    )
    .argument('<offer>', 'as konor get catalog lists it')
    .argument('<path>', 'of the deployment, and of the ConfigSet with its outputs')
    .argument(
      '[entries...]',
      "KEY=VALUE for the fields of the offer's form; server.retention=30d sets a nested field",
    )
    .option('--from <key=path#output>', 'a field gets an output of another deployment; repeatable', repeated)
    .option('--for <group...>', 'groups whose processes get what it gives out')
    .option('--prefix <text>', 'stands before the name of each output')
    .option('--share <team...>', 'teams whose deployments may refer to its outputs')
    .option('--label <name=value>', 'a label; repeatable', repeated)
    .option('--offer-version <version>', 'pin this version of the offer: a number, or latest')
    .option(
      '--upgrade <when>',
      'first: upgrades of the offer come here before all others; never: they leave it out',
    )
    .option('--state <file>', 'start from this existing state; - reads standard input')
    .option('--adopt <name>', 'start from this existing Helm release')
    .option(
      '--replace <address>',
      'destroy this resource and create it again, after approval; repeatable',
      repeated,
    )
    .option('--force-conflicts', 'take over Kubernetes fields that another manager owns, after approval')
    .option('--dry-run', "only show the engine's plan, or what would refuse the order")
    .option('--wait', 'follow it, and then the rollout of its outputs; exit 8 when either does not succeed')
    .action(deploy)
  teach(verb, {
    examples: [
      ['konor deploy postgres /shop/orders-db size=small --for shop --wait', 'a database for a group'],
      ['konor deploy postgres /shop/orders-db --from network=/platform/network#id', 'with a reference'],
      ['konor deploy postgres /shop/orders-db size=large --dry-run', 'what that would do'],
      ['konor deploy postgres /shop/orders-db --state terraform.tfstate', 'adopt a database that exists'],
      ['konor deploy postgres /shop/orders-db size=small -o yaml', 'as a document for Git'],
    ],
    next: 'konor describe deployment PATH.',
  })
}

async function deploy(
  uses: string,
  path: string,
  entries: readonly string[],
  options: DeployOptions,
  command: Command,
): Promise<void> {
  const session = await openSession(command)
  const { io } = session
  if (!isPath(path))
    throw new KonorError('KONOR_CLI_USAGE', `${JSON.stringify(path)}: expected a path, as in /shop/orders-db`)
  const client = session.client()
  const offer = await client.get<OfferView>(catalog.route(uses))
  const before = await unlessMissing(client.get<DeploymentView>(deployments.route(path)))
  // `--for shop size=small`: the flag takes all words behind it, and no name has a `=`.
  const strays = [...(options.for ?? []), ...(options.share ?? [])].filter(word => word.includes('='))
  const chosen = chosenIn(offer.form, [...entries, ...strays], options.from)
  const order = {
    path,
    labels: { ...before?.labels, ...typedEntries(options.label ?? [], true) },
    uses,
    version: pinOf(options.offerVersion, offer, before),
    with: chosen,
    for: namesIn(options.for) ?? before?.for,
    share: namesIn(options.share) ?? before?.share,
    prefix: options.prefix ?? before?.prefix,
    upgrade: options.upgrade ?? before?.upgrade,
  }
  const document = deploymentDocument(order)
  const once = await oneTimeOptions(options)
  for (const entry of droppedEntries(before?.with ?? {}, chosen))
    io.note(`warning: ${entry} was chosen before, and is not in this order`)
  if (session.format === 'yaml') {
    if (once !== undefined)
      throw new KonorError(
        'KONOR_CLI_USAGE',
        'a document cannot hold --state, --adopt, --replace or --force-conflicts',
      )
    await session.print({ data: document, names: [], text: () => '' })
    return io.note('nothing was ordered; order this with: konor apply -f FILE')
  }
  // A plain order goes as a manifest, which every release of central accepts.
  const body = jsonBody(
    once === undefined
      ? document
      : { ...order, ...once, upgrade: order.upgrade || undefined, prefix: order.prefix || undefined },
  )
  if (options.dryRun === true) {
    await (once
      ? dryRun(session, body, {}, '/api/v1/deploy/preview')
      : dryRun(session, body, { dryRun: true }))
    return io.note('nothing was ordered')
  }
  const job = await client.write<JobView>('POST', once ? '/api/v1/deploy' : '/api/v1/apply', { body })
  tellWarnings(io, job)
  await finishWrite(session, client, job, options)
}

async function oneTimeOptions({ state, adopt, replace, forceConflicts }: DeployOptions) {
  const given = {
    adopt,
    replace,
    forceConflicts,
    state: state === undefined ? state : await readState(state),
  }
  return Object.values(given).some(value => value !== undefined) ? given : undefined
}

function repeated(one: string, before: readonly string[] = []): readonly string[] {
  return [...before, one]
}

function namesIn(words: readonly string[] | undefined): readonly string[] | undefined {
  const names = words?.filter(word => !word.includes('=')).flatMap(word => word.split(','))
  return names === undefined || names.length === 0 ? undefined : [...new Set(names.filter(Boolean))]
}

function pinOf(given: string | undefined, offer: OfferView, before?: DeploymentView): number | undefined {
  if (given !== undefined) return given === 'latest' ? offer.version : versionIn('--offer-version', given)
  return before?.pinned === true && before.uses === offer.name ? before.version : undefined
}
