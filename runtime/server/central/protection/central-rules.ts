// Judges the items of the production checklist that central can know.

import type { CentralCode } from '../../../core/contract/protection-codes.ts'
import { declaredDocuments, isStrict } from '../../../core/governance/access.ts'
import { isRootKey } from '../../../core/governance/user.ts'
import { contextOf, isInState, liveContexts } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { freezeOf } from '../../../core/leader/state-queries.ts'
import { formatNames } from '../../../lib/text/format-names.ts'
import { type GroupFilter, matchesGroup } from '../../../monitoring/notifications/alerts/group-filter.ts'
import type { Verdict } from './group-facts.ts'

const WEEK_MS = 7 * 86_400_000
const RECENT_JOBS_MAX = 20
const SCRAPE_GAP_MS_MAX = 600_000
const NAMES_MAX = 3
const CLUSTER_ALERTS: readonly string[] = ['lost-central', 'log-storage', 'log-replicas']

/** The settings of one central, and what it has observed since its start. */
export interface CentralSetup {
  readonly receivers: readonly { readonly name: string; readonly groups: GroupFilter }[]
  /** A webhook gets every alert. */
  readonly hasWebhook: boolean
  /** Central or a proxy in front of it serves HTTPS. */
  readonly hasTls: boolean
  readonly hasAuditLog: boolean
  readonly hasLabel: boolean
  readonly hasRetention: boolean
  readonly hasDnsName: boolean
  readonly isTakeover: boolean
  /** The time since `/metrics` was last read, or since the start. */
  readonly unscrapedMs: number
  /** Set if the journal is on NATS, where central knows of no backups. */
  readonly nats?: { readonly hasTls: boolean; readonly hasCredentials: boolean }
  readonly hasBackup: boolean
  readonly dataDir: string
  /** The summary of each condition that would raise an alert now, by alert kind. */
  readonly problems: ReadonlyMap<string, string>
}

export interface CentralFacts extends CentralSetup {
  readonly view: StateView
  readonly wallMs: number
  /** The values that look like secrets and are not sealed. */
  readonly plainSecrets: readonly { readonly path: string; readonly key: string }[]
}

type CentralRule = (facts: CentralFacts) => Verdict | false | undefined

const warn = (text: string, fix: string): Verdict => ({ level: 'warn', text, fix })
const note = (text: string, fix: string): Verdict => ({ level: 'note', text, fix })
const setting = (line: string): string => `${line} # under up: in central's konor.yaml`

