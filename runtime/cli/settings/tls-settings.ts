import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createSecureContext } from 'node:tls'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { unreadableFile } from '../../../actors/vocabulary/errors/unreadable-file.ts'
import type { TlsFiles, TlsPair } from '../../api/renew-certificate.ts'
import type { Reloads } from '../../ports/reloads.ts'
import type { Settings } from './resolve-settings.ts'

/** The certificate and the key of REST, checked; undefined where it speaks no TLS. */
export function tlsSettings(settings: Settings, reloads: Reloads): TlsFiles | undefined {
  const [cert, key] = [settings.text('tls-cert'), settings.text('tls-key')]
  if (cert === undefined && key === undefined) return undefined
  if (cert === undefined || key === undefined)
    throw new KonorError('KONOR_CLI_USAGE', '--tls-cert and --tls-key belong together')
  const reread = (): TlsPair => readPair(cert, key)
  return { ...reread(), reread, reloads }
}

function readPair(certFile: string, keyFile: string): TlsPair {
  const pair = { cert: readPem(certFile), key: readPem(keyFile) }
  try {
    createSecureContext(pair)
    // OpenSSL takes a key of another algorithm as that of a second certificate, and then fails every handshake.
    if (!new X509Certificate(pair.cert).checkPrivateKey(createPrivateKey(pair.key)))
      throw new Error('the key is not that of the certificate')
    return pair
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    const message = `--tls-cert ${certFile}, --tls-key ${keyFile}: not a pair in PEM: ${why}`
    throw new KonorError('KONOR_CLI_USAGE', message, { cause })
  }
}

function readPem(file: string): Buffer {
  try {
    return readFileSync(file)
  } catch (cause) {
    throw unreadableFile(`cannot read ${file}`, cause)
  }
}
