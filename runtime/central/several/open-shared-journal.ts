import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { unfinishedCopy } from '../../journal/copy-journal.ts'
import type { JetStreamLogService } from '../../journal/jetstream/jetstream-log-service.ts'
import { StreamJournal } from '../../journal/stream/stream-journal.ts'
import type { Closers } from '../compose-options.ts'
import type { CentralOptions } from '../start-central.ts'

/**
 * The journal on a log service, if a central may start on it. Throws `KONOR_JOURNAL_UNFINISHED_COPY`, and
 * `KONOR_CLI_USAGE` when history is to be dropped from a log that forbids it.
 */
export async function openSharedJournal(
  service: JetStreamLogService,
  { clock, random, logger, faults, keepHistoryMs }: CentralOptions,
  closers: Closers,
): Promise<StreamJournal> {
  const journal = new StreamJournal({ service, clock, random, logger, faults })
  closers.push(() => journal.close())
  if (await journal.isUnfinishedCopy()) throw unfinishedCopy('on NATS')
  if (keepHistoryMs === undefined || service.canCut) return journal
  throw new KonorError(
    'KONOR_CLI_USAGE',
    '--keep-history: the stream of this journal has deny_purge, as earlier versions made it, and NATS never lifts that',
    {
      help: 'Leave `--keep-history` out, or move the journal to a new stream: stop the centrals, `konor journal copy nats://… DIR`, `konor journal copy DIR nats://… --journal-name NEW`, and start them with `--journal-name NEW`, the first one once with `--take-over`.',
    },
  )
}
