import type { AppView } from '../../../control/fleet-views.ts'
import { useAll } from '../../app/list.ts'
import { send } from '../../data/api.ts'
import { useResource } from '../../data/resource.ts'
import { Action, OnlyNow } from '../../parts/action.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { type Column, LongTable, Table } from '../../parts/table.tsx'
import { Status } from '../../parts/status.tsx'
import { Time } from '../../parts/time.tsx'
import { commitText } from '../../parts/words.ts'

/** Servers tell of their applications without an event in the journal. */
const ALWAYS = { isMoving: () => true } as const

const columns: readonly Column<AppView>[] = [
  { title: 'Application', cell: app => <a href={appHref(app)}>{app.name}</a> },
  { title: 'Server', cell: ({ node }) => <a href={`/nodes/${encodeURIComponent(node)}`}>{node}</a> },
  { title: 'Server is', cell: ({ liveness }) => <Status is={liveness} /> },
  { title: 'State', cell: ({ state, reason }) => <Status is={state} detail={reason} /> },
  { title: 'Runs', cell: ({ applied }) => commitText(applied) },
  { title: 'Wanted', cell: ({ wanted }) => commitText(wanted) },
  { title: 'Why', cell: ({ reason }) => reason },
]

/** Applications from Git on all servers. */
export function AppsPage() {
  return (
    <>
      <Heading title="Apps" />
      <OnlyNow what="Applications are seen">
        <AppsList />
      </OnlyNow>
    </>
  )
}

function AppsList() {
  const apps = useAll<AppView>('/apps', ALWAYS)
  return (
    <Loaded of={apps}>
      {({ items, next }) => (
        <LongTable
          caption="Applications from Git"
          empty="No server keeps applications from Git. An agent does with konor agent --apps."
          keyOf={appHref}
          wordsOf={wordsOf}
          isAll={next === null}
          rows={items}
          columns={columns}
        />
      )}
    </Loaded>
  )
}

/** One application on one server, by `NODE/APP`. */
export function AppPage({ name }: { readonly name: string }) {
  return (
    <>
      <Heading title={name} kind="app" />
      <OnlyNow what="Applications are seen">
        <AppDetails name={name} />
      </OnlyNow>
    </>
  )
}

function AppDetails({ name }: { readonly name: string }) {
  const path = `/apps/${name.split('/').map(encodeURIComponent).join('/')}`
  const app = useResource<AppView>(path, ALWAYS)
  return (
    <Loaded of={app}>
      {found => (
        <>
          <p>
            <Status is={found.state} /> {found.reason}
          </p>
          <p>
            It runs {commitText(found.applied)}; the repository has {commitText(found.wanted)}. Told{' '}
            <Time at={found.heardAt} /> by a server that is <Status is={found.liveness} />.
          </p>
          <AppActions app={found} path={path} name={name} />
          <Panel title="Services">
            <Table
              caption="Services"
              empty="None runs."
              keyOf={service => service.name}
              rows={found.services}
              columns={[
                { title: 'Service', cell: service => service.name },
                { title: 'Health', cell: service => service.health },
              ]}
            />
          </Panel>
        </>
      )}
    </Loaded>
  )
}

interface AppActionsProps {
  readonly app: AppView
  readonly path: string
  readonly name: string
}

function AppActions({ app: { state, node }, path, name }: AppActionsProps) {
  const common = (verb: string) => ({
    verb,
    object: name,
    command: `konor app ${verb} ${name}`,
    act: () => send('POST', `${path}/${verb}`),
  })
  return (
    <div class="actions">
      {state === 'pinned' ? (
        <Action {...common('unpin')} effect={`${node} follows the repository again.`} />
      ) : (
        <Action
          {...common('rollback')}
          effect="The release before, with the images that it had, runs again and stays until it is unpinned."
        />
      )}
      <Action
        {...common('retry')}
        effect="The newest content is tried once more."
        unless={state === 'failed' ? undefined : 'nothing failed'}
      />
    </div>
  )
}

function wordsOf({ node, name, state, reason }: AppView): string {
  return [node, name, state, reason].join(' ')
}

function appHref({ node, name }: AppView): string {
  return `/apps/${encodeURIComponent(node)}/${encodeURIComponent(name)}`
}
