// Reading source maps is a quarter of the time that a process of `npm test` takes to load, and AVA has no option against
// it. So a failure names lines in build/; `npx ava FILE` names those of the source.
process.setSourceMapsEnabled(false)
