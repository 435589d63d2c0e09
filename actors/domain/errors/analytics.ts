import { errorTable } from './error-spec.ts'

export const analyticsErrors = errorTable({
  KONOR_ANALYTICS_STORE: {
    status: 500,
    exit: 20,
    retryable: true,
    title: 'Central cannot store the health history',
    help: 'Check the disk and the permissions of `analytics.db` in the data directory. The file contains no cluster state, so you can delete it while central is stopped.',
  },
  KONOR_ANALYTICS_WEBHOOK: {
    status: 502,
    exit: 1,
    retryable: true,
    title: 'A webhook did not accept an alert',
    help: "Check the receiver's response. It must return a 2xx status within 10 seconds. Central does not follow redirects, and retries the notification for about an hour.",
  },
  KONOR_ANALYTICS_WEBHOOK_GONE: {
    status: 410,
    exit: 20,
    retryable: false,
    title: 'The webhook for an alert is no longer available',
    help: 'Central was started without this webhook, or the receiver returned 410 or another permanent error. To resume notifications, check --alert-webhook or --alert-receivers and restart central.',
  },
})
