/**
 * The inspector's sections in navigation order, each under its `area`. Pressing `g` and then `key` opens one. Central
 * serves the page at these paths and below. Users share and bookmark the URLs, so they must never change.
 *
 * The sidebar omits a section with `onceUsed` while that API list is empty. "Get started" describes it with `about`.
 */
export const INSPECTOR_SECTIONS = [
  { title: 'Overview', path: '/', key: 'o', area: '' },
  { title: 'Groups', path: '/groups', key: 'g', area: 'Fleet' },
  { title: 'Nodes', path: '/nodes', key: 'n', area: 'Fleet' },
  {
    title: 'Apps',
    path: '/apps',
    key: 's',
    area: 'Fleet',
    onceUsed: { list: '/apps', about: 'runs Compose applications from Git' },
  },
  { title: 'Config', path: '/config', key: 'c', area: 'Change' },
  { title: 'Environments', path: '/environments', key: 'v', area: 'Change' },
  { title: 'Flags', path: '/flags', key: 'f', area: 'Change' },
  { title: 'Requests', path: '/requests', key: 'r', area: 'Change' },
  { title: 'Jobs', path: '/jobs', key: 'j', area: 'Change' },
  { title: 'Policies', path: '/policies', key: 'p', area: 'Change' },
  {
    title: 'Catalog',
    path: '/catalog',
    key: 't',
    area: 'Platform',
    onceUsed: { list: '/catalog', about: 'lists the infrastructure that teams can order' },
  },
  {
    title: 'Deployments',
    path: '/deployments',
    key: 'd',
    area: 'Platform',
    onceUsed: { list: '/deployments', about: 'shows what was ordered from the catalog' },
  },
  {
    title: 'Dependencies',
    path: '/dependencies',
    key: 'e',
    area: 'Platform',
    onceUsed: { list: '/deployments', about: 'draws the references between deployments' },
  },
  {
    title: 'Sources',
    path: '/sources',
    key: 'i',
    area: 'Platform',
    onceUsed: { list: '/sources', about: 'syncs offers, schemas, teams and policies from Git' },
  },
  { title: 'Actors', path: '/actors', key: 'a', area: 'History' },
  { title: 'Audit', path: '/audit', key: 'u', area: 'History' },
  { title: 'API keys', path: '/keys', key: 'k', area: 'Setup' },
  { title: 'Get started', path: '/begin', key: 'b', area: 'Setup' },
] as const

export type InspectorSection = (typeof INSPECTOR_SECTIONS)[number]

const SECTION_OF: Readonly<Record<string, string>> = {
  node: 'nodes',
  group: 'groups',
  rollout: 'groups',
  source: 'sources',
  offer: 'catalog',
}

/** Returns the page for an alert's subject, and the subject's name if it has one. */
export function pageOfSubject(
  subject: string,
): { readonly name?: string; readonly path: string } | undefined {
  const [what = '', name = ''] = subject.split('/')
  if (what === 'outage') return { path: '/nodes?state=offline' }
  if (what === 'deployment')
    return { name: subject.slice(what.length), path: `/deployments${subject.slice(what.length)}` }
  const section = SECTION_OF[what]
  return section === undefined ? undefined : { name, path: `/${section}/${encodeURIComponent(name)}` }
}
