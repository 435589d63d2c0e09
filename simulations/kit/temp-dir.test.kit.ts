import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TeardownContext } from './teardown-context.test.kit.ts'

/**
 * Creates an empty directory for this test. The path is short because Unix socket paths are limited to about 100
 * bytes.
 */
export function tempDir(t: TeardownContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'konor-'))
  t.teardown(() => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }))
  return directory
}
