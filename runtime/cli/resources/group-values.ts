import { RemoteError } from '../../client/remote-error.ts'
import { layerText, runningText } from '../../core/contract/value-text.ts'
import type { EffectiveView, ExplainedValue, NodeView, ValuesView } from '../../core/contract/views.ts'
import type { Column } from '../../core/kinds/column.ts'
import { isLikelySecret } from '../../core/manifest/detect-secrets.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { usageError } from '../arguments.ts'
import { outputWidth } from '../cli-io.ts'
import type { Client } from '../client/client.ts'
import { flagSummary } from '../../core/contract/flag-status.ts'
import { renderTable } from '../output/print.ts'
import { namesText } from '../output/render-diff.ts'
import type { Session } from '../session.ts'

interface ValueRow extends Omit<ExplainedValue, 'since'>, Partial<Pick<ExplainedValue, 'since'>> {
  readonly group: string
}

interface GroupValues {
  readonly rows: readonly ValueRow[]
  readonly notes: readonly string[]
}

/** On a terminal, one long value must not push the other columns off the screen. */
const CELL_LENGTH_MAX = 48

/** Prints the values that a node runs, or the committed values of a group, each with its origin. */
export async function printValues(
  session: Session,
  group: string | undefined,
  node: string | undefined,
): Promise<void> {
  const client = session.client()
  const views: GroupValues[] = []
  for (const name of group === undefined ? await groupsOf(session, node) : [group.replace(/^group\//, '')]) {
    try {
      views.push(await valuesOf(client, name, node))
    } catch (error) {
      // Several teams can share a node.
      if (group !== undefined || !(error instanceof RemoteError) || error.problem.status !== 403) throw error
      session.io.note(error.message)
    }
  }
  const rows = views.flatMap(view => view.rows)
  await session.print({
    data: rows,
    names: rows.map(({ key }) => key),
    text: (isWide, isRedacted) =>
      renderTable(
        rows,
        columnsOf(views.length > 1, isWide || outputWidth() === Infinity, isRedacted),
        isWide,
      ),
  })
  for (const note of views.flatMap(({ notes }) => notes)) session.io.note(note)
}

/** Falls back to the committed values if the running ones are unknown. */
async function valuesOf(client: Client, group: string, node: string | undefined): Promise<GroupValues> {
  const route = `/api/v1/groups/${encodeURIComponent(group)}`
  const committed = async (reason: string): Promise<GroupValues> => {
    const { entries, from } = await client.get<EffectiveView>(`${route}/effective`, { node })
    const rows = Object.keys(entries)
      .sort()
      .map(key => ({ key, value: entries[key] ?? null, from: from[key] ?? '', hides: [], group }))
    return { rows, notes: [`${reason}: showing the committed values of ${group}`] }
  }
  let view: ValuesView
  try {
    view = await client.get<ValuesView>(`${route}/values`, { node })
  } catch (error) {
    const code = error instanceof RemoteError && error.problem.code
    if (code === 'KONOR_ENGINE_COMPACTED') return committed('the running revision is no longer retained')
    throw error
  }
  if (node !== undefined && view.revision === null) return committed(runningText(node, view))
  const overrides = view.overrides.map(
    ({ path, where, keys }) =>
      `nodes with ${where} get ${namesText(keys)} from ${path}: add --node NAME to include overrides`,
  )
  return {
    rows: view.items.map(item => ({ ...item, group })),
    notes: node === undefined ? overrides : [runningText(node, view)],
  }
}

async function groupsOf(session: Session, node: string | undefined): Promise<readonly string[]> {
  if (node === undefined)
    throw usageError('expected a group or a node: konor get values GROUP, or konor get values --node NAME')
  const { groups } = await session.client().get<NodeView>(`/api/v1/nodes/${encodeURIComponent(node)}`)
  return groups.map(({ group }) => group)
}

function columnsOf(hasGroups: boolean, isWhole: boolean, isRedacted: boolean): readonly Column<ValueRow>[] {
  const lengthMax = isWhole ? Infinity : CELL_LENGTH_MAX
  const textOf = (key: string, value: unknown): string => {
    if (isSealed(value)) return 'sealed'
    if (isRedacted && isLikelySecret(key, value)) return 'redacted'
    return (isWhole ? undefined : flagSummary(value)) ?? JSON.stringify(value)
  }
  const hiddenText = ({ key, hides, merged }: ValueRow): string | undefined => {
    const texts = hides.map(({ path, value }) => `${path}: ${textOf(key, value)}`)
    return texts.length === 0 ? undefined : `${merged ? 'merged with ' : ''}${texts.join(', ')}`
  }
  return [
    { title: 'GROUP', cell: ({ group }) => (hasGroups ? group : undefined), sparse: true },
    { title: 'KEY', cell: ({ key }) => key },
    { title: 'VALUE', cell: ({ key, value }) => textOf(key, value), lengthMax },
    { title: 'FROM', cell: ({ from, where }) => layerText(from, where) },
    {
      title: 'REVISION',
      cell: ({ since }) => since && `${since.revision}${since.orEarlier ? ' or earlier' : ''}`,
    },
    { title: 'SINCE', age: 'AGE', cell: ({ since }) => since?.at },
    { title: 'HIDES', cell: hiddenText, sparse: true, lengthMax },
    { title: 'JOB', cell: ({ since }) => since?.job, wide: true },
  ]
}
