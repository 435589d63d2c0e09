import { existsSync, readFileSync } from 'node:fs'

/** What this build is: `0.2.0` for a release, otherwise `0.2.0+COMMIT`, as `npm run build` noted it. */
export function programVersion(): string {
  const noted = new URL('../../version.json', import.meta.url)
  // The compiler alone notes nothing.
  return existsSync(noted) ? versionIn(noted) : `${releaseVersion()}+unknown`
}

/** The version in the package that this file was installed with: the same for all commits towards one release. */
export function releaseVersion(): string {
  return versionIn(new URL('../../../package.json', import.meta.url))
}

function versionIn(file: URL): string {
  return (JSON.parse(readFileSync(file, 'utf8')) as { readonly version: string }).version
}
