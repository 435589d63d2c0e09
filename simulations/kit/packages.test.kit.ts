import { readdirSync } from 'node:fs'
import { join } from 'node:path'

/** The folder with the npm package, the single file, the Debian packages and the images. Tests only read it. */
export const PACKAGES_FOLDER = process.env['KONOR_TEST_PACKAGES'] ?? ''

/** The reason to skip a test of those files, or undefined if they exist. */
export const missingPackages =
  PACKAGES_FOLDER === '' ? 'Run this file in `.ci/with-packages`, on Debian or Ubuntu.' : undefined

export function packageFile(pattern: RegExp): string {
  const name = readdirSync(PACKAGES_FOLDER).find(one => pattern.test(one))
  if (name === undefined) throw new Error(`No file in ${PACKAGES_FOLDER} matches ${pattern}.`)
  return join(PACKAGES_FOLDER, name)
}
