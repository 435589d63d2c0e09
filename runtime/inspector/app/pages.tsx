import type { ComponentChild } from 'preact'
import { ActorPage } from '../pages/actors/actor-page.tsx'
import { ActorsPage } from '../pages/actors/actors-page.tsx'
import { AppPage, AppsPage } from '../pages/apps/apps-pages.tsx'
import { AuditPage } from '../pages/audit/audit-page.tsx'
import { ConfigListPage, ConfigPage } from '../pages/config/config-page.tsx'
import { GroupPage } from '../pages/groups/group-page.tsx'
import { GroupsPage } from '../pages/groups/groups-page.tsx'
import { JobPage, JobsPage } from '../pages/jobs/jobs-pages.tsx'
import { NodePage } from '../pages/nodes/node-page.tsx'
import { NodesPage } from '../pages/nodes/nodes-page.tsx'
import { OverviewPage } from '../pages/overview/overview-page.tsx'
import { PoliciesPage, PolicyPage } from '../pages/policies/policies-pages.tsx'
import { RequestPage, RequestsPage } from '../pages/requests/requests-pages.tsx'
import { Heading } from '../parts/panel.tsx'

interface Section {
  readonly title: string
  readonly path: string
  /** The key that leads there after `g`. */
  readonly key: string
  list(): ComponentChild
  /** The page of one thing, by what stands behind the path; left out where there is none. */
  one?(rest: string): ComponentChild
}

/** The navigation, in its order. Addresses are shared and bookmarked: they never change. */
export const SECTIONS: readonly Section[] = [
  { title: 'Overview', path: '/', key: 'o', list: () => <OverviewPage /> },
  {
    title: 'Groups',
    path: '/groups',
    key: 'g',
    list: () => <GroupsPage />,
    one: name => <GroupPage name={name} />,
  },
  {
    title: 'Nodes',
    path: '/nodes',
    key: 'n',
    list: () => <NodesPage />,
    one: name => <NodePage name={name} />,
  },
  {
    title: 'Config',
    path: '/config',
    key: 'c',
    list: () => <ConfigListPage />,
    one: path => <ConfigPage path={`/${path}`} />,
  },
  {
    title: 'Requests',
    path: '/requests',
    key: 'r',
    list: () => <RequestsPage />,
    one: id => <RequestPage id={id} />,
  },
  {
    title: 'Apps',
    path: '/apps',
    key: 's',
    list: () => <AppsPage />,
    one: name => <AppPage name={name} />,
  },
  { title: 'Jobs', path: '/jobs', key: 'j', list: () => <JobsPage />, one: id => <JobPage id={id} /> },
  {
    title: 'Policies',
    path: '/policies',
    key: 'p',
    list: () => <PoliciesPage />,
    one: name => <PolicyPage name={name} />,
  },
  {
    title: 'Actors',
    path: '/actors',
    key: 'a',
    list: () => <ActorsPage />,
    one: address => <ActorPage address={address} />,
  },
  { title: 'Audit', path: '/audit', key: 'u', list: () => <AuditPage /> },
]

export function sectionOf(path: string): Section | undefined {
  return SECTIONS.find(({ path: own }) => path === own || (own !== '/' && path.startsWith(`${own}/`)))
}

export function pageAt(path: string): ComponentChild {
  const section = sectionOf(path)
  const rest = decoded(path.slice((section?.path.length ?? 0) + 1).replace(/\/$/, ''))
  if (section !== undefined && rest === '') return section.list()
  const page = rest === undefined ? undefined : section?.one?.(rest)
  return page ?? <Heading title="There is no such page" />
}

/** Undefined for what no browser would write. */
function decoded(path: string): string | undefined {
  try {
    return path.split('/').map(decodeURIComponent).join('/')
  } catch {
    return undefined
  }
}
