import type { AppView } from '../../../core/contract/fleet-views.ts'
import { useAll } from '../../app/list.ts'
import { send } from '../../data/api.ts'
import { useResource } from '../../data/resource.ts'
import { usePermissionBlocker } from '../../data/session.ts'
import { Action, LiveOnly } from '../../parts/action.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { type Column, Table, ListTable } from '../../parts/table.tsx'
import { Status } from '../../parts/status.tsx'
import { Time } from '../../parts/time.tsx'
import { commitText } from '../../parts/format-text.ts'
import { NodeLink } from '../../parts/links.tsx'

/** Always poll, because application reports produce no journal event. */
const ALWAYS_POLL = { changesContinuously: () => true } as const

const columns: readonly Column<AppView>[] = [
  { title: 'Application', cell: app => <a href={appHref(app)}>{app.name}</a> },
  { title: 'Node', cell: ({ node }) => <NodeLink name={node} /> },
  { title: 'Liveness', cell: ({ liveness }) => <Status is={liveness} /> },
  { title: 'State', cell: ({ state, reason }) => <Status is={state} detail={reason} /> },
  { title: 'Running commit', cell: ({ applied }) => commitText(applied) },
  { title: 'Desired commit', cell: ({ wanted }) => commitText(wanted) },
  { title: 'Reason', cell: ({ reason }) => reason },
]

/** Lists the applications from Git on all nodes. */
export function AppsPage() {
  return (
    <>
      <Heading title="Apps" />
      <LiveOnly what="Applications">
        <AppsList />
      </LiveOnly>
    </>
  )
}

function AppsList() {
  const apps = useAll<AppView>('/apps', ALWAYS_POLL)
  return (
    <ListTable
      of={apps}
      caption="Applications from Git"
      empty="No applications. To deploy Compose applications from Git, start an agent with konor agent --apps."
      keyOf={appHref}
      searchTextOf={searchTextOf}
      columns={columns}
    />
  )
}

/** Shows one application, named `NODE/APP`. */
export function AppPage({ name }: { readonly name: string }) {
  return (
    <>
      <Heading title={name} kind="app" />
      <LiveOnly what="Applications">
        <AppDetails name={name} />
      </LiveOnly>
    </>
  )
}

function AppDetails({ name }: { readonly name: string }) {
  const path = `/apps/${name.split('/').map(encodeURIComponent).join('/')}`
  const app = useResource<AppView>(path, ALWAYS_POLL)
  return (
    <Loaded of={app}>
      {found => (
        <>
          <p>
            <Status is={found.state} /> {found.reason}
          </p>
          <p>
            Running commit: {commitText(found.applied)}. Desired commit: {commitText(found.wanted)}. Last
            report: <Time at={found.lastSeenAt} />. The node is <Status is={found.liveness} />.
          </p>
          <AppActions app={found} path={path} name={name} />
          <Panel title="Services">
            <Table
              caption="Services"
              empty="No services are running."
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

function AppActions({ app: { state, node, noRollback }, path, name }: AppActionsProps) {
  const denied = usePermissionBlocker(`node/${node}`)
  const common = (verb: string) => ({
    verb,
    object: name,
    disabledReason: denied,
    command: `konor app ${verb} ${name}`,
    act: () => send('POST', `${path}/${verb}`),
  })
  return (
    <div class="actions">
      {state === 'pinned' ? (
        <Action {...common('unpin')} effect={`${node} deploys new commits from the repository again.`} />
      ) : (
        <Action
          {...common('rollback')}
          verb="roll back"
          disabledReason={denied ?? (noRollback ? 'it has no earlier release' : undefined)}
          effect="The previous release runs again with its original images. It stays pinned until you unpin it."
        />
      )}
      <Action
        {...common('retry')}
        effect="The agent tries to deploy the latest commit again."
        disabledReason={state === 'failed' ? denied : 'only a failed application can be retried'}
      />
    </div>
  )
}

function searchTextOf({ node, name, state, reason }: AppView): string {
  return [node, name, state, reason].join(' ')
}

function appHref({ node, name }: AppView): string {
  return `/apps/${encodeURIComponent(node)}/${encodeURIComponent(name)}`
}
