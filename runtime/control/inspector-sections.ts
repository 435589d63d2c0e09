/**
 * The sections of the inspector, in the order of its navigation; `key` leads there after `g`. Central answers these
 * paths, and all below them, with the page. Addresses are shared and bookmarked: they never change.
 */
export const INSPECTOR_SECTIONS = [
  { title: 'Overview', path: '/', key: 'o' },
  { title: 'Groups', path: '/groups', key: 'g' },
  { title: 'Nodes', path: '/nodes', key: 'n' },
  { title: 'Config', path: '/config', key: 'c' },
  { title: 'Requests', path: '/requests', key: 'r' },
  { title: 'Catalog', path: '/catalog', key: 't' },
  { title: 'Deployments', path: '/deployments', key: 'd' },
  { title: 'Dependencies', path: '/dependencies', key: 'e' },
  { title: 'Sources', path: '/sources', key: 'i' },
  { title: 'Apps', path: '/apps', key: 's' },
  { title: 'Jobs', path: '/jobs', key: 'j' },
  { title: 'Policies', path: '/policies', key: 'p' },
  { title: 'Actors', path: '/actors', key: 'a' },
  { title: 'Audit', path: '/audit', key: 'u' },
  { title: 'API keys', path: '/keys', key: 'k' },
  { title: 'Begin', path: '/begin', key: 'b' },
] as const

export type InspectorSection = (typeof INSPECTOR_SECTIONS)[number]
