import type { DeploymentSpec } from '../../../actors/deployment/context.ts'
import {
  deploymentSchema,
  deploymentsSchema,
  type DeploymentView,
  enginePlanSchema,
  jobLogSchema,
  offerSchema,
} from '../../core/contract/deployment-views.ts'
import { receiversOf } from '../../core/contract/deployment-settings.ts'
import { displayName } from '../../core/contract/display-name.ts'
import { dependenciesSchema, quotaSchema, validationSchema } from '../../core/contract/platform-views.ts'
import { upgradeSchema } from '../../core/contract/upgrade-views.ts'
import { array, closed, oneOf, text } from '../../core/manifest/json-schema.ts'
import { nameSchema } from '../../core/manifest/schemas.ts'
import type { Column } from '../../core/kinds/column.ts'
import { defineKind } from '../../core/kinds/kind.ts'
import { plainKind } from '../../core/kinds/plain-kind.ts'
import { referencesIn } from '../../core/manifest/output-references.ts'

/** `describe` shows the full text. */
const CELL_LENGTH_MAX = 120
const NAMES_MAX = 100
/** The `stack` actor stores up to six operations in the state. */
const INPUTS_LENGTH_MAX = 32 * 1024

const names = (description: string) => ({
  ...array(nameSchema),
  maxItems: NAMES_MAX,
  uniqueItems: true,
  description,
})

const { routes: _, ...declared } = plainKind<DeploymentSpec>({
  kind: 'Deployment',
  plural: 'deployments',
  namedBy: 'path',
  hasOwnView: true,
  spec: closed(
    { uses: { ...nameSchema, description: 'the name of an offer in the catalog' } },
    {
      version: {
        type: 'integer',
        minimum: 1,
        description:
          'the offer version to pin (default: the current version of an existing deployment, otherwise the latest)',
      },
      with: {
        type: 'object',
        description:
          'the input values for the offer\'s form. Reference another deployment\'s output with { $output: "PATH#NAME" }',
      },
      for: names('the groups whose processes receive the outputs'),
      share: names('the teams whose deployments may reference the outputs'),
      upgrade: {
        ...oneOf('first', 'never'),
        description:
          '`first` upgrades this deployment before all others, and `never` excludes it from offer upgrades',
      },
      prefix: {
        ...text('a prefix for every output name, such as orders-db-'),
        pattern: '^[A-Za-z][A-Za-z0-9_.-]{0,63}$',
      },
    },
  ),
  check: ({ with: inputs = {} }) =>
    JSON.stringify(inputs).length <= INPUTS_LENGTH_MAX
      ? referencesIn(inputs).problems
      : [{ pointer: '/spec/with', message: `expected at most ${INPUTS_LENGTH_MAX} characters as JSON` }],
  references: [
    { at: 'uses', kind: 'offer', needs: 'order' },
    { at: 'for.*', kind: 'group', needs: 'order' },
  ],
  columns: [],
})

const columns: readonly Column<DeploymentView>[] = [
  { title: 'PATH', cell: ({ path }) => path },
  { title: 'STATE', cell: stateCell },
  { title: 'USES', cell: ({ uses }) => uses },
  { title: 'VERSION', cell: versionCell },
  { title: 'RUNNER', cell: ({ on }) => on },
  { title: 'ENGINE', cell: ({ engine }) => engine, wide: true },
  { title: 'GROUPS', cell: view => receiversOf(view).join(','), wide: true },
  { title: 'JOB', cell: ({ job }) => job, wide: true },
  { title: 'VERIFIED', cell: ({ seenAt }) => seenAt, wide: true },
  {
    title: 'WAITING FOR',
    cell: ({ waitsFor = '' }) =>
      waitsFor.length > CELL_LENGTH_MAX ? `${waitsFor.slice(0, CELL_LENGTH_MAX)}…` : waitsFor || null,
  },
]

function stateCell({ state, held, driftCheckError }: DeploymentView): string {
  return `${state}${held ? ' (held)' : ''}${driftCheckError ? ' (drift-check-failing)' : ''}`
}

/** Formats `2 → 3 (awaiting-approval)`: the running version, the desired one if it differs, and why it is outdated. */
function versionCell({ version, running = version, latest, behind }: DeploymentView): string | number {
  // `waiting` also covers deployments that no upgrade is about to reach, so it would be misleading here.
  const status = behind === undefined || behind.is === 'waiting' ? '' : displayName(behind.is)
  const notes = [latest > version && `latest ${latest}`, status].filter(Boolean).join(', ')
  const versions = running === version ? version : `${running} → ${version}`
  return notes === '' ? versions : `${versions} (${notes})`
}

/** One instance of an offer. The document is plain, and its `stack` actor manages the lifecycle. */
export const deployment = defineKind<DeploymentView>({
  ...declared,
  components: {
    CatalogEntry: offerSchema,
    Upgrade: upgradeSchema,
    Deployment: deploymentSchema,
    Deployments: deploymentsSchema,
    Dependencies: dependenciesSchema,
    Quota: quotaSchema,
    Validation: validationSchema,
    EnginePlan: enginePlanSchema,
    JobLog: jobLogSchema,
  },
  columns,
  parts: [],
})
