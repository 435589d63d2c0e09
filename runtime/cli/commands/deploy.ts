import type { DeploymentView, OfferView } from '../../core/contract/deployment-views.ts'
import type { JobView } from '../../core/contract/views.ts'
import { deploymentDocument } from '../../core/manifest/documents-in.ts'
import { stepsOf } from '../../core/manifest/json-pointer.ts'
import { shellWord } from '../../lib/text/shell-word.ts'
import { printWarnings } from '../cli-io.ts'
import { jsonBody } from '../client/client.ts'
import { RemoteError, unlessMissing } from '../../client/remote-error.ts'
import { finishWrite } from '../follow-job.ts'
import { fieldIn, parseFormValues } from '../offer-form.ts'
import { urgentQuery } from '../queue-options.ts'
import { catalog, deployments } from '../resources/deployments.ts'
import { typedEntries, versionIn } from '../typed-entries.ts'
import { dryRun } from './apply.ts'
import { readState } from './state.ts'
import type { CliCommand } from '../cli-command.ts'
import { repeated, checkedPath, usageError } from '../arguments.ts'
import type { Session } from '../session.ts'

type Inputs = Readonly<Record<string, unknown>>

interface DeployOptions {
  readonly for?: readonly string[]
  readonly share?: readonly string[]
  readonly from?: readonly string[]
  readonly unset?: readonly string[]
  readonly label?: readonly string[]
  readonly prefix?: string
  readonly upgrade?: string
  readonly offerVersion?: string
  readonly state?: string
  readonly adopt?: string
  readonly replace?: readonly string[]
  readonly forceConflicts?: boolean
  readonly urgent?: boolean
  readonly dryRun?: boolean
  readonly wait?: boolean
}

export function declareDeploy(program: CliCommand): void {
  program
    .command('deploy')
    .summary('deploy an offer from the catalog')
    .description(
      "Create or update a deployment of an offer. Inputs, groups, teams, prefix, labels, --upgrade and a pinned version keep their previous values unless you pass them. Reset an input with --unset. Pass '' to clear --for, --share, --prefix or --upgrade. With -o yaml, the command prints the manifest instead of applying it.",
    )
    .argument('<offer>', 'offer name, as listed by konor get catalog')
    .argument('<path>', 'path of the deployment and of the ConfigSet that holds its outputs')
    .argument(
      '[entries...]',
      "KEY=VALUE for the fields of the offer's form; server.retention=30d sets a nested field",
    )
    .option(
      '--from <key=path#output>',
      'set a field to an output of another deployment (repeatable)',
      repeated,
    )
    .option('--unset <key>', 'remove an input, so that its default applies (repeatable)', repeated)
    .option('--for <group...>', 'groups that receive the outputs')
    .option('--prefix <text>', 'prefix for each output name')
    .option('--share <team...>', 'teams whose deployments may reference the outputs')
    .option('--label <name=value>', 'set a label (repeatable)', repeated)
    .option('--offer-version <version>', 'pin this version of the offer: a number, or latest')
    .option(
      '--upgrade <when>',
      'first: upgrade this deployment before all others; never: exclude it from offer upgrades',
    )
    .option('--state <file>', 'start from this existing state; - reads standard input')
    .option('--adopt <name>', 'start from this existing Helm release')
    .option(
      '--replace <address>',
      'destroy this resource and create it again, after approval (repeatable)',
      repeated,
    )
    .option('--force-conflicts', 'take over Kubernetes fields that another manager owns, after approval')
    .option(
      '--urgent',
      'deliver changed outputs without group order, soak times, windows and waves. Requires --message',
    )
    .option('--dry-run', 'validate and print the engine plan without deploying')
    .option(
      '--wait',
      'wait for the deployment and the rollout of its outputs; exit with code 8 if either does not succeed',
    )
    .example(
      'konor deploy postgres /shop/orders-db size=small --for shop --wait',
      'Deploy a database for the group shop',
    )
    .example(
      'konor deploy postgres /shop/orders-db --from network=/platform/network#id',
      'Use an output of another deployment',
    )
    .example('konor deploy postgres /shop/orders-db size=large --dry-run', 'Preview an update')
    .example('konor deploy postgres /shop/orders-db --unset retention', 'Reset one input to its default')
    .example('konor deploy postgres /shop/orders-db --state terraform.tfstate', 'Adopt an existing database')
    .example('konor deploy postgres /shop/orders-db size=small -o yaml', 'Print the manifest to store in Git')
    .next('konor describe deployment PATH.')
    .run(deploy)
}

