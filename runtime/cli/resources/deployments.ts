import type { DeploymentView, EnginePlanView, OfferView } from '../../core/contract/deployment-views.ts'
import type { Column } from '../../core/kinds/column.ts'
import { deployment } from '../../platform/deployments/kind.ts'
import type { Client } from '../client/client.ts'
import { unlessMissing } from '../../client/remote-error.ts'
import { fieldColumns, fieldsOf } from '../offer-form.ts'
import { redactedEntries, entryColumns } from '../output/columns.ts'
import { block, problemText } from '../output/deployment-text.ts'
import { printableList, renderTable, titledTable, paragraphs } from '../output/print.ts'
import { type ResourceType, defineResourceType } from './resource-type.ts'
import { receiversOf, requestedChanges } from '../../core/contract/deployment-settings.ts'
import type { EntryDiff } from '../../core/contract/diff-views.ts'

/** `describe` prints the wait reason below the row instead of in a column. */
export const deploymentRowColumns = deployment.columns.filter(({ title }) => title !== 'WAITING FOR')

/** Returns a deployment's latest engine plan, if any. */
export async function enginePlanOf(
  client: Pick<Client, 'get'>,
  { path, planDigest }: DeploymentView,
): Promise<EnginePlanView | undefined> {
  if (planDigest === undefined) return undefined
  return unlessMissing(client.get<EnginePlanView>(`/api/v1/engine-plans/${encodeURIComponent(path)}`))
}

export const deployments: ResourceType = {
  ...defineResourceType(deployment, ['get', 'describe', 'delete', 'wait']),
  filters: ['state', 'uses', 'below', 'search', 'behind', 'shared'],
  async list(client, _isWide, filter) {
    const found = await client.list<DeploymentView>('/api/v1/deployments', filter)
    return printableList(found, deployment.columns, ({ path }) => `deployment${path}`)
  },
  async describe(client, path) {
    const view = await client.get<DeploymentView>(deployments.route(path))
    const enginePlan = await enginePlanOf(client, view)
    const rowsOf = (entries: object) => Object.entries(entries).map(([key, value]) => ({ key, value }))
    const outputs = rowsOf(view.outputs)
    const text = (isWide: boolean, isRedacted: boolean): string =>
      paragraphs([
        renderTable([view], deploymentRowColumns, isWide),
        titledTable('Inputs', rowsOf((view.runningSettings ?? view).with), entryColumns, isWide),
        block('Requested, and not in effect', requestedChanges(view).map(settingLine)),
        titledTable('Outputs', isRedacted ? redactedEntries(outputs) : outputs, entryColumns, isWide),
        block('Details', detailLines(view)),
        problemText(view, enginePlan),
      ])
    return { data: { ...view, enginePlan }, names: [`deployment${view.path}`], text }
  },
}

function settingLine({ key, before, after }: EntryDiff): string {
  return `${key}: ${JSON.stringify(before) ?? 'not set'} → ${JSON.stringify(after) ?? 'not set'}`
}

const USERS_NAMED_MAX = 10

function detailLines(view: DeploymentView): readonly string[] {
  if (view.shared !== undefined)
    return [
      'This deployment is shared with one of your teams, so that team can reference its outputs.',
      ...view.shared.sealed.map(name => `${name} is a sensitive output and is not shown.`),
    ]
  const facts = {
    by: view.by,
    engine: view.engine,
    groups: receiversOf(view).join(', '),
    'shared with': (view.runningSettings ?? view).share.join(', '),
    'depends on': view.needs.join(', '),
    'used by':
      view.usedBy.length > USERS_NAMED_MAX
        ? `${view.usedBy.length} deployments (konor get dependencies ${view.path})`
        : view.usedBy.join(', '),
    prefix: view.prefix,
    upgrade: view.upgrade,
    [`version ${view.running ?? view.version} of ${view.latest}`]: view.behind?.reason,
    labels: Object.entries(view.labels)
      .map(pair => pair.join('='))
      .join(', '),
    job: `${view.job} (konor job log ${view.job})`,
    ...(view.failedJob !== undefined &&
      view.failedJob !== view.job && { 'failed job': `${view.failedJob} (konor job log ${view.failedJob})` }),
    'output rollout job': view.rollout,
    'last seen in sync': view.seenAt,
    'last drift check': view.driftCheckedAt === view.seenAt ? undefined : view.driftCheckedAt,
    'next drift check': view.nextDriftCheckAt,
  }
  return Object.entries(facts).flatMap(([name, value]) => (value ? [`${name}: ${value}`] : []))
}

const offerColumns: readonly Column<OfferView>[] = [
  { title: 'NAME', cell: ({ name }) => name },
  {
    title: 'VERSION',
    cell: ({ version, fallback }) =>
      fallback === undefined ? version : `${fallback} (${version} was rolled back)`,
  },
  { title: 'OWNER', cell: ({ owner }) => owner },
  { title: 'ENGINES', cell: ({ engines }) => engines.join(','), wide: true },
  { title: 'TEAMS', cell: offer => offer.for.join(','), wide: true },
]

const catalogShape = {
  singular: 'catalog',
  plural: 'catalog',
  columns: [...offerColumns, { title: 'DESCRIPTION', cell: ({ about }: OfferView) => about.split('\n')[0] }],
  nameOf: ({ name }: OfferView) => name,
}

/** The offers that the caller may deploy. */
export const catalog: ResourceType = {
  ...defineResourceType(catalogShape, ['get', 'describe']),
  async describe(client, name) {
    const offer = await client.get<OfferView>(catalog.route(name))
    const fields = fieldsOf(offer.form)
    const needed = fields.filter(({ isRequired, shape }) => isRequired && shape.default === undefined)
    const words = ['konor deploy', name, 'PATH', ...needed.map(field => `${field.name}=…`), '--for GROUP']
    const text = (isWide: boolean): string =>
      paragraphs([
        renderTable([offer], offerColumns, isWide),
        block('Description', offer.about === '' ? [] : [offer.about.trimEnd()]),
        titledTable('Form', fields, fieldColumns, isWide) || block('Form', ['no fields']),
        block('Deploy it with', [words.join(' ')]),
      ])
    return { data: offer, names: [`catalog/${name}`], text }
  },
}
