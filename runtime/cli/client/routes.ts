export function groupRoute(name: string): string {
  return `/api/v1/groups/${encodeURIComponent(name)}`
}

/** Also accepts `job/ID`, which `-o name` prints. */
export function jobRoute(id: string): string {
  return `/api/v1/jobs/${encodeURIComponent(id.replace(/^job\//, ''))}`
}

export function nodeRoute(name: string): string {
  return `/api/v1/nodes/${encodeURIComponent(name)}`
}
