import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { RECEIPT_KEPT_MS } from '../../actors/caller/statechart.ts'
import { VERSIONS_KEPT_MAX } from '../../actors/configset/statechart.ts'
import { REVISIONS_KEPT_MAX } from '../../actors/group/revisions.ts'
import { JOBS_KEPT_MAX } from '../../actors/job/statechart.ts'
import { TOKEN_USES_MAX } from '../../actors/token/statechart.ts'
import { NAME_LENGTH_MAX, PATH_LENGTH_MAX } from '../../actors/domain/names.ts'
import { GROUPS_MAX } from '../../agent/groups/group-runtime.ts'
import { CONNECTIONS_MAX as PROCESS_CONNECTIONS_MAX } from '../../agent/socket/socket-limits.ts'
import { RUNNER_LEASE_MS } from '../../runtime/platform/deployments/controllers/dispatcher.ts'
import { CONNECTIONS_MAX as LINKS_MAX } from '../../runtime/server/central/link-host/link-host-options.ts'
import { TOKEN_EXPIRES_MS } from '../../runtime/server/central/writes/token-writes.ts'
import * as rest from '../../runtime/core/contract/rest-terms.ts'
import { SET_GROUPS_MAX } from '../../runtime/core/leader/prepare/checks/job-limits.ts'
import { REPLACEMENTS_MAX } from '../../runtime/core/leader/prepare/versions/busy-keys.ts'
import { JOBS_OPEN_MAX } from '../../runtime/core/leader/commands/declare.ts'
import { OFFER_BYTES_MAX, OFFER_FILES_MAX } from '../../runtime/platform/offers/kind.ts'
import { PLAN_TIMEOUT_MS } from '../../runtime/network/links/runner-protocol.ts'
import * as manifest from '../../runtime/core/manifest/manifest-bounds.ts'
import { findProjectRoot } from './project-files.ts'
import { OVERRIDES_MAX, VARIANTS_MAX } from '../../actors/domain/layering.ts'

const count = (value: number): string => value.toLocaleString('en')
const mebibytes = (sizeBytes: number): string => `${sizeBytes / 2 ** 20} MiB`
const minutes = (ms: number): string => `${ms / 60_000} min`
const hours = (ms: number): string => `${ms / 3_600_000} h`

/** The first two cells of the most important rows. */
const ROWS: Readonly<Record<string, string>> = {
  'Keys per ConfigSet': count(manifest.ENTRIES_MAX),
  'Files per [folder](../guides/develop/folders.md)': count(manifest.ENTRIES_MAX),
  'Keys per bundle': count(manifest.BUNDLE_KEYS_MAX),
  'Size of a ConfigSet or bundle': mebibytes(manifest.BUNDLE_BYTES_MAX),
  'Nesting depth of a value': count(manifest.VALUE_DEPTH_MAX),
  'Length of a name': count(NAME_LENGTH_MAX),
  'Length of a path': count(PATH_LENGTH_MAX),
  'ConfigSets per group': count(manifest.GROUP_SETS_MAX),
  'Overrides per group': count(OVERRIDES_MAX),
  'Variants per group': count(VARIANTS_MAX),
  'Groups per ConfigSet': count(SET_GROUPS_MAX),
  'Total size of the manifests in one job': mebibytes(manifest.MANIFEST_BYTES_MAX),
  'Documents per job': count(manifest.SUBMITTED_DOCUMENTS_MAX),
  'New or changed documents per job': count(manifest.DOCUMENTS_MAX),
  'Unfinished jobs': count(JOBS_OPEN_MAX),
  'Replacements of one rollout in a row': count(REPLACEMENTS_MAX),
  'Agent connections per central': count(LINKS_MAX),
  'Groups per node': count(GROUPS_MAX),
  'Uses of one join token': count(TOKEN_USES_MAX),
  'Process connections per agent': count(PROCESS_CONNECTIONS_MAX),
  'Request body': mebibytes(rest.BODY_BYTES_MAX),
  'Requests per second, per API key': count(rest.RATE_LIMIT_PER_SECOND_DEFAULT),
  'Items per page': count(rest.PAGE_ITEMS_MAX),
  'Files per offer': count(OFFER_FILES_MAX),
  "Size of an offer's files": mebibytes(OFFER_BYTES_MAX),
  'Size of an uploaded engine state': mebibytes(rest.ENGINE_STATE_BYTES_MAX),
  'Default join token lifetime': hours(TOKEN_EXPIRES_MS),
  'Engine plan': minutes(PLAN_TIMEOUT_MS),
  'Unreachable runner': minutes(RUNNER_LEASE_MS),
  'Versions per ConfigSet': count(VERSIONS_KEPT_MAX),
  'Revisions per group': count(REVISIONS_KEPT_MAX),
  'Finished jobs': count(JOBS_KEPT_MAX),
  'Idempotency keys': hours(RECEIPT_KEPT_MS),
}

test('the limits page matches the constants in the code', t => {
  const page = readFileSync(join(findProjectRoot(), 'docs/reference/limits.md'), 'utf8')
  const documented = new Map(
    [...page.matchAll(/^\| ([^|]+) \| ([^|]+) \|/gm)].map(([, limit, value]) => [limit, value]),
  )
  for (const [limit, value] of Object.entries(ROWS)) t.is(documented.get(limit), value, limit)
})
