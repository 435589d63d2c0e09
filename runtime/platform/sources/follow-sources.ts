import { hasKind, pathAfterKind } from '../../../actors/domain/address.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import {
  BRANCH_DEFAULT,
  type PushHook,
  type SourceControl,
  type SourceSpec,
} from '../../core/contract/source-views.ts'
import { deliveryOf } from '../../lib/git/push-hook.ts'
import { userOf } from '../../core/governance/user.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import { type SourceDisk, createSourceDisk } from './disk/source-disk.ts'
import { unreadable } from './disk/source-folder.ts'
import type { Closers } from '../../server/central/compose-options.ts'
import type { WritesContext } from '../../server/central/writes/writes-context.ts'
import { FollowedSource, type FollowOptions } from './followed-source.ts'
import { declaredSources, sourceReads } from './source-views.ts'

const noDisk = () => Promise.reject(unreadable('this central has no data directory for sources'))
const NO_DISK: SourceDisk = { read: noDisk, secretIn: noDisk, forget: async () => {} }

/** Polls every declared source while this central leads, starting with an immediate poll of each. */
export function followSources(
  context: WritesContext,
  { dataDir, logger }: { readonly dataDir?: string; readonly logger: Logger },
  closers: Closers,
): SourceControl {
  const { leader } = context
  const disk = dataDir === undefined ? NO_DISK : createSourceDisk(dataDir)
  const followed = new Map<string, FollowedSource>()
  let last: Promise<unknown> = Promise.resolve()
  const serialize: FollowOptions['serialize'] = work => {
    const working = last.then(work)
    last = working.catch(() => undefined)
    return working
  }
  const follow = (name: string): FollowedSource => {
    const source = followed.get(name) ?? new FollowedSource(name, { context, disk, logger, serialize })
    followed.set(name, source)
    return source
  }
  for (const { name } of declaredSources(leader.view)) follow(name).restart()
  const stopListening = leader.onFolded(({ changed }) => {
    for (const address of changed) if (hasKind(address, 'source')) follow(pathAfterKind(address)).restart()
  })
  closers.push(async () => {
    stopListening()
    await Promise.all([...followed.values()].map(source => source.stop()))
  })
  const reads = sourceReads(leader, name => followed.get(name)?.seen)
  return {
    ...reads,
    async syncSource(name, { prune }, { principal, scopes }) {
      const { target } = reads.source(name)
      if (!scopes.includes('admin')) throw new KonorError('KONOR_ENGINE_DENIED', `${principal} is read-only`)
      if (prune && !userOf(leader.view, principal).isOperator)
        throw new KonorError(
          'KONOR_ENGINE_DENIED',
          `${principal} may not prune: pruning requires the root key or an operator`,
        )
      if (target === true)
        throw new KonorError(
          'KONOR_ENGINE_NOT_POSSIBLE',
          `source ${name} is a delivery target, so central does not read it. To deliver a deployment again, run konor rollout retry PATH`,
        )
      const changes = await follow(name).sync(prune ? principal : undefined)
      return { changes, source: reads.source(name) }
    },
    async wakeSources(hook) {
      const signed = await Promise.all(
        declaredSources(leader.view).map(async ({ name, spec }) => {
          const outcome = await verifyHook(hook, spec as unknown as SourceSpec, disk, logger)
          if (outcome === 'woken') void follow(name).poll()
          return outcome
        }),
      )
      return (['woken', 'other-branch'] as const).find(one => signed.includes(one)) ?? 'unsigned'
    },
  }
}

async function verifyHook(
  { headers, body }: PushHook,
  { webhookSecretFile, branch = BRANCH_DEFAULT }: SourceSpec,
  disk: SourceDisk,
  logger: Logger,
): ReturnType<SourceControl['wakeSources']> {
  if (webhookSecretFile === undefined) return 'unsigned'
  const secret = await disk.secretIn(webhookSecretFile).catch((thrown: Error) => {
    logger.warn({ reason: thrown.message }, 'cannot verify a webhook')
  })
  const delivery = await deliveryOf(headers, [body], secret ?? '')
  if (delivery?.isSigned !== true) return 'unsigned'
  return delivery.ref === undefined || delivery.ref === `refs/heads/${branch}` ? 'woken' : 'other-branch'
}
