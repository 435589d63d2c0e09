import { errorTable } from './error-spec.ts'

export const requestErrors = errorTable({
  KONOR_REQUEST_NEEDED: {
    status: 403,
    exit: 4,
    retryable: false,
    title: 'Others have to agree to this change',
    help: 'The Namespace requires approvals. Create a request with `konor request create PATH KEY=VALUE --submit`, or with `-f FILE` for manifests. In an emergency its admins can publish a request without approvals: `konor request publish ID --break-glass REASON`.',
  },
  KONOR_REQUEST_OWN: {
    status: 403,
    exit: 4,
    retryable: false,
    title: 'Nobody approves what they wrote',
    help: 'Ask somebody else who may publish there. `konor request show ID` names the authors.',
  },
  KONOR_REQUEST_STALE: {
    status: 409,
    exit: 4,
    retryable: false,
    title: 'What the request was made from has moved',
    help: 'Look at it again with `konor request show ID`, then `konor request submit ID`: it is compiled anew, and approved anew.',
  },
})
