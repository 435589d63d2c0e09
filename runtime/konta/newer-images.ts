import { reasonOf, runCommand } from './run-command.ts'
import { type Brought, imageOf, PULL_SILENCE_MS, WORK_TIMEOUT_MS } from './service-images.ts'
import type { Say } from './settings.ts'
import type { Release } from './state.ts'

export interface Following {
  /** Also services without `pull_policy: always` follow their tags. */
  readonly followTags: boolean
  readonly say: Say
  /** Told of an image that was pulled, before anything runs with it. */
  readonly onImages: (app: string, brought: Pick<Brought, 'images' | 'names'>) => Promise<void>
}

/**
 * Pulls the tags that these releases follow, each once. Resolves with the services, by application, whose tag means
 * another image than they run, and its id. A registry that does not answer changes nothing.
 */
export async function newerImages(
  releases: ReadonlyMap<string, Release>,
  { followTags, say, onImages }: Following,
): Promise<Readonly<Record<string, Release['images']>>> {
  const pulled = new Set<string>()
  const newer: Record<string, Release['images']> = {}
  for (const [app, { traits = {}, images }] of releases)
    for (const [service, { tag }] of Object.entries(traits)) {
      const runs = images[service]
      if (tag === undefined || runs === undefined) continue
      const { name, platform, isAlways } = tag
      if (!isAlways && !(followTags && (await isFromRegistry(runs)))) continue
      const args = [...(platform === undefined ? [] : [`--platform=${platform}`]), '--', name]
      const before = await imageOf(name)
      if (!pulled.has(args.join(' '))) {
        pulled.add(args.join(' '))
        const result = await runCommand('docker', ['pull', ...args], {
          timeoutMs: WORK_TIMEOUT_MS,
          silenceMs: PULL_SILENCE_MS,
        })
        if (result.code !== 0) say(`${app}: cannot look for a newer ${name}: ${reasonOf(result)}`, 'warn')
      }
      const id = await imageOf(name)
      if (id === '' || id === runs) continue
      if (id !== before) await onImages(app, { images: [id], names: { [name]: id } })
      newer[app] = { ...newer[app], [service]: id }
    }
  return newer
}

/** An image that was made on this server is asked of no registry: a stranger may have one of that name there. */
async function isFromRegistry(id: string): Promise<boolean> {
  const { stdout } = await runCommand('docker', ['image', 'inspect', '--format', '{{len .RepoDigests}}', id])
  return Number(stdout) > 0
}
