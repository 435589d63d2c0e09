import type { GroupNodeView, JobView } from '../../core/contract/views.ts'
import { processWarnings } from '../../core/kinds/group/columns.ts'
import { visibleText } from '../../lib/text/printable-text.ts'
import type { CliIo } from '../cli-io.ts'
import type { Client } from '../client/client.ts'
import { groupRoute } from '../client/routes.ts'

/** `konor describe group` shows the rest. */
const READ_MAX = { groups: 20, nodes: 100 }

/** Prints each distinct warning of the processes that applied a job, such as a key that no pod receives. */
export async function printProcessWarnings(io: CliIo, client: Client, job: JobView): Promise<void> {
  const committed = job.groups.filter(({ outcome }) => outcome === 'committed')
  for (const { group, revision } of committed.slice(0, READ_MAX.groups)) {
    // The job has succeeded, even if its writer may not read the nodes.
    const page = await client
      .get<{ items?: readonly GroupNodeView[] }>(`${groupRoute(group)}/nodes`, { limit: READ_MAX.nodes })
      .catch(() => undefined)
    const nodes = (page?.items ?? []).filter(({ active }) => active === revision)
    for (const warning of processWarnings(nodes.flatMap(node => node.processes ?? [])))
      io.note(visibleText(`warning: ${group}: ${warning}`))
  }
}
