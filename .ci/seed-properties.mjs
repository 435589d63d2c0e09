// What `npm test` draws at random is the same each time, so that a rare case does not fail a change that has no part
// in it. `npm run test:full` looks for those.
import fc from 'fast-check'

fc.configureGlobal({ seed: 1 })
