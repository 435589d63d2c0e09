import type { ComponentChild } from 'preact'
import { useEffect, useLayoutEffect } from 'preact/hooks'
import type * as PlatformPages from '../pages/platform-pages.ts'
import { INSPECTOR_SECTIONS, type InspectorSection } from '../../core/contract/inspector-sections.ts'
import { AppPage, AppsPage } from '../pages/apps/apps-pages.tsx'
import { AuditPage } from '../pages/audit/audit-page.tsx'
import { ConfigListPage, ConfigPage } from '../pages/config/config-page.tsx'
import { GroupPage } from '../pages/groups/group-page.tsx'
import { GroupsPage } from '../pages/groups/groups-page.tsx'
import { JobPage, JobsPage } from '../pages/jobs/jobs-pages.tsx'
import { NodePage } from '../pages/nodes/node-page.tsx'
import { NodesPage } from '../pages/nodes/nodes-page.tsx'
import { OverviewPage } from '../pages/overview/overview-page.tsx'
import { RequestPage, RequestsPage } from '../pages/requests/requests-pages.tsx'
import { Heading } from '../parts/panel.tsx'
import { createStore, useStore } from '../data/store.ts'

interface SectionPages {
  list(): ComponentChild
  /** Renders a resource's page from the rest of the path. Omitted if the section has no such pages. */
  one?(rest: string): ComponentChild
  /** Renders the form at `NAME/edit`. */
  edit?(name: string): ComponentChild
}

const platform = createStore<typeof PlatformPages | 'failed' | undefined>(undefined)

const PAGES: Readonly<Record<InspectorSection['path'], SectionPages>> = {
  '/': { list: () => <OverviewPage /> },
  '/groups': {
    list: () => <GroupsPage />,
    one: name => <GroupPage name={name} />,
    edit: name => <LazyPage page={({ EditGroupPage }) => <EditGroupPage key={name} name={name} />} />,
  },
  '/nodes': { list: () => <NodesPage />, one: name => <NodePage name={name} /> },
  '/config': { list: () => <ConfigListPage />, one: path => <ConfigPage path={`/${path}`} /> },
  '/environments': { list: () => <LazyPage page={({ EnvironmentsPage }) => <EnvironmentsPage />} /> },
  '/flags': { list: () => <LazyPage page={({ FlagsPage }) => <FlagsPage />} /> },
  '/requests': { list: () => <RequestsPage />, one: id => <RequestPage id={id} /> },
  '/catalog': {
    list: () => <LazyPage page={({ CatalogPage }) => <CatalogPage />} />,
    one: name => <LazyPage page={({ OfferPage }) => <OfferPage name={name} />} />,
  },
  '/deployments': {
    list: () => <LazyPage page={({ DeploymentsPage }) => <DeploymentsPage />} />,
    one: path => <LazyPage page={({ DeploymentPage }) => <DeploymentPage key={path} path={`/${path}`} />} />,
  },
  '/dependencies': {
    list: () => <LazyPage page={({ DependenciesPage }) => <DependenciesPage />} />,
    one: path => (
      <LazyPage page={({ DependenciesPage }) => <DependenciesPage key={path} path={`/${path}`} />} />
    ),
  },
  '/sources': {
    list: () => <LazyPage page={({ SourcesPage }) => <SourcesPage />} />,
    one: name => <LazyPage page={({ SourcePage }) => <SourcePage key={name} name={name} />} />,
  },
  '/apps': { list: () => <AppsPage />, one: name => <AppPage name={name} /> },
  '/jobs': { list: () => <JobsPage />, one: id => <JobPage id={id} /> },
  '/policies': {
    list: () => <LazyPage page={({ PoliciesPage }) => <PoliciesPage />} />,
    one: name => <LazyPage page={({ PolicyPage }) => <PolicyPage key={name} name={name} />} />,
    edit: name => <LazyPage page={({ EditPolicyPage }) => <EditPolicyPage key={name} name={name} />} />,
  },
  '/actors': {
    list: () => <LazyPage page={({ ActorsPage }) => <ActorsPage />} />,
    one: address => <LazyPage page={({ ActorPage }) => <ActorPage key={address} address={address} />} />,
  },
  '/audit': {
    list: () => <AuditPage />,
    one: rest =>
      rest === 'ran' ? <LazyPage page={({ PointInTimePage }) => <PointInTimePage />} /> : undefined,
  },
  '/keys': { list: () => <LazyPage page={({ KeysPage }) => <KeysPage />} /> },
  '/begin': {
    list: () => <LazyPage page={({ GetStartedPage }) => <GetStartedPage />} />,
    one: step => <LazyPage page={({ StepPage }) => <StepPage key={step} step={step} />} />,
  },
}

export function sectionOf(path: string): InspectorSection | undefined {
  return INSPECTOR_SECTIONS.find(
    ({ path: own }) => path === own || (own !== '/' && path.startsWith(`${own}/`)),
  )
}

export function pageAt(path: string): ComponentChild {
  const section = sectionOf(path)
  const rest = decoded(path.slice((section?.path.length ?? 0) + 1).replace(/\/$/, ''))
  const pages = section && PAGES[section.path]
  if (pages !== undefined && rest === '') return pages.list()
  if (pages?.edit !== undefined && rest?.endsWith('/edit')) return pages.edit(rest.slice(0, -'/edit'.length))
  const page = rest === undefined ? undefined : pages?.one?.(rest)
  return page ?? <Heading title="Page not found" />
}

/** Returns undefined for malformed percent-encoding. */
function decoded(path: string): string | undefined {
  try {
    return path.split('/').map(decodeURIComponent).join('/')
  } catch {
    return undefined
  }
}

/** Renders a page from `pages/platform-pages.ts`. That bundle loads when the first of its pages opens. */
function LazyPage({ page }: { readonly page: (pages: typeof PlatformPages) => ComponentChild }) {
  const pages = useStore(platform)
  useEffect(() => {
    import('../pages/platform-pages.ts').then(
      found => platform.set(found),
      () => platform.set('failed'),
    )
  }, [])
  // The heading did not exist yet when the shell tried to focus it for screen readers.
  useLayoutEffect(() => {
    if (document.activeElement?.closest('input') === null)
      document.querySelector<HTMLElement>('h1')?.focus({ preventScroll: true })
  }, [pages])
  if (pages === undefined) return <p class="quiet">Loading…</p>
  if (pages !== 'failed') return <>{page(pages)}</>
  return (
    <>
      <Heading title="This page could not be loaded" />
      <p role="alert">
        Central was unreachable, or it has been upgraded.{' '}
        <button type="button" onClick={() => location.reload()}>
          Reload
        </button>
      </p>
    </>
  )
}
