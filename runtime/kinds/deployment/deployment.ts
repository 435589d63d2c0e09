import type { DeploymentSpec } from '../../../actors/stack/context.ts'
import type { DeploymentView } from '../../control/deployment-views.ts'
import { array, closed, oneOf, text } from '../../manifest/json-schema.ts'
import { nameSchema } from '../../manifest/schemas.ts'
import type { Column } from '../column.ts'
import { defineKind } from '../kind.ts'
import { plainKind } from '../plain-kind.ts'
import { deploymentComponents } from './components.ts'
import { referencesIn } from '../../manifest/output-references.ts'

/** `describe` has the whole sentence. */
const CELL_LENGTH_MAX = 120
const NAMES_MAX = 100
/** Its stack keeps up to six orders in the state. */
const CHOSEN_LENGTH_MAX = 32 * 1024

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
    { uses: { ...nameSchema, description: 'an offer of the catalog' } },
    {
      version: {
        type: 'integer',
        minimum: 1,
        description: 'of the offer; default: the one that made it, or the newest',
      },
      with: {
        type: 'object',
        description: `what is chosen in the offer's form; a value may be { $output: "PATH#NAME" }`,
      },
      for: names('groups whose processes get what it gives out'),
      share: names('teams whose deployments may refer to it'),
      upgrade: {
        ...oneOf('first', 'never'),
        description: 'whether upgrades of the offer reach it before all others, or not at all',
      },
      prefix: {
        ...text('a text such as orders-db-, to stand before the name of each output'),
        pattern: '^[A-Za-z][A-Za-z0-9_.-]{0,63}$',
      },
    },
  ),
  check: ({ with: chosen = {} }) =>
    JSON.stringify(chosen).length <= CHOSEN_LENGTH_MAX
      ? referencesIn(chosen).problems
      : [{ pointer: '/spec/with', message: `expected at most ${CHOSEN_LENGTH_MAX} characters as JSON` }],
  references: [
    { at: 'uses', kind: 'offer', needs: 'order' },
    { at: 'for.*', kind: 'group', needs: 'order' },
  ],
  columns: [],
})

const columns: readonly Column<DeploymentView>[] = [
  { title: 'PATH', cell: ({ path }) => path },
  {
    title: 'STATE',
    cell: ({ state, held, unlooked }) => `${state}${held ? ' (held)' : ''}${unlooked ? ' (unlooked)' : ''}`,
  },
  { title: 'USES', cell: ({ uses }) => uses },
  { title: 'VERSION', cell: versionCell },
  { title: 'ON', cell: ({ on }) => on },
  { title: 'ENGINE', cell: ({ engine }) => engine, wide: true },
  { title: 'FOR', cell: view => view.for.join(','), wide: true },
  { title: 'JOB', cell: ({ job }) => job, wide: true },
  { title: 'SEEN', cell: ({ seenAt }) => seenAt, wide: true },
  {
    title: 'WAITS FOR',
    cell: ({ waitsFor = '' }) =>
      waitsFor.length > CELL_LENGTH_MAX ? `${waitsFor.slice(0, CELL_LENGTH_MAX)}…` : waitsFor || null,
  },
]

/** `2 → 3 (at-gate)`: the one that runs, the one that is declared where that is another, and why it is behind. */
function versionCell({ version, running = version, latest, behind }: DeploymentView): string | number {
  // `waiting` also stands for those that no upgrade is about to reach, and would read as a promise here.
  const notes = [latest > version && `newest ${latest}`, behind?.is !== 'waiting' && behind?.is]
    .filter(Boolean)
    .join(', ')
  const versions = running === version ? version : `${running} → ${version}`
  return notes === '' ? versions : `${versions} (${notes})`
}

/** One order from the catalog. Its document is plain; what becomes of it is the business of its stack. */
export const deployment = defineKind<DeploymentView>({
  ...declared,
  components: deploymentComponents,
  columns,
  parts: [],
})
