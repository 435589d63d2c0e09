import { X509Certificate } from 'node:crypto'

export interface Validity {
  readonly fromMs: number
  readonly untilMs: number
}

/** Returns the validity period of the first certificate in PEM or DER data. In a chain, that is the holder's own. */
export function validityOf(certificate: string | Uint8Array): Validity {
  const { validFrom, validTo } = new X509Certificate(certificate)
  return { fromMs: Date.parse(validFrom), untilMs: Date.parse(validTo) }
}
