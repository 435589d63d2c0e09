// AVA's configuration for a file of the slow tier: `ava --config=.ci/slow.config.mjs FILE`.
import { SHORT_LIVED } from './everyday.config.mjs'

// AVA reads the default export. It would otherwise search the whole build for tests.
// oxlint-disable-next-line import/no-default-export
export default { ...SHORT_LIVED, files: process.argv.filter(arg => arg.endsWith('.test.js')) }
