import test, { type ExecutionContext } from 'ava'

/**
 * Declares a slow test that runs only under `npm run test:full`. A faster test covers the same behaviour by default.
 */
export const testInFull: (title: string, play: (t: ExecutionContext) => void | Promise<void>) => void =
  process.env['KONOR_TEST'] === 'full' ? test : () => {}
