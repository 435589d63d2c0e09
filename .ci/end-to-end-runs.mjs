// The place of each long test in CI's queue. A test that this file does not name runs last.

/**
 * A feature, a test file without `.long.test.ts`, and title patterns. Without a pattern the whole file runs.
 *
 * @typedef {readonly [string, string, ...string[]]} Row
 */

/**
 * These cover the five promises, and always run.
 *
 * @type {readonly Row[]}
 */
export const GATE = [
  ['first-service', 'simulations/end-to-end/manual-path'],
  ['git', 'simulations/end-to-end/production-example'],
  ['waves', 'simulations/end-to-end/waves'],
  ['guarded', 'simulations/end-to-end/failed-requests'],
  ['environments', 'simulations/end-to-end/stopping'],
  ['drift', 'simulations/end-to-end/drift'],
  ['partitions', 'simulations/end-to-end/partitions', 'leader-unreachable*'],
  ['promises', 'simulations/company/company', 'seed 1:*'],
]

/**
 * At least one test per feature against the real program.
 *
 * @type {readonly Row[]}
 */
export const RING = [
  ['environments', 'simulations/end-to-end/sdk-tutorial'],
  ['join', 'simulations/end-to-end/container-restarts'],
  ['join', 'simulations/end-to-end/first-service-containers'],
  ['platforms', 'simulations/end-to-end/platforms'],
  ['demo', 'simulations/browser/demo'],
  ['doctor', 'simulations/doctor/real-servers'],
  ['join', 'runtime/cli/join/run-joined'],
  ['access-log', 'simulations/end-to-end/nginx-tutorial'],
  ['go', 'runtime/go/modules'],
  ['go', 'agent/go/modules'],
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
  ['git', 'simulations/end-to-end/git-outage'],
  ['kube-sync', 'agent/kube-sync/kube-sync'],
  ['kube-sync', 'agent/kube-sync/canary', 'a full quota*'],
  [
    'kube-sync',
    'agent/kube-sync/follow',
    'a bad edit*',
    'a kill switch*',
    'a deploy that*',
    'an edit waits*',
  ],
  ['kube-sync', 'agent/kube-sync/upgrade-hold'],
  ['upgrades', 'simulations/end-to-end/upgrades'],
  ['upgrades', 'simulations/end-to-end/running-upgrade'],
  ['restore', 'runtime/cli/second-central', 'a frozen takeover*'],
  ['guarded', 'simulations/end-to-end/metric-recipes'],
  ['guarded', 'runtime/server/api/nearby-jobs'],
  ['terraform', 'agent/engines/terraform/terraform'],
  ['flags', 'agent/conformance/flags/flags'],
  ['flags', 'simulations/end-to-end/flag-commands'],
  ['templates', 'simulations/end-to-end/nginx-and-postgresql'],
  ['browser', 'simulations/browser/pages'],
  ['single-file', 'runtime/cli/install/single-file'],
  ['chart', 'simulations/end-to-end/helm-chart'],
  ['chart', 'simulations/end-to-end/chart-production'],
  ['chart', 'simulations/end-to-end/helm-setup'],
  ['provider', 'runtime/go/terraform', 'all four resources are created*'],
  [
    'konta',
    'runtime/konta/containers',
    'a commit is deployed*',
    'touches only what changed*',
    'an unhealthy release is rolled back once*',
    'a failed release names its unset variables*',
  ],
  ['ansible', 'agent/engines/ansible/ansible', 'ansible: creates*', 'a removal is destructive*'],
  ['ansible', 'agent/engines/ansible/bastion', '*a bastion*'],
  ['terraform', 'simulations/end-to-end/adoption'],
  ...[
    'overview',
    'onboarding',
    'late-responses',
    'changes',
    'rollout',
    'rollout-card',
    'live',
    'on-call',
    'deployments',
    'environments',
    'flags',
    'confirmations',
    'platform',
    'daily-values',
    'statecharts',
    'undo',
    'editing',
    'unsent-edits',
    'secrets-and-requests',
    'every-page',
    'daily-history',
    'protection',
    'intended-failures',
    'compose-app',
  ].map(page => ['browser', `simulations/browser/${page}`]),
  ['simulator', 'simulations/run/simulate-sweep'],
  ['company', 'simulations/company/growth'],
  ['company', 'simulations/company/company', 'seed 5:*', 'seed 16:*', 'seed 18:*'],
  ['doctor', 'simulations/doctor/doctor'],
  ['login', 'runtime/cli/login/login'],
  ['gossip', 'simulations/end-to-end/agents-gossip'],
  ['gossip', 'simulations/end-to-end/peer-last-good'],
  ['templates', 'simulations/end-to-end/templates'],
  ['promotion', 'simulations/end-to-end/promotion'],
  ['workers', 'simulations/end-to-end/worker-recipes'],
  ['secrets', 'runtime/cli/secret-references'],
  ['git', 'runtime/cli/configuration-from-git'],
  ['openapi', 'runtime/cli/documented-responses'],
  ['templates', 'agent/run/templates/quoting-filters'],
  ['install', 'runtime/cli/install/install-agent'],
  ['secrets', 'agent/run/secrets/vault-resolver'],
  ['secrets', 'runtime/cli/services/vault-services'],
]

/** Only `npm run test:full` runs these. They need cgroup v1, or a program that `.ci/tools.sh` cannot install. */
export const NOT_IN_CI = [
  'agent/engines/kubernetes/crossplane',
  'agent/engines/pulumi/pulumi',
  'simulations/end-to-end/daemon-recipes',
  'simulations/end-to-end/debian-packages',
  'simulations/end-to-end/pods',
]
