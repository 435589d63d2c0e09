import process from 'node:process'
import { protectOutput } from '../../lib/ports/node/daemon-output.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import type { CliCommand } from '../cli-command.ts'

interface KubeSyncFlags {
  readonly bindings: string
  readonly socket?: string
  readonly keepStuckPods?: boolean
  readonly compare?: boolean
}

export function declareKubeSync(program: CliCommand): void {
  program
    .command('kube-sync')
    .summary("give a group's values to existing Kubernetes workloads")
    .description(
      "Write each revision of a group to an immutable copy of a ConfigMap and a Secret, and point the Deployments, StatefulSets and DaemonSets that use them at the copy. The revision is applied when the rolling update has succeeded. The command needs a local agent. It uses the pod's service account, or else kubectl and its current context. A binding with follow also applies each edit of the ConfigMap to that ConfigSet, and needs central's URL and an API key like any other command.",
    )
    .requiredOption(
      '--bindings <file>',
      'YAML list of { group, namespace, configMap, secret?, env?, canary?, follow? }',
    )
    .option('--keep-stuck-pods', "never delete a StatefulSet's stuck pod, even with the permission")
    .option('--compare', 'only name each original ConfigMap whose data its pods do not run, and exit')
    .option('--socket <path>', 'agent socket (KONOR_SOCKET)')
    .example('konor kube-sync --bindings bindings.yaml', 'Keep the bound workloads up to date')
    .next('konor describe group GROUP shows what the rolling update waits for.')
    .run(async (session, flags: KubeSyncFlags) => {
      const { io } = session
      const bindings = (await import('../read-bindings.ts')).readBindings(flags.bindings)
      const { openKubeApi } = await import('../../../agent/kube-sync/kube-api.ts')
      const { runKubeSync } = await import('../../../agent/kube-sync/kube-sync.ts')
      const { followedSet } = await import('../followed-set.ts')
      const [stopped, ended] = [new AbortController(), new AbortController()]
      try {
        const api = await openKubeApi(ended.signal, nodeClock)
        if (flags.compare === true) {
          const { differingOriginals } = await import('../../../agent/kube-sync/escapes.ts')
          for (const text of await differingOriginals(bindings, api)) io.note(`warning: ${text}`)
          return
        }
        for (const name of ['SIGINT', 'SIGTERM'] as const) process.once(name, () => stopped.abort())
        protectOutput()
        const print = (line: string): void => io.note(line)
        await runKubeSync({
          ...flags,
          bindings,
          api,
          print,
          clock: nodeClock,
          signal: stopped.signal,
          openSet: (group, path) => followedSet(session, group, path),
        })
      } finally {
        ended.abort()
      }
    })
}
