import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Control } from '../../core/contract/control.ts'
import type { Leader, Recorded } from '../../core/leader/leader.ts'
import { openKernel } from '../../core/leader/open-kernel.ts'
import { closeAll, type Closers, type ComposeOptions } from './compose-options.ts'
import { type ComposedCentral, composeLeader } from './compose-central.ts'
import { followerControl } from './follower-control.ts'

const LOOK_EVERY_MS = 2_000

export interface RoomOptions {
  /** Whether there is room for the first records. */
  hasRoom(): Promise<boolean>
  /** Opens the doors for people with a control that reads alone. Resolves to what closes them. */
  serveReads(control: Control): Promise<() => Promise<void>>
}

/**
 * As `composeCentral`. A central begins with a record, and on a full disk there is no room for one: it answers
 * reads then, refuses writes (`KONOR_JOURNAL_FULL`), speaks to no agent, and leads as soon as there is room.
 */
export async function leadWithRoom(
  options: ComposeOptions,
  closers: Closers,
  { hasRoom, serveReads }: RoomOptions,
): Promise<ComposedCentral> {
  const opened = await openKernel(options.registry, options.journal, options.logger)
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
          const reader = restingLeader(kernel, options, cause)
          stopReads = await serveReads(followerControl(reader, kernel, options))
        }
      }
      do await new Promise<void>(resolve => void options.clock.startTimer(LOOK_EVERY_MS, resolve))
      while (!(await hasRoom()))
    }
  } finally {
    await stopReads?.()
  }
}

/** A leader for reads alone: its state stands still, and it refuses every write. */
function restingLeader(
  { state, position }: Pick<Awaited<ReturnType<typeof openKernel>>['kernel'], 'state' | 'position'>,
  { registry, journal }: ComposeOptions,
  cause: KonorError,
): Leader & { refusal(): KonorError } {
  const refuse = (): Promise<Recorded> => Promise.reject(cause)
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
