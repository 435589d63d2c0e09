import { errorTable } from './error-spec.ts'

export const kernelErrors = errorTable({
  KONOR_KERNEL_INPUT_FAULTED: {
    status: 500,
    exit: 20,
    retryable: false,
    title: 'Central could not process an input',
    help: 'Processing threw an exception or exceeded its limits. Central discarded all changes from this input, and other data is not affected. Please report the error details and the journal sequence number.',
  },
  KONOR_KERNEL_FOLD_VERSION: {
    status: 503,
    exit: 20,
    retryable: false,
    title: 'The journal uses a newer fold version',
    help: 'Upgrade Konorkestra. This version does not have the logic to replay the newer journal records. To downgrade, restore the backup from before the upgrade.',
  },
  KONOR_KERNEL_DIVERGED: {
    status: 500,
    exit: 20,
    retryable: false,
    title: 'The replayed state differs from the state that the journal recorded',
    help: 'Either the binary behaves differently from the one that wrote the records, or the journal was altered. Stop central, preserve its files, and run `konor journal verify`. If verification fails, restore a backup.',
  },
})
