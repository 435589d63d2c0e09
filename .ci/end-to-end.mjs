// The last tier of CI: at least one test per feature against the real program. `npm run test:full` runs the rest.
//
//   source .ci/tools.sh && npm run build && node .ci/end-to-end.mjs [FEATURE…]
import { avaCommand, computingCommand, runQueue } from './run-queue.mjs'

/** Most of these tests wait for other programs, so three keep two cores busy. */
const AT_ONCE = 3

/**
 * Feature, test file without `.long.test.ts`, and title patterns. Without a pattern the whole file runs. The slowest
 * come first.
 *
 * @type {readonly (readonly [string, string, ...string[]])[]}
 */
const TESTS = [
  ['environments', 'simulations/end-to-end/manual-path'],
  ['go', 'runtime/go/modules'],
  ['go', 'agent/go/modules'],
  ['simulator', 'simulations/run/simulate-sweep'],
  ['helm', 'agent/engines/kubernetes/helm'],
  [
    'helm',
    'agent/engines/kubernetes/engines',
    'helm: creates*',
    'kubernetes: creates, *',
    'crossplane: creates*',
    'an operation uses*',
  ],
  ['argocd', 'simulations/end-to-end/argocd'],
  ['company', 'simulations/company/growth'],
  ['company', 'simulations/company/company', 'seed 1:*', 'seed 5:*', 'seed 16:*', 'seed 18:*'],
  ['kube-sync', 'agent/kube-sync/kube-sync'],
  ['kube-sync', 'agent/kube-sync/canary', 'a full quota*'],
  ['partitions', 'simulations/end-to-end/partitions', 'leader-unreachable*'],
  ['upgrades', 'simulations/end-to-end/upgrades'],
  ['guarded', 'simulations/end-to-end/failed-requests'],
  ['guarded', 'runtime/server/api/nearby-jobs'],
  ['terraform', 'agent/engines/terraform/terraform'],
  ['environments', 'simulations/end-to-end/stopping'],
  ['flags', 'agent/conformance/flags/flags'],
  ['flags', 'simulations/end-to-end/flag-commands'],
  ['templates', 'simulations/end-to-end/nginx-and-postgresql'],
  ['browser', 'simulations/browser/pages'],
  ['single-file', 'runtime/cli/install/single-file'],
  ['chart', 'simulations/end-to-end/helm-chart'],
  ['provider', 'runtime/go/terraform', 'all four resources are created*'],
  [
    'konta',
    'runtime/konta/containers',
    'touches only what changed*',
    'an unhealthy release is rolled back once*',
  ],
  ['ansible', 'agent/engines/ansible/ansible', 'ansible: creates*', 'a removal is destructive*'],
  ['terraform', 'simulations/end-to-end/adoption'],
  ...[
    'overview',
    'onboarding',
    'changes',
    'rollout',
    'on-call',
    'deployments',
    'environments',
    'flags',
    'platform',
    'daily-values',
    'statecharts',
    'undo',
    'editing',
    'every-page',
    'daily-history',
  ].map(page => ['browser', `simulations/browser/${page}`]),
  ['login', 'runtime/cli/login/login'],
  ['gossip', 'simulations/end-to-end/agents-gossip'],
  ['gossip', 'simulations/end-to-end/peer-last-good'],
  ['templates', 'simulations/end-to-end/templates'],
  ['promotion', 'simulations/end-to-end/promotion'],
  ['secrets', 'runtime/cli/secret-references'],
  ['waves', 'simulations/end-to-end/waves'],
  ['drift', 'simulations/end-to-end/drift'],
  ['git', 'runtime/cli/configuration-from-git'],
  ['openapi', 'runtime/cli/documented-responses'],
  ['templates', 'agent/run/templates/quoting-filters'],
  ['install', 'runtime/cli/install/install-agent'],
  ['secrets', 'agent/run/secrets/vault-resolver'],
  ['secrets', 'runtime/cli/services/vault-services'],
]

const requested = process.argv.slice(2)
const unknown = requested.find(name => !TESTS.some(([feature]) => feature === name))
if (unknown !== undefined) {
  console.error(
    `Unknown feature ${unknown}. Choose from: ${[...new Set(TESTS.map(([one]) => one))].join(' ')}`,
  )
  process.exit(2)
}
const chosen = TESTS.filter(([feature]) => requested.length === 0 || requested.includes(feature))
const programs = chosen
  .filter(([feature]) => feature !== 'simulator')
  .map(([feature, file, ...titles]) => ({
    name: `${feature}: ${file}`,
    command: avaCommand(`${file}.long.test.js`, ['--timeout=10m', ...titles.map(one => `--match=${one}`)]),
  }))
// The simulator never waits, so it runs beside the others and uses the CPU time that they leave.
const simulations = chosen
  .filter(([feature]) => feature === 'simulator')
  .map(([feature, file]) => ({
    name: `${feature}: ${file}`,
    command: computingCommand(`${file}.long.test.js`, 5),
  }))
const failed = await Promise.all([runQueue(programs, AT_ONCE), runQueue(simulations, 1)])
if (failed.flat().length > 0) process.exitCode = 1
