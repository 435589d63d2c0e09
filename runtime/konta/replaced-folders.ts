// Finds a folder that was replaced under a running container, which keeps the earlier one until it restarts.

import { readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { isWithin } from './folder-files.ts'
import type { ObservedContainer } from './observed-containers.ts'
import { isLasting } from './vanished-folders.ts'

/** Sets `replacedFolder`. It needs the container's process in `/proc`, and root to see a folder that was only moved. */
export async function withReplacedFolder(
  dataDir: string,
  container: ObservedContainer,
): Promise<ObservedContainer> {
  const { id, pid, mounts } = container
  const lasting = await Promise.all(mounts.map(one => isLasting(dataDir, one)))
  const binds = mounts.filter(
    ({ kind, source }, at) =>
      lasting[at] === true || (kind === 'bind' && isWithin(join(dataDir, 'shared'), source)),
  )
  if (binds.length === 0 || !pid) return container
  const table = await readFile(`/proc/${pid}/mountinfo`, 'utf8').catch(() => '')
  // In another PID namespace, the number belongs to another process. A container's `/etc/hosts` has its ID.
  const groups = await readFile(`/proc/${pid}/cgroup`, 'utf8').catch(() => '')
  if (!table.includes(id) && !groups.includes(id)) return container
  const rows = table.split('\n').map(line => line.split(' '))
  for (const { source, target } of binds) {
    const root = rows.findLast(row => row[4] === target.replaceAll(' ', '\\040'))?.[3]
    const [now, held] = await Promise.all(
      [source, `/proc/${pid}/root${target}`].map(path => stat(path, { bigint: true }).catch(() => undefined)),
    )
    if (root === undefined || now?.isDirectory() === false) continue
    const isOther = held !== undefined && now !== undefined && (held.dev !== now.dev || held.ino !== now.ino)
    if (isOther || root.endsWith('//deleted')) return { ...container, replacedFolder: source }
  }
  return container
}
