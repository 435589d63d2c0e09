import { pagesOf } from '../../client/pages.ts'
import { PAGE_ITEMS_MAX } from '../../core/contract/rest-terms.ts'
import type { JobView, Page } from '../../core/contract/views.ts'
import type { Client } from '../client/client.ts'
import { jobColumns } from '../output/columns.ts'
import { jobDetailLines } from '../output/job-text.ts'
import { type Printable, printableList, renderTable } from '../output/print.ts'

/** The newest job comes first, so a longer table would scroll it off a small screen. */
export const NEWEST_JOBS = 20

/** Lists jobs, newest first. With a filter, each job has its diff. */
export async function listJobs(
  client: Client,
  filter: Readonly<Record<string, string | undefined>>,
  {
    isNamesOnly = false,
    countMax = Infinity,
  }: { readonly isNamesOnly?: boolean; readonly countMax?: number },
): Promise<Printable> {
  const isFiltered = Object.keys(filter).length > 0
  const query = isFiltered && !isNamesOnly ? { ...filter, diff: true } : filter
  const found: JobView[] = []
  // One further job shows whether the list is cut off.
  const pages = pagesOf(cursor => {
    const limit = Math.min(countMax + 1 - found.length, PAGE_ITEMS_MAX)
    return client.get<Page<JobView>>('/api/v1/jobs', { ...query, limit, cursor })
  })
  for await (const page of pages) {
    found.push(...page)
    if (found.length > countMax) break
  }
  // A misspelled group must not look like one without changes. This read fails for it.
  if (found.length === 0 && filter['group'] !== undefined)
    await client.get(`/api/v1/groups/${encodeURIComponent(filter['group'])}`)
  const shown = found.slice(0, countMax)
  return {
    ...printableList(shown, jobColumns, ({ id }) => `job/${id}`),
    text: (isWide, _isRedacted, masksDiffs = true) =>
      renderTable(shown, jobColumns, isWide, job => (isFiltered ? jobDetailLines(job, masksDiffs) : [])),
    ...(found.length > countMax && {
      note: `showing the newest ${countMax} jobs; for older ones, add --since 7d, or pipe the command: | less`,
    }),
  }
}
