import { versionText } from '../../../lib/text/version-text.ts'
import { useAll } from '../../app/list.ts'
import { useRoute } from '../../app/route.ts'
import { useStoredDrafts } from '../../data/stored-drafts.ts'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { Time } from '../../parts/time.tsx'
import { pathHref, groupHref } from '../../parts/format-text.ts'
import { EntryEditor } from './entry-editor.tsx'
import { History, KeyHistory } from './history.tsx'
import { type Draft, DRAFT_PREFIX, unsentKeys } from './edits.ts'
import { type SetPage, useSetPage } from './set-page.ts'
import { StepLink, LinkList, GroupLink } from '../../parts/links.tsx'
import { ListTable } from '../../parts/table.tsx'
import { overriddenText, processesText } from '../../../core/contract/value-text.ts'
import type { UsageView } from '../../../core/contract/views.ts'

interface SetRow {
  readonly path: string
  readonly version: number
  readonly keys: number
}

export function ConfigListPage() {
  const sets = useAll<SetRow>('/config/')
  const unsent = useStoredDrafts<Draft>(DRAFT_PREFIX).flatMap(([path, draft]) =>
    unsentKeys(draft).length > 0 ? [path] : [],
  )
  return (
    <>
      <Heading title="Config" aside={<StepLink href="/begin/config">New ConfigSet</StepLink>} />
      <ListTable
        of={sets}
        caption="ConfigSets"
        empty={
          <>
            No ConfigSets yet. Create one with <code>konor config import PATH FILE</code> or{' '}
            <code>konor apply -f FILE</code>.
          </>
        }
        keyOf={({ path }) => path}
        searchTextOf={({ path }) => path}
        columns={[
          {
            title: 'Path',
            cell: ({ path }) => (
              <span>
                <a href={pathHref(path)}>{path}</a>{' '}
                {unsent.includes(path) && <span class="tag unsent">unsent changes</span>}
              </span>
            ),
          },
          { title: 'Version', cell: ({ version }) => version, isNumber: true },
          { title: 'Keys', cell: ({ keys }) => keys, isNumber: true },
        ]}
      />
    </>
  )
}

export function ConfigPage({ path }: { readonly path: string }) {
  const set = useSetPage(path)
  const key = useRoute().query.get('key')
  return (
    <>
      <Heading title={path} kind="ConfigSet" />
      {key !== null && <KeyHistory key={key} path={path} name={key} running={set.data?.running} />}
      {key !== null && <UsedBy path={path} name={key} />}
      <Loaded of={set}>
        {found => (
          <>
            <p>
              Version {found.version} by {found.by}, <Time at={found.updatedAt} />.
            </p>
            <OlderVersions set={found} />
            {Object.entries(found.warnings ?? {}).map(([key, warning]) => (
              <p class="note warn" key={key}>
                <code>{key}</code> {warning}.
              </p>
            ))}
            <EntryEditor set={found} />
            {key === null && <UsedBy path={path} />}
          </>
        )}
      </Loaded>
      <History path={path} />
    </>
  )
}

/** Names the groups that do not run the latest version. It is still on its way to those whose edits start from it. */
function OlderVersions({
  set: { version: latest, running = [], startsFrom = [] },
}: {
  readonly set: SetPage
}) {
  const receiving = startsFrom.find(({ version }) => version === latest)?.groups ?? []
  return running.flatMap(({ version, plus, groups }) =>
    [false, true].map(isPending => {
      const names = groups.filter(group => isPending === (version !== latest && receiving.includes(group)))
      if (names.length === 0) return null
      const state = version === latest ? 'does not run in full' : 'was rolled back or stopped'
      return (
        <p class={isPending ? 'note busy' : 'note warn'} key={names[0]}>
          Version {latest} {isPending ? 'is on its way' : state}.{' '}
          <LinkList names={names} hrefOf={groupHref} /> {names.length === 1 ? 'runs' : 'run'}{' '}
          {versionText(version, plus)}
          {isPending && ' until the rollout commits'}.
        </p>
      )
    }),
  )
}

/** Lists the groups and processes that receive a ConfigSet, or one of its keys. Groups with nodes come first. */
function UsedBy({ path, name }: { readonly path: string; readonly name?: string }) {
  const usage = useAll<UsageView>(
    `/usage${path}${name === undefined ? '' : `?key=${encodeURIComponent(name)}`}`,
  )
  const data = usage.data && { ...usage.data, items: usage.data.items.toSorted((a, b) => b.nodes - a.nodes) }
  const title = name === undefined ? 'Used by' : `${name} is used by`
  return (
    <Panel title={title}>
      <ListTable
        of={{ ...usage, data }}
        caption={title}
        empty="No group that you may view uses this ConfigSet."
        keyOf={({ group }) => group}
        searchTextOf={one => `${one.group} ${processesText(one)} ${overriddenText(one)}`}
        prefix="used-"
        pageRows={10}
        columns={[
          {
            title: 'Group',
            cell: ({ group, where }) => (
              <span>
                <GroupLink name={group} /> {where !== undefined && <span class="tag">{where}</span>}
              </span>
            ),
          },
          { title: 'Version', cell: ({ version }) => version ?? 'none', isNumber: true },
          { title: 'Nodes', cell: ({ nodes }) => nodes, isNumber: true },
          { title: 'Processes', cell: processesText },
          { title: 'Overridden', cell: overriddenText },
        ]}
      />
    </Panel>
  )
}
