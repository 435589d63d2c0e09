// Source maps take a quarter of a test process's load time, and AVA has no option to disable them. Failures in `npm
// test` therefore cite lines in build/. `npx ava FILE` cites source lines.
process.setSourceMapsEnabled(false)
