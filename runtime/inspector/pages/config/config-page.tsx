import { Fragment } from 'preact'
import type { HistoryView } from '../../../control/views.ts'
import { useAll, useList } from '../../app/list.ts'
import { useResource } from '../../data/resource.ts'
import { EntryChanges } from '../../parts/diff.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { LongTable } from '../../parts/table.tsx'
import { Status } from '../../parts/status.tsx'
import { Time } from '../../parts/time.tsx'
import { pathHref, plural } from '../../parts/words.ts'
import { EntryEditor } from './entry-editor.tsx'
import type { SetPage } from './set-page.ts'

interface SetRow {
  readonly path: string
  readonly version: number
  readonly keys: number
}

export function ConfigListPage() {
  const sets = useAll<SetRow>('/config/')
  return (
    <>
      <Heading
        title="Config"
        aside={
          <a class="step-link" href="/begin/config" data-now>
            New ConfigSet
          </a>
        }
      />
      <Loaded of={sets}>
        {({ items, next }) => (
          <LongTable
            caption="ConfigSets"
            empty={
              <>
                None yet: <code>konor config import PATH FILE</code> or <code>konor apply -f FILE</code> makes
                one.
              </>
            }
            keyOf={({ path }) => path}
            wordsOf={({ path }) => path}
            isAll={next === null}
            rows={items}
            columns={[
              { title: 'Path', cell: ({ path }) => <a href={pathHref(path)}>{path}</a> },
              { title: 'Version', cell: ({ version }) => version, isNumber: true },
              { title: 'Keys', cell: ({ keys }) => keys, isNumber: true },
            ]}
          />
        )}
      </Loaded>
    </>
  )
}

export function ConfigPage({ path }: { readonly path: string }) {
  const set = useResource<SetPage>(`/config${path}/?limit=1000`)
  return (
    <>
      <Heading title={path} kind="ConfigSet" />
      <Loaded of={set}>
        {found => (
          <>
            <p>
              Version {found.version} by {found.by}, <Time at={found.updatedAt} />.
            </p>
            {found.running?.map(({ version, groups }) => (
              <p class="note warn" key={version}>
                {groups.map((group, at) => (
                  <Fragment key={group}>
                    {at > 0 && ', '}
                    <a href={`/groups/${encodeURIComponent(group)}`}>{group}</a>
                  </Fragment>
                ))}{' '}
                {groups.length === 1 ? 'runs' : 'run'} version {version}, not the one that is declared.
              </p>
            ))}
            {Object.entries(found.warnings ?? {}).map(([key, warning]) => (
              <p class="note warn" key={key}>
                <code>{key}</code> {warning}.
              </p>
            ))}
            <EntryEditor set={found} />
          </>
        )}
      </Loaded>
      <History path={path} />
    </>
  )
}

function History({ path }: { readonly path: string }) {
  const history = useList<HistoryView>(`/history${path}?changes=true`, {}, 20)
  return (
    <Panel title="History">
      <Loaded of={history}>
        {({ items }) => (
          <ol class="plain history">
            {items.map(({ version, by, at, job, changes = [], changed = 0, outcome, deleted }) => (
              <li key={version}>
                <p>
                  <strong>Version {version}</strong> {deleted ? 'deleted ' : ''}by {by}, <Time at={at} />{' '}
                  {outcome !== undefined && (
                    <>
                      <Status is={outcome.state} /> <a href={`/jobs/${job}`}>job</a>
                    </>
                  )}
                </p>
                {outcome?.reason !== undefined && <p class="quiet">{outcome.reason}</p>}
                <EntryChanges changes={changes} />
                {changed > changes.length && (
                  <p class="quiet">{plural(changed - changes.length, 'more change')}</p>
                )}
              </li>
            ))}
          </ol>
        )}
      </Loaded>
    </Panel>
  )
}
