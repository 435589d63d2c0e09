// Fixes the fast-check seed in the quick and the slow tier, so that a rare case cannot fail an unrelated change.
// `npm run test:full` searches for those cases.
import * as fc from 'fast-check'

if (process.env.KONOR_TEST !== 'full') fc.configureGlobal({ seed: 1 })
