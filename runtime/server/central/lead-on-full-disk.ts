import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Control } from '../../core/contract/control.ts'
import type { Leader, RecordedInput } from '../../core/leader/leader.ts'
import { openKernel } from '../../core/leader/open-kernel.ts'
import { closeAll, type Closers, type ComposeOptions } from './compose-options.ts'
import { type ComposedCentral, composeLeader } from './compose-central.ts'
import { followerControl } from './follower-control.ts'

const POLL_INTERVAL_MS = 2_000

export interface FullDiskOptions {
  /** Whether the disk has space for the first records. */
  hasRoom(): Promise<boolean>
  /** Opens REST with a read-only `Control`. Resolves to a function that closes it. */
  serveReads(control: Control): Promise<() => Promise<void>>
}

/**
 * Like `composeCentral`, but tolerates a full disk. Startup must append a record. Until there is space for it, central
 * serves reads, rejects writes with `KONOR_JOURNAL_FULL` and accepts no agents.
 */
export async function leadWhenDiskHasSpace(
  options: ComposeOptions,
  closers: Closers,
  { hasRoom, serveReads }: FullDiskOptions,
): Promise<ComposedCentral> {
  const opened = await openKernel(options.registry, options.journal, options.logger)
  options.checkCluster?.(opened.kernel.state)
  let stopReads: (() => Promise<void>) | undefined
  try {
    for (;;) {
      const own: Closers = []
      try {
        const composed = await composeLeader(options, opened, own)
        closers.push(...own)
        return composed
      } catch (cause) {
        await closeAll(own)
        if (!isKonorError(cause, 'KONOR_JOURNAL_FULL')) throw cause
        if (stopReads === undefined) {
          options.logger.error({ err: cause }, 'disk full; serving only reads until space is available')
          const { kernel } = opened
          const reader = readOnlyLeader(kernel, options, cause)
          stopReads = await serveReads(followerControl(reader, kernel, options))
        }
      }
      do await new Promise<void>(resolve => void options.clock.startTimer(POLL_INTERVAL_MS, resolve))
      while (!(await hasRoom()))
    }
  } finally {
    await stopReads?.()
  }
}

/** Returns a read-only leader with a fixed state that rejects every write. */
function readOnlyLeader(
  { state, position }: Pick<Awaited<ReturnType<typeof openKernel>>['kernel'], 'state' | 'position'>,
  { registry, journal }: ComposeOptions,
  cause: KonorError,
): Leader & { refusal(): KonorError } {
  const refuse = (): Promise<RecordedInput> => Promise.reject(cause)
  return {
    registry,
    view: state,
    position,
    submit: refuse,
    submitFact: refuse,
    onFolded: () => () => undefined,
    getBlob: (digest: Digest) => journal.getBlob(digest),
    refusal: () => cause,
  }
}
