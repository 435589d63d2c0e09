import { errorTable } from './error-spec.ts'

export const requestErrors = errorTable({
  KONOR_REQUEST_NEEDED: {
    status: 403,
    exit: 4,
    retryable: false,
    title: 'This change requires approval',
    help: 'The Namespace requires approvals. Create a change request with `konor request create PATH KEY=VALUE --submit`, or add `--request` to your `konor apply` command. In an emergency, a Namespace admin can skip approvals and all waits with `konor config set PATH KEY=VALUE --urgent --break-glass --message TEXT`.',
  },
  KONOR_REQUEST_OWN: {
    status: 403,
    exit: 4,
    retryable: false,
    title: 'Authors cannot approve their own change request',
    help: 'Another user with the publisher role must approve it. `konor request show ID` lists the authors.',
  },
  KONOR_REQUEST_STALE: {
    status: 409,
    exit: 4,
    retryable: false,
    title: 'The change request is out of date',
    help: 'What its reviewers saw has changed. Review it with `konor request show ID`, then run `konor request submit ID`. Central compiles a new plan, which needs new approvals.',
  },
})
