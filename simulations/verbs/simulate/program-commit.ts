import { programVersion } from '../../../runtime/cli/program-version.ts'

/** What was run: the commit that was built, or the version where the build names none. */
export function programCommit(): string {
  const version = programVersion()
  return /\+([0-9a-f]+(?:\.changed)?)$/.exec(version)?.[1] ?? `v${version}`
}
