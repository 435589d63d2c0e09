import test, { type ExecutionContext } from 'ava'

/** A test that only `npm run test:full` plays: it takes long, and something quicker watches the same every day. */
export const testInFull: (title: string, play: (t: ExecutionContext) => void | Promise<void>) => void =
  process.env['KONOR_TEST'] === 'full' ? test : () => {}
