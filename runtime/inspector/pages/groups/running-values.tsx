import { isPath } from '../../../../actors/domain/names.ts'
import { runningText } from '../../../core/contract/value-text.ts'
import type { ExplainedValue, GroupNodeView, Page, ValuesView } from '../../../core/contract/views.ts'
import { isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import { flagIn, hasTargeting } from '../../../core/manifest/flags/flag.ts'
import { navigate, useRoute, withQuery } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { byName, groupHref, keyHref, namesText, pathHref, valueText } from '../../parts/format-text.ts'
import { Select } from '../../parts/inputs.tsx'
import { Loaded } from '../../parts/panel.tsx'
import { Value } from '../../parts/redacted.tsx'
import { type Column, LongTable } from '../../parts/table.tsx'
import { Age } from '../../parts/time.tsx'
import { flagSummary } from '../../../core/contract/flag-status.ts'

/** Maximum number of nodes in the selector. Each node's own page also shows its values. */
const CHOICES_MAX = 100

type PathAt = (path: string) => string

interface ValuesProps {
  readonly group: string
  readonly caption: string
  /** Longer values are truncated. */
  readonly lengthMax?: number
  /** Sets a point in time other than the page's. */
  readonly pathAt?: PathAt
}

/** Shows a group's values, or those of the node that the URL selects. */
export function GroupValues(props: ValuesProps) {
  const { group, pathAt = path => path } = props
  const route = useRoute()
  // `node` also opens a side panel, so the selector has its own parameter.
  const node = route.query.get('node') ?? route.query.get('on') ?? undefined
  const { data } = useResource<Page<GroupNodeView>>(
    pathAt(`${groupHref(group)}/nodes?limit=${CHOICES_MAX}`),
    {
      hasOwnPointInTime: props.pathAt !== undefined,
    },
  )
  const names = new Set([...(data?.items.map(one => one.node) ?? []), ...(node === undefined ? [] : [node])])
  return (
    <>
      {names.size > 0 && (
        <p class="fields">
          <Select
            label="Values of"
            value={node ?? ''}
            choices={[['', 'the group'], ...names]}
            choose={on => navigate(withQuery(route, { on, node: null }), { replace: true })}
          />
          {data?.next && (
            <span class="quiet">Lists the first {CHOICES_MAX} nodes. For another node, open its page.</span>
          )}
        </p>
      )}
      <RunningValues {...props} node={node} />
    </>
  )
}

/** Shows each value with its layer, the values that it hides and its age. */
export function RunningValues(props: ValuesProps & { readonly node: string | undefined }) {
  const { group, node, caption, pathAt = path => path } = props
  const query = node === undefined ? '' : `?node=${encodeURIComponent(node)}`
  const values = useResource<ValuesView>(pathAt(`${groupHref(group)}/values${query}`), {
    hasOwnPointInTime: props.pathAt !== undefined,
  })
  return (
    <Loaded of={values}>
      {found => (
        <>
          {node !== undefined && (
            <p class={found.revision === found.committed ? 'quiet' : 'note warn'}>
              {runningText(node, found)}.
            </p>
          )}
          {found.overrides.map(({ path, where, keys }) => (
            <p class="note warn" key={path}>
              Nodes with {where} get {namesText(keys)} from <a href={pathAt(pathHref(path))}>{path}</a>.
              Select a node to include its overrides.
            </p>
          ))}
          <LongTable
            caption={caption}
            empty="No values."
            keyOf={({ key }) => key}
            rows={found.items.toSorted((a, b) => byName(a.key, b.key))}
            searchTextOf={({ key, value, from }) =>
              `${key} ${isLikelySecret(key, value) ? '' : valueText(value)} ${from}`
            }
            isAll
            prefix="value-"
            columns={columnsOf(pathAt, props.lengthMax)}
          />
        </>
      )}
    </Loaded>
  )
}

interface ValueCellProps {
  readonly name: string
  readonly value: unknown
  readonly lengthMax: number
}

/** The summary of a targeted flag does not show who gets which variant, so it opens to the rules. */
function ValueCell({ name, value, lengthMax }: ValueCellProps) {
  const flag = flagIn(value)
  const summary = flagSummary(value)
  if (flag === undefined || !hasTargeting(flag))
    return <Value name={name} value={summary ?? value} lengthMax={lengthMax} />
  const { targeting, defaultVariant } = flag
  return (
    <details>
      <summary>
        <code class="value">{summary}</code>
      </summary>
      <Value name={name} value={{ targeting, defaultVariant }} lengthMax={Infinity} />
    </details>
  )
}

function columnsOf(pathAt: PathAt, lengthMax = 200): readonly Column<ExplainedValue>[] {
  return [
    { title: 'Key', cell: ({ key }) => <code>{key}</code> },
    {
      title: 'Value',
      cell: ({ key, value }) => <ValueCell name={key} value={value} lengthMax={lengthMax} />,
    },
    {
      title: 'ConfigSet',
      cell: ({ from, where }) => (
        <span>
          {isPath(from) ? <a href={pathAt(pathHref(from))}>{from}</a> : from}{' '}
          {where !== undefined && <span class="tag">{where}</span>}
        </span>
      ),
    },
    {
      title: 'Hides',
      cell: ({ key, hides, merged }) =>
        hides.length > 0 && (
          <div>
            {hides.map(({ path, value }) => (
              <div key={path}>
                {merged && 'merged with '}
                <Value name={key} value={flagSummary(value) ?? value} lengthMax={60} /> in{' '}
                <a href={pathAt(keyHref(path, key))}>{path}</a>
              </div>
            ))}
          </div>
        ),
    },
    {
      title: 'Since',
      cell: ({ since: { at, job, revision, orEarlier } }) => (
        <span>
          <Age at={at} />,{' '}
          {job === '' ? (
            `revision ${revision}`
          ) : (
            <a class="unbroken" href={pathAt(`/jobs/${job}`)}>
              revision {revision}
            </a>
          )}
          {orEarlier && ' or earlier'}
        </span>
      ),
    },
    {
      title: 'History',
      cell: ({ key, from }) =>
        isPath(from) && (
          <a href={pathAt(keyHref(from, key))} aria-label={`History of ${key}`}>
            History
          </a>
        ),
    },
  ]
}
