import { errorTable } from './error-spec.ts'

export const sourceErrors = errorTable({
  KONOR_SOURCE_OWNS: {
    status: 409,
    exit: 4,
    retryable: false,
    title: 'The resource is managed by a source',
    help: 'Edit its file in the source, then run `konor source sync NAME`. To manage the resources manually, run `konor delete source NAME`, which does not delete them.',
  },
  KONOR_SOURCE_UNREADABLE: {
    status: 503,
    exit: 6,
    retryable: true,
    title: 'Central cannot read the source',
    help: "Resources from earlier syncs are unchanged. Check `url`, `branch`, `path` and `tokenFile` in `konor describe source NAME`. These settings must work on the leader's machine.",
  },
  KONOR_SOURCE_PARTIAL: {
    status: 422,
    exit: 8,
    retryable: false,
    title: 'The source was only partly synced',
    help: 'Run `konor describe source NAME` to see the invalid files and the resources that could not be deleted. Central applied all other changes.',
  },
})
