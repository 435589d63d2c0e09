import { errorTable } from './error-spec.ts'

export const sourceErrors = errorTable({
  KONOR_SOURCE_OWNS: {
    status: 409,
    exit: 4,
    retryable: false,
    title: 'The document belongs to a source',
    help: 'Change its file, then `konor source sync NAME`. After `konor delete source NAME` its documents stay, and can be edited by hand.',
  },
  KONOR_SOURCE_UNREADABLE: {
    status: 503,
    exit: 6,
    retryable: true,
    title: 'The source cannot be read',
    help: 'What was read before stays. Check `url`, `branch`, `path` and `tokenFile` in `konor describe source NAME`: they are used on the machine of the central that leads.',
  },
  KONOR_SOURCE_PARTIAL: {
    status: 422,
    exit: 8,
    retryable: false,
    title: 'Not everything is as the source says',
    help: 'All else was taken. `konor describe source NAME` names what was not: bad files with their lines, or documents that stay and why.',
  },
})
