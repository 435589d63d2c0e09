// Judges the items of the production checklist that central can know.

import { join } from 'node:path'
import { SETUP_MESSAGE } from '../../../core/contract/change-message.ts'
import type { CentralCode } from '../../../core/contract/protection-codes.ts'
import { declaredDocuments, isStrict } from '../../../core/governance/access.ts'
import { isRootKey } from '../../../core/governance/user.ts'
import { contextOf, isInState, liveContexts } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { takeoverFreezeText } from '../../../core/leader/adopted-groups.ts'
import { freezeOf } from '../../../core/leader/state-queries.ts'
import { formatNames } from '../../../lib/text/format-names.ts'
import { type GroupFilter, matchesGroup } from '../../../monitoring/notifications/alerts/group-filter.ts'
import type { Verdict } from './group-facts.ts'
import { judgeTokens } from './judge-tokens.ts'

const WEEK_MS = 7 * 86_400_000
const RECENT_JOBS_MAX = 20
const SCRAPE_GAP_MS_MAX = 600_000
const NAMES_MAX = 3
const CLUSTER_ALERTS: readonly string[] = ['lost-central', 'log-storage', 'log-replicas']

/** The settings of one central, and what it has observed since its start. */
export interface CentralSetup {
  readonly receivers: readonly { readonly name: string; readonly groups: GroupFilter }[]
  /** Why central cannot load the current receivers file. */
  readonly receiversProblem?: string | undefined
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
  /** In a pod, the fixes are values of the Helm chart. */
  readonly isInPod: boolean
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
const inFile = (line: string): string => `${line} # under up: in central's konor.yaml`
const inChart = (line: string): string => `${line} # in the values of the Helm chart`
/** `ownValue` is for a setting that the chart does not accept in `central.settings`. */
const setting = ({ isInPod }: CentralSetup, line: string, ownValue = `settings: { ${line} }`): string =>
  isInPod ? inChart(`central: { ${ownValue} }`) : inFile(line)

export const CENTRAL_RULES: Readonly<Record<CentralCode, CentralRule>> = {
  'no-receiver': facts => {
    const { view, receivers, hasWebhook } = facts
    if (receivers.length === 0 && !hasWebhook)
      return warn(
        'alerts have no receiver',
        setting(facts, 'alert-receivers: /etc/konor/receivers.yaml', 'receiversSecret: SECRET'),
      )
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

  'invalid-receivers': ({ receiversProblem }) =>
    fromProblem(
      receiversProblem &&
        `it keeps its previous receivers, and its next start will fail: ${receiversProblem}`,
      'konor alert test # after you fix the receivers file',
    ),

  'no-backup': ({ nats, hasBackup, dataDir, problems, isInPod }) => {
    const text = hasBackup ? problems.get('old-backup') : 'no backup is known. Schedule one'
    const fix = isInPod
      ? `${inChart("backup: { schedule: '0 3 * * *' }")}. To back up now: konor backup /backups --keep 14d`
      : `konor backup DIR --keep 14d --data ${dataDir} # daily, with DIR on another disk`
    return nats === undefined && text !== undefined && warn(text, fix)
  },

  'no-tls': ({ hasTls, isInPod }) =>
    !hasTls &&
    warn(
      'the API has no TLS, so API keys travel unencrypted',
      isInPod ? inChart('central: { tlsSecret: SECRET }') : 'konor up --tls-cert FILE --tls-key FILE',
    ),

  certificate: ({ problems }) =>
    fromProblem(
      problems.get('expiring-certificate'),
      'openssl x509 -noout -enddate -in FILE # check the renewed file',
    ),

  'low-disk': facts => fromProblem(facts.problems.get('low-disk'), setting(facts, 'keep-history: 90d')),

  'open-access': facts =>
    !isStrict(facts.view) &&
    warn(
      'the API keys and Teams from before the upgrade may change the paths and groups outside Namespaces',
      setting(facts, 'strict-access: true'),
    ),

  'root-key': ({ view, wallMs }) => {
    const recent = view
      .list('job')
      .map(record => contextOf(record))
      .filter(({ by, createdAtMs }) => by !== 'system' && wallMs - createdAtMs < WEEK_MS)
      // The chart's setup runs before any other key exists, and no person could run it with their own.
      .filter(({ message }) => message !== SETUP_MESSAGE)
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
    freezeOf(view) !== null &&
    warn(
      takeoverFreezeText(view) ?? 'the cluster is frozen, so ordinary changes wait',
      freezeOf(view)?.thaws === undefined ? 'konor thaw' : 'konor diff # then konor thaw',
    ),

  'take-over': ({ isTakeover, isInPod }) =>
    isTakeover &&
    warn(
      'it was started with --take-over, so a restart on an old copy would take over again',
      isInPod
        ? `${inChart('central: { extraArgs: [] }')}. Keep the other flags`
        : 'konor up # without --take-over',
    ),

  'open-nats': facts => {
    const { nats } = facts
    if (nats?.hasTls === false)
      return warn(
        'it does not require TLS from NATS',
        setting(facts, 'nats-tls-ca: /etc/konor/nats-ca.pem', 'nats: { caSecret: SECRET }'),
      )
    return (
      nats?.hasCredentials === false &&
      warn(
        'NATS accepts central without credentials',
        setting(facts, 'nats-creds: /etc/konor/nats.creds', 'nats: { credsSecret: SECRET }'),
      )
    )
  },

  'weak-cluster': ({ view }) => {
    const alert = view
      .list('alert')
      .find(one => isInState(one, 'raised') && CLUSTER_ALERTS.includes(contextOf(one).kind))
    return fromProblem(alert && contextOf(alert).summary, 'konor get alerts')
  },

  'single-central': facts =>
    facts.nats === undefined &&
    note(
      'no rollout, undo or kill switch is possible while this single central is down',
      `${setting(facts, 'journal: nats://HOST:4222', "replicas: 3, clusterKeySecret: SECRET, nats: { url: 'nats://HOST:4222' }")}, after you migrate the journal`,
    ),

  'no-schema': ({ view }) =>
    !declaredDocuments(view, 'namespace').some(({ spec }) => spec['schema'] !== undefined) &&
    note(
      'no Namespace has a Schema, so a malformed value reaches a node',
      'schema: /PATH/schema # in the spec of a Namespace',
    ),

  'no-audit-log': facts =>
    !facts.hasAuditLog &&
    note('no audit log file is written', setting(facts, `audit-log: ${join(facts.dataDir, 'audit.jsonl')}`)),

  'no-scrape': ({ unscrapedMs }) =>
    unscrapedMs > SCRAPE_GAP_MS_MAX &&
    note(
      "nothing scrapes this central's /metrics, and central cannot alert on its own outage",
      'job_name: konorkestra # in the scrape_configs of Prometheus',
    ),

  'no-dns-name': facts =>
    !facts.hasDnsName &&
    note(
      'join tokens contain an IP address, so central cannot move',
      setting(facts, 'advertise: HOST:7601', "advertise: 'HOST:7601'"),
    ),

  'expiring-label-token': ({ view, wallMs }) => judgeTokens(view, wallMs)[0],

  'no-retention': facts =>
    !facts.hasRetention &&
    note('the whole history is kept, so the disk use only grows', setting(facts, 'keep-history: 400d')),

  'no-label': facts =>
    !facts.hasLabel &&
    note('the web UI does not name the environment', setting(facts, 'label: production=crimson')),
}

function fromProblem(summary: string | undefined, fix: string): Verdict | undefined {
  return summary === undefined ? undefined : warn(summary, fix)
}
