import { errorTable } from './error-spec.ts'

export const sealErrors = errorTable({
  KONOR_SEAL_KEY_UNKNOWN: {
    status: 409,
    exit: 4,
    retryable: false,
    title: 'Central cannot decrypt a sealed value',
    help: "The value was sealed for a different entry, or with a key that central no longer has. Set the plaintext value again with `konor config set PATH KEY=VALUE`. After a restore, you can instead append the lines from your copy of `values.keys` to that file in central's data directory.",
  },
  KONOR_SEAL_KEY_IN_USE: {
    status: 409,
    exit: 4,
    retryable: false,
    title: 'Some values are still sealed with this key',
    help: 'Re-encrypt them with `konor seal renew --wait`. That command skips open change requests, so withdraw or publish those that the error message lists. Then remove the key.',
  },
  KONOR_SEAL_RING_FIXED: {
    status: 409,
    exit: 4,
    retryable: false,
    title: 'This central has no value key file',
    help: 'All centrals of a cluster need the same keys. Start each one with `--value-keys FILE`, using one file on shared storage.',
  },
  KONOR_SEAL_RING_DAMAGED: {
    status: 500,
    exit: 20,
    retryable: false,
    title: 'The value key file cannot be used',
    help: 'Each line must contain a timestamp and a key in the format that central writes, and only the owner may have access to the file. Restore the file from your copy, or run `chmod 600` on it.',
  },
})
