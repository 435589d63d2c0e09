export function groupRoute(name: string): string {
  return `/api/v1/groups/${encodeURIComponent(name)}`
}

export function jobRoute(id: string): string {
  return `/api/v1/jobs/${encodeURIComponent(id)}`
}

export function nodeRoute(name: string): string {
  return `/api/v1/nodes/${encodeURIComponent(name)}`
}