async function deploy(
  session: Session,
  uses: string,
  path: string,
  entries: readonly string[],
  options: DeployOptions,
): Promise<void> {
  const { io } = session
  checkedPath(path)
  const urgent = urgentQuery(session, options)
  const client = session.client()
  const offer = await client.get<OfferView>(catalog.route(uses))
  const before = await unlessMissing(client.get<DeploymentView>(deployments.route(path)))
  // In `--for shop size=small`, the variadic flag consumes all following words. Names never contain `=`.
  const misplacedInputs = [...(options.for ?? []), ...(options.share ?? [])].filter(word =>
    word.includes('='),
  )
  const earlier = before?.uses === offer.name ? before.with : {}
  const chosen = parseFormValues(offer.form, [...entries, ...misplacedInputs], options.from, {
    before: earlier,
    unset: options.unset ?? [],
  })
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
  const once = await oneTimeOptions(options, urgent)
  if (session.format === 'yaml') {
    if (once !== undefined)
      throw usageError(
        '-o yaml cannot be combined with --state, --adopt, --replace, --force-conflicts or --urgent',
      )
    await session.print({ data: document, names: [], text: () => '' })
    return io.note('nothing was deployed; apply this manifest with: konor apply -f FILE')
  }
  // A request without one-time options is sent as a manifest, which older centrals accept too.
  const body = jsonBody(
    once === undefined
      ? document
      : { ...order, ...once, upgrade: order.upgrade || undefined, prefix: order.prefix || undefined },
  )
  const explain = (thrown: unknown): never => {
    throw withUnsetAdvice(thrown, earlier, chosen)
  }
  const manifest = { keepEdits: false }
  if (options.dryRun === true) {
    await (
      once
        ? dryRun(session, body, {}, '/api/v1/deploy/preview')
        : dryRun(session, body, { query: { ...manifest, dryRun: true } })
    ).catch(explain)
    return io.note('dry run: nothing was deployed')
  }
  const job = await client
    .write<JobView>('POST', once ? '/api/v1/deploy' : '/api/v1/apply', { body, query: once ? {} : manifest })
    .catch(explain)
  printWarnings(io, job)
  await finishWrite(session, client, job, options)
}

/** Another offer version can reject an input that the command line does not mention. */
function withUnsetAdvice(thrown: unknown, earlier: Inputs, chosen: Inputs): unknown {
  if (!(thrown instanceof RemoteError)) return thrown
  const kept = thrown.errors.flatMap(({ pointer = '' }) => {
    const names = pointer.startsWith('/spec/with/') ? stepsOf(pointer).slice(2) : []
    const [was, is] = [earlier, chosen].map(inputs => names.reduce(fieldIn, inputs))
    return names.length > 0 && was !== undefined && was === is ? [names.join('.')] : []
  })
  if (kept.length === 0) return thrown
  const flags = [...new Set(kept)].map(key => `--unset ${shellWord(key)}`).join(' ')
  const help = `Nothing was changed. An omitted input keeps its value. Pass a new value, or add ${flags}`
  return new RemoteError({ ...thrown.problem, help })
}

async function oneTimeOptions(
  { state, adopt, replace, forceConflicts }: DeployOptions,
  urgent: Pick<DeployOptions, 'urgent'>,
) {
  const given = {
    ...urgent,
    adopt,
    replace,
    forceConflicts,
    state: state === undefined ? state : await readState(state),
  }
  return Object.values(given).some(value => value !== undefined) ? given : undefined
}

function namesIn(words: readonly string[] | undefined): readonly string[] | undefined {
  const names = words?.filter(word => !word.includes('=')).flatMap(word => word.split(','))
  return names === undefined || names.length === 0 ? undefined : [...new Set(names.filter(Boolean))]
}

function pinOf(given: string | undefined, offer: OfferView, before?: DeploymentView): number | undefined {
  if (given !== undefined) return given === 'latest' ? offer.version : versionIn('--offer-version', given)
  return before?.pinned === true && before.uses === offer.name ? before.version : undefined
}
