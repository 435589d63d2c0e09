import type { Bulletin } from '../../../actors/receiver/chart.ts'
import { pageOfSubject } from '../../control/inspector-sections.ts'
import { cutText, oneLine } from '../chat-body.ts'

/** With these bounds the longest bulletin fits into one block of Slack, and its advice is not cut off. */
const TITLE_LENGTH_MAX = 200
const ONLY_SUMMARY_LENGTH_MAX = 1_000
const SUMMARY_LENGTH_MAX = 160
const CHANGE_LENGTH_MAX = 280

/** Which cluster speaks. */
export interface Sender {
  /** Its `--label`, or else its id. */
  readonly name: string
  /** Where people reach the inspector; left out: there is no link. */
  readonly publicUrl?: string
}

/** A bulletin as people read it, whichever way it reaches them. Title and lines hold no control character. */
export interface BulletinWords {
  readonly title: string
  readonly lines: readonly string[]
  readonly link?: string
}

interface KindWords {
  readonly title: string
  /** `NAME` stands for the node, group or source. Left out: the summary says what to do. */
  readonly advice?: string
}

const KINDS: Readonly<Record<string, KindWords>> = {
  'conflicting-deployment': {
    title: 'a delivery met a change in Git',
    advice: 'take that change back in Git, or konor rollout retry NAME to overwrite it through the gate.',
  },
  'degraded-group': {
    title: 'a group is degraded',
    advice:
      'konor describe group NAME shows the nodes that refuse; mend the value, or konor rollout undo NAME.',
  },
  'drifted-deployment': {
    title: 'a deployment has drifted',
    advice: 'konor rollout retry NAME puts it right; nothing does unasked. To keep the change, order it.',
  },
  'expiring-certificate': { title: 'the certificate of central ends soon' },
  'expiring-token': { title: 'a token for new nodes expires' },
  'failed-rollout': {
    title: 'a change was rolled back',
    advice: 'mend the value and set it again. If the cause was elsewhere: konor rollout retry NAME.',
  },
  flapping: {
    title: 'a node comes and goes',
    advice: 'check its network and its load; konor node health NAME shows what it measured.',
  },
  'log-storage': { title: 'the storage of NATS fills up', advice: 'give NATS more room for its files.' },
  'low-disk': { title: 'the disk of central is nearly full' },
  'missing-program': {
    title: 'a program does not run',
    advice: 'start it again; until then rollouts wait for it. konor describe group NAME shows where.',
  },
  'offline-nodes': {
    title: 'nodes are offline',
    advice: 'check the machines and their agents. For one that is gone for good: konor node remove NODE.',
  },
  'old-backup': { title: 'the last backup is old' },
  'other-versions': { title: 'agents run another version than central', advice: 'upgrade them.' },
  'rising-round-trip': {
    title: 'a node answers slowly',
    advice: 'check its network and its load; konor node health NAME shows what it measured.',
  },
  'second-central': { title: 'the cluster has a second central' },
  'silent-group': {
    title: 'a group has fallen silent',
    advice: 'check the machines and their network; konor get nodes -o wide shows when each was heard.',
  },
  'skewed-versions': {
    title: 'agents of a group run several versions',
    advice: 'finish the upgrade; konor get nodes -o wide shows the versions.',
  },
  'source-behind': { title: 'a source is behind' },
  test: { title: 'this is a test', advice: 'nothing.' },
  'undone-upgrade': {
    title: 'an upgrade did not hold',
    advice:
      'mend the module and apply the offer. If the cause was elsewhere: konor rollout retry offer/NAME.',
  },
  'unlooked-deployments': {
    title: 'looks for drift fail',
    advice: 'konor describe deployment PATH says why; check the runners of NAME, and their keys.',
  },
  'waiting-rollout': { title: 'a rollout waits for a person' },
}

const STANDS = { over: 'Over', passed: 'Came and went', warning: 'Warning', critical: 'Critical' }

export function bulletinWords(bulletin: Bulletin, { name, publicUrl }: Sender): BulletinWords {
  const { event, kind, severity, count, subjects } = bulletin
  const names = [...new Set(subjects.flatMap(subject => pageOfSubject(subject)?.name ?? []))]
  const more = count > subjects.length ? ` and ${count - subjects.length} more` : ''
  const about = names.length === 0 ? '' : `: ${names.join(', ')}${more}`
  const times = count === 1 ? '' : ` (${count} alerts)`
  const stands = STANDS[event === 'raised' ? severity : event]
  const title = `[${name}] ${stands}: ${KINDS[kind]?.title ?? kind}${times}${about}`
  return {
    title: cutText(oneLine(title), TITLE_LENGTH_MAX),
    lines: [...happened(bulletin), ...closing(bulletin, names)].map(oneLine),
    ...(publicUrl === undefined ? {} : { link: `${publicUrl}${pathOf(bulletin)}` }),
  }
}

function happened({ count, summaries, changes }: Bulletin): readonly string[] {
  const said = summaries.map(one =>
    count === 1 ? cutText(one, ONLY_SUMMARY_LENGTH_MAX) : `• ${cutText(one, SUMMARY_LENGTH_MAX)}`,
  )
  const unsaid = count - said.length
  return [
    ...said,
    ...(said.length > 0 && unsaid > 0 ? [`• and ${unsaid} more: konor get alerts`] : []),
    ...changes.map(({ job, by, message }) =>
      cutText(`Changed by ${by} in job ${job}${message === null ? '' : `: “${message}”`}`, CHANGE_LENGTH_MAX),
    ),
  ]
}

function closing({ event, kind, reason, raisedAtMs }: Bulletin, names: readonly string[]): readonly string[] {
  const since = `Raised at ${new Date(raisedAtMs).toISOString().slice(0, 19).replace('T', ' ')} UTC.`
  if (event !== 'raised') return [`${since} It is over${reason === null ? '' : `: ${reason}`}.`]
  const only = names.length === 1 ? names[0] : undefined
  const advice = KINDS[kind]?.advice?.replaceAll('NAME', () => only ?? 'NAME')
  return [...(advice === undefined ? [] : [`What to do: ${advice}`]), since]
}

/** The page of the one thing that it is about; the overview lists several. */
function pathOf({ count, subjects: [subject = ''] }: Bulletin): string {
  return (count === 1 ? pageOfSubject(subject)?.path : undefined) ?? '/'
}
