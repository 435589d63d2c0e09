import { mapInBlob } from '../../manifest/canonical-entries.ts'
import type { Withhold } from '../../links/blob-transfer.ts'
import { holdsSealed, maySeal } from '../../sealing/sealed-value.ts'

const REFUSAL = {
  code: 'KONOR_SEAL_AGENT_OLD',
  message: 'it holds sealed values, which this agent cannot open: install the version of central there',
}

/** By the bytes: a bundle is asked for in many pieces. */
const known = new WeakMap<Uint8Array, boolean>()

/** An agent that does not open sealed values would hand their text to processes, as if it were the value. */
export const whySealed: Withhold = blob => {
  const holds = known.get(blob) ?? (maySeal(blob) && holdsSealed(mapInBlob(blob)))
  known.set(blob, holds)
  return holds ? REFUSAL : undefined
}
