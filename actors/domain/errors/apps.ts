import { errorTable } from './error-spec.ts'

export const appsErrors = errorTable({
  KONOR_APPS_SOURCE: {
    status: 503,
    exit: 6,
    retryable: true,
    title: 'The repository cannot be read',
    help: 'Nothing was changed. Check the URL, branch and path under `repository` in the settings. Also check the token in KONTA_TOKEN or `token_file`.',
  },
  KONOR_APPS_ENGINE: {
    status: 503,
    exit: 6,
    retryable: true,
    title: 'Docker is unreachable',
    help: 'Nothing was changed. Check that `docker ps` and `docker compose version` work for the user who runs konta.',
  },
  KONOR_APPS_BUSY: {
    status: 409,
    exit: 4,
    retryable: true,
    title: 'Another konta run is in progress',
    help: 'Only one konta process can use a data directory at a time. The current run deploys the latest commit. Try again after it finishes.',
  },
  KONOR_APPS_FAILED: {
    status: 500,
    exit: 8,
    retryable: false,
    title: 'Some applications do not match the repository',
    help: 'Run `konta status` to see the reason for each application. A failed application rolls back to its last good release, if it has one.',
  },
  KONOR_APPS_SERVER_AWAY: {
    status: 503,
    exit: 6,
    retryable: true,
    title: "The application's server is unreachable",
    help: 'The server continues to run independently. Try again when `konor get nodes` shows it as alive, or run `konta` on the server.',
  },
  KONOR_APPS_UNKNOWN: {
    status: 404,
    exit: 3,
    retryable: false,
    title: 'Application or release not found',
    help: '`konta status` lists the applications. `konta history APP` lists the releases that you can roll back to.',
  },
})
