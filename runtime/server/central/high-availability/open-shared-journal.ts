import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { unfinishedCopy } from '../../../journal/copy-journal.ts'
import type { JetStreamLogService } from '../../../journal/jetstream/jetstream-log-service.ts'
import { StreamJournal } from '../../../journal/stream/stream-journal.ts'
import type { Closers } from '../compose-options.ts'
import type { CentralOptions } from '../start-central.ts'

/**
 * Opens the journal on a log service. Throws `KONOR_JOURNAL_UNFINISHED_COPY`, or `KONOR_CLI_USAGE` if retention is set
 * on a log that forbids deletion.
 */
export async function openSharedJournal(
  service: JetStreamLogService,
  { clock, random, logger, faults, keepHistoryMs }: CentralOptions,
  closers: Closers,
): Promise<StreamJournal> {
  const journal = new StreamJournal({ service, clock, random, logger, faults })
  closers.push(() => journal.close())
  if (await journal.isUnfinishedCopy()) throw unfinishedCopy('on NATS')
  if (keepHistoryMs === undefined || service.canTruncate) return journal
  throw new KonorError(
    'KONOR_CLI_USAGE',
    "cannot use --keep-history: an earlier version created the journal's stream with deny_purge, which NATS cannot remove",
    {
      help: 'Omit `--keep-history`, or move the journal to a new stream. To move it, stop the centrals. Run `konor journal copy nats://… DIR`, then `konor journal copy DIR nats://… --journal-name NEW`. Start the centrals with `--journal-name NEW`, and add `--take-over` once for the first one.',
    },
  )
}
