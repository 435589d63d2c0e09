// Repeats the tests of `decodeVerified` as on a platform for which `cbor-x` has no prebuilt addon.
import process from 'node:process'

process.env['CBOR_NATIVE_ACCELERATION_DISABLED'] = 'true'
await import('./decode-verified.test.ts')
