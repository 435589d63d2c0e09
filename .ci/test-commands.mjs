// The command that runs one test file. Each file is given relative to `build`.

/** These files use virtual time or none, so a failure does not depend on the machine. */
const SIMULATIONS = [
  /^simulations\/(checkers|cluster|company|drills|faults|fork|gossip|planted-bugs|rehearsal|run|scenarios|world)\//,
  /^simulations\/doctor\/doctor\./,
  /^runtime\/core\/(kernel|leader(?!\/prepare)|model-checker)\//,
  /^(actors|runtime\/network\/gossip\/(core|wire))\//,
  /(?<!two-teams)\.laws\.(slow\.)?test|journal\/(damage|delta)|link-codec|controllers\/references|judge-liveness/,
]

/** Simulations allocate many short-lived objects. A mass join of 2,000 members fills the default heap of 4 GB. */
const SIMULATION_FLAGS = [
  '--timeout=3h',
  '--node-arguments=--max-semi-space-size=64 --single-threaded-gc --max-old-space-size=12288',
]

const NEEDS_PACKAGES =
  /\/(daemon-recipes|debian-packages|first-service-containers|platforms|pods|single-file)\.long\./
const NEEDS_DOCKER = /^(runtime\/konta\/.*|simulations\/browser\/compose-app|.*-containers)\.long\./

/** @param {string} file */
export function isSimulation(file) {
  return SIMULATIONS.some(pattern => pattern.test(file))
}

/**
 * Returns the scripts that provide the packages and the Docker engine that a file needs.
 *
 * @param {string} file
 */
export function wrappersOf(file) {
  return [
    ...(NEEDS_PACKAGES.test(file) ? ['.ci/with-packages'] : []),
    ...(NEEDS_DOCKER.test(file) ? ['.ci/with-docker'] : []),
  ]
}

/**
 * @param {string} file
 * @param {readonly string[]} flags
 */
export function longCommand(file, flags = []) {
  const own = isSimulation(file) ? SIMULATION_FLAGS : ['--timeout=20m']
  return [...wrappersOf(file), 'node_modules/.bin/ava', `build/${file}`, ...own, ...flags]
}

/** @param {string} file */
export function slowCommand(file) {
  return ['node_modules/.bin/ava', '--config=.ci/slow.config.mjs', `build/${file}`]
}
