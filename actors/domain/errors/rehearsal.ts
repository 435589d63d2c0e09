import { errorTable } from './error-spec.ts'

export const rehearsalErrors = errorTable({
  KONOR_REHEARSAL_TOO_LARGE: {
    status: 422,
    exit: 2,
    retryable: false,
    title: 'The rehearsal is too large',
    help: 'The error details show the limit. Use fewer seeds, or rehearse a smaller cluster offline with `--nodes N`.',
  },
  KONOR_REHEARSAL_BUSY: {
    status: 429,
    exit: 4,
    retryable: true,
    title: 'A rehearsal is already running',
    help: 'Central limits the number of concurrent rehearsals. Wait for the current one, cancel it with `DELETE /api/v1/rehearsals/{id}`, or rehearse offline with `--nodes N`.',
  },
  KONOR_REHEARSAL_UNAVAILABLE: {
    status: 503,
    exit: 6,
    retryable: false,
    title: 'This central does not support rehearsals',
    help: 'Central was started without the simulator. Rehearse offline with `konor rehearse -f FILE --nodes N`.',
  },
  KONOR_REHEARSAL_NOTHING: {
    status: 422,
    exit: 2,
    retryable: false,
    title: 'Nothing to rehearse',
    help: 'The manifests do not change any group that has nodes. Run `konor diff -f FILE` to see what they change.',
  },
  KONOR_REHEARSAL_NO_PROCESS: {
    status: 422,
    exit: 2,
    retryable: false,
    title: 'The rehearsal has no processes to reject or delay the change',
    help: "`--reject` and `--slow` need processes, or every run would pass. Start the group's processes with an SDK or `konor run`, and check them with `konor describe group NAME`. You can also rehearse offline with `--nodes N --processes 1`, or omit both flags.",
  },
  KONOR_REHEARSAL_STRIKE: {
    status: 422,
    exit: 2,
    retryable: false,
    title: 'An injected fault has no target',
    help: 'Specify a live node in a group that the change affects. `konor describe group NAME` lists the nodes. With `--nodes N`, the nodes are named n1, n2 and so on.',
  },
  KONOR_REHEARSAL_WORKER: {
    status: 500,
    exit: 20,
    retryable: false,
    title: 'The rehearsal did not finish',
    help: 'Its worker thread exited, probably because it ran out of memory or time. Use fewer nodes or seeds. If one seed always fails, please report that seed.',
  },
})
