// The conformance tests, with the prebuilt addon of `cbor-x` if it is installed.
import { testDecodeVerified } from './decode-verified.test.kit.ts'

testDecodeVerified()
