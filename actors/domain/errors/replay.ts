import { errorTable } from './error-spec.ts'

export const replayErrors = errorTable({
  KONOR_REPLAY_BEYOND_HEAD: {
    status: 404,
    exit: 3,
    retryable: false,
    title: 'The sequence number is beyond the end of the journal',
    help: 'Use a sequence number up to the last record, which the error message shows. A restored journal ends at the last record of its backup.',
  },
  KONOR_REPLAY_TOO_LONG: {
    status: 422,
    exit: 2,
    retryable: false,
    title: 'The requested point is too far from a checkpoint',
    help: 'A running central limits the number of records that it replays for one request. Create a backup with `konor backup`, then run `konor replay BACKUP --until SEQ`, which has no limit.',
  },
  KONOR_REPLAY_BUSY: {
    status: 429,
    exit: 4,
    retryable: true,
    title: 'Too many replays are running',
    help: 'Central limits the number of concurrent replays. Try again later, or replay a backup with `konor replay`.',
  },
  KONOR_REPLAY_STOPPED: {
    status: 503,
    exit: 6,
    retryable: true,
    title: 'The replay was interrupted',
    help: 'Central is stopping, or the client disconnected. Nothing was changed. Try again.',
  },
})
