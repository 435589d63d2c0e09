// Runs as on a platform for which `cbor-x` has no prebuilt addon.
import process from 'node:process'
import { testDecodeVerified } from './decode-verified.test.kit.ts'

process.env['CBOR_NATIVE_ACCELERATION_DISABLED'] = 'true'
testDecodeVerified()
