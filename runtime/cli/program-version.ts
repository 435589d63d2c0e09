import { existsSync, readFileSync } from 'node:fs'

/** Returns the version that `npm run build` recorded: `0.2.0` for a release, otherwise `0.2.0+COMMIT`. */
export function programVersion(): string {
  const versionFile = new URL('../../version.json', import.meta.url)
  // A compiler-only build records no version.
  return existsSync(versionFile) ? versionIn(versionFile) : `${releaseVersion()}+unknown`
}

/** Returns the version in `package.json`. All commits that lead up to a release share it. */
export function releaseVersion(): string {
  return versionIn(new URL('../../../package.json', import.meta.url))
}

function versionIn(file: URL): string {
  return (JSON.parse(readFileSync(file, 'utf8')) as { readonly version: string }).version
}
