import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export interface SelfSigned {
  readonly certFile: string
  readonly keyFile: string
  readonly cert: Buffer
  readonly key: Buffer
}

/** Creates a self-signed certificate that is valid for `days`. Overwrites an earlier one with the same name. */
export function selfSigned(openssl: string, directory: string, name = 'localhost', days = 1): SelfSigned {
  const certFile = join(directory, `${name}.cert.pem`)
  const keyFile = join(directory, `${name}.key.pem`)
  const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes']
  const files = ['-keyout', keyFile, '-out', certFile]
  const subject = [
    '-days',
    String(days),
    '-subj',
    `/CN=${name}`,
    '-addext',
    `subjectAltName=DNS:${name},IP:127.0.0.1`,
  ]
  execFileSync(openssl, ['req', '-x509', ...curve, ...files, ...subject], { stdio: 'ignore' })
  return { certFile, keyFile, cert: readFileSync(certFile), key: readFileSync(keyFile) }
}