export const CENTRAL_RULES: Readonly<Record<CentralCode, CentralRule>> = {
  'no-receiver': ({ view, receivers, hasWebhook }) => {
    if (receivers.length === 0 && !hasWebhook)
      return warn('alerts have no receiver', setting('alert-receivers: /etc/konor/receivers.yaml'))
    const names = liveContexts(view.list('group')).map(({ name }) => name)
    const unmatched = names.filter(name => !receivers.some(({ groups }) => matchesGroup(groups, name)))
    if (unmatched.length > 0 && !hasWebhook)
      return warn(
        `alerts about ${formatNames(unmatched, NAMES_MAX)} have no receiver`,
        `groups: [${unmatched[0]}] # add to a receiver in the receivers file`,
      )
    const isUnused = (pattern: string): boolean => !names.some(name => matchesGroup([pattern], name))
    const { name, groups = [] } = receivers.find(one => names.length > 0 && one.groups?.some(isUnused)) ?? {}
    const text = `entry ${groups.findIndex(isUnused) + 1} in the groups of the receiver ${name} matches no group`
    return name !== undefined && note(text, 'konor get groups # compare with the receivers file')
  },

  'no-backup': ({ nats, hasBackup, dataDir, problems }) => {
    const text = hasBackup
      ? problems.get('old-backup')
      : "no backup is known. Schedule one on central's machine"
    return nats === undefined && text !== undefined && warn(text, `konor backup FILE --data ${dataDir}`)
  },

  'no-tls': ({ hasTls }) =>
    !hasTls &&
    warn('the API has no TLS, so API keys travel unencrypted', 'konor up --tls-cert FILE --tls-key FILE'),

  certificate: ({ problems }) =>
    fromProblem(
      problems.get('expiring-certificate'),
      'openssl x509 -noout -enddate -in FILE # check the renewed file',
    ),

  'low-disk': ({ problems }) => fromProblem(problems.get('low-disk'), setting('keep-history: 90d')),

  'open-access': ({ view }) =>
    !isStrict(view) &&
    warn('every API key may change the paths and groups outside Namespaces', setting('strict-access: true')),

  'root-key': ({ view, wallMs }) => {
    const recent = view
      .list('job')
      .map(record => contextOf(record))
      .filter(({ by, createdAtMs }) => by !== 'system' && wallMs - createdAtMs < WEEK_MS)
      .sort((one, other) => other.createdSeq - one.createdSeq)
      .slice(0, RECENT_JOBS_MAX)
    const byRoot = recent.filter(
      ({ by }) => by.startsWith('key/') && isRootKey(view, by.slice('key/'.length)),
    ).length
    const text = `the root key started ${byRoot} of the last ${recent.length} jobs, so the audit log names no person`
    return 2 * byRoot > recent.length && warn(text, 'konor key create NAME --team TEAM')
  },

  'plain-secret': ({ plainSecrets }) => {
    const [first] = plainSecrets
    const names = formatNames(
      plainSecrets.map(({ path, key }) => `${key} in ${path}`),
      NAMES_MAX,
    )
    return (
      first &&
      warn(
        `values that look like secrets are not sealed: ${names}`,
        `konor config set ${first.path} KEY=VALUE --seal`,
      )
    )
  },

  frozen: ({ view }) =>
    freezeOf(view) !== null && warn('the cluster is frozen, so ordinary changes wait', 'konor thaw'),

  'take-over': ({ isTakeover }) =>
    isTakeover &&
    warn(
      'it was started with --take-over, so a restart on an old copy would take over again',
      'konor up # without --take-over',
    ),

  'open-nats': ({ nats }) => {
    if (nats?.hasTls === false)
      return warn('it does not require TLS from NATS', setting('nats-tls-ca: /etc/konor/nats-ca.pem'))
    return (
      nats?.hasCredentials === false &&
      warn('NATS accepts central without credentials', setting('nats-creds: /etc/konor/nats.creds'))
    )
  },

  'weak-cluster': ({ view }) => {
    const alert = view
      .list('alert')
      .find(one => isInState(one, 'raised') && CLUSTER_ALERTS.includes(contextOf(one).kind))
    return fromProblem(alert && contextOf(alert).summary, 'konor get alerts')
  },

  'single-central': ({ nats }) =>
    nats === undefined &&
    note(
      'no rollout, undo or kill switch is possible while this single central is down',
      setting('journal: nats://HOST:4222'),
    ),

  'no-schema': ({ view }) =>
    !declaredDocuments(view, 'namespace').some(({ spec }) => spec['schema'] !== undefined) &&
    note(
      'no Namespace has a Schema, so a malformed value reaches a node',
      'schema: /PATH/schema # in the spec of a Namespace',
    ),

  'no-audit-log': ({ hasAuditLog }) =>
    !hasAuditLog && note('no audit log file is written', setting('audit-log: /var/lib/konor/audit.jsonl')),

  'no-scrape': ({ unscrapedMs }) =>
    unscrapedMs > SCRAPE_GAP_MS_MAX &&
    note(
      "nothing scrapes this central's /metrics, and central cannot alert on its own outage",
      'job_name: konorkestra # in the scrape_configs of Prometheus',
    ),

  'no-dns-name': ({ hasDnsName }) =>
    !hasDnsName &&
    note('join tokens contain an IP address, so central cannot move', setting('advertise: HOST:7601')),

  'no-retention': ({ hasRetention }) =>
    !hasRetention &&
    note('the whole history is kept, so the disk use only grows', setting('keep-history: 400d')),

  'no-label': ({ hasLabel }) =>
    !hasLabel && note('the web UI does not name the environment', setting('label: production=crimson')),
}

function fromProblem(summary: string | undefined, fix: string): Verdict | undefined {
  return summary === undefined ? undefined : warn(summary, fix)
}
