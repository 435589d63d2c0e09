import { errorTable } from './error-spec.ts'

export const canonicalErrors = errorTable({
  KONOR_CBOR_UNSUPPORTED: {
    status: 422,
    exit: 2,
    retryable: false,
    title: 'A value cannot be encoded as canonical CBOR',
    help: 'Use JSON values with valid Unicode strings and at most 64 levels of nesting. Integers must be within plus or minus 2^53 - 1. NaN, infinity and -0 are not supported.',
  },
  KONOR_CBOR_MALFORMED: {
    status: 400,
    exit: 2,
    retryable: false,
    title: 'The CBOR data is malformed',
    help: 'Send one well-formed RFC 8949 item with string keys and no tags. If the data came from a stored file or the journal, that file is corrupt.',
  },
})
