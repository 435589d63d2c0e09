/** A status has a shape, a label and a color. Each identifies it independently. */

import { displayName } from '../../core/contract/display-name.ts'

/** `busy` proceeds automatically, and `waits` needs a user's action. Each tone is also the CSS class for its color. */
export type Tone = 'good' | 'busy' | 'waits' | 'warn' | 'bad' | 'quiet'

const TONES: Readonly<Record<string, Tone>> = {
  alive: 'good',
  applied: 'good',
  'has it': 'good',
  committed: 'good',
  proved: 'good',
  steady: 'good',
  succeeded: 'good',
  tested: 'good',
  healthy: 'good',
  operating: 'good',
  accepted: 'good',
  approved: 'good',
  published: 'good',
  ready: 'good',
  upgraded: 'good',
  activated: 'busy',
  finishing: 'busy',
  'going-back': 'busy',
  returning: 'busy',
  upgrading: 'busy',
  changing: 'busy',
  deleting: 'busy',
  deploying: 'busy',
  offered: 'busy',
  stored: 'busy',
  queued: 'busy',
  reacting: 'busy',
  rolling: 'busy',
  running: 'busy',
  staged: 'busy',
  staging: 'busy',
  soaking: 'busy',
  'rolling-back': 'busy',
  'awaiting-upstream': 'busy',
  'awaiting-window': 'busy',
  syncing: 'busy',
  'awaiting-approval': 'waits',
  'awaiting-promotion': 'waits',
  'awaiting-nodes': 'waits',
  frozen: 'waits',
  'at-gate': 'waits',
  paused: 'waits',
  'pending-review': 'waits',
  'waits for a person': 'waits',
  blocked: 'warn',
  bounded: 'warn',
  different: 'warn',
  drifted: 'warn',
  held: 'warn',
  incomplete: 'warn',
  'left-out': 'warn',
  pinned: 'warn',
  stale: 'warn',
  suspect: 'warn',
  warn: 'warn',
  warning: 'warn',
  aborted: 'bad',
  cancelled: 'bad',
  conflict: 'bad',
  critical: 'bad',
  degraded: 'bad',
  fail: 'bad',
  failed: 'bad',
  failing: 'bad',
  gone: 'bad',
  harmed: 'bad',
  offline: 'bad',
  refused: 'bad',
  refuted: 'bad',
  rejected: 'bad',
  'rolled-back': 'bad',
  stranded: 'bad',
  undone: 'bad',
  unhealthy: 'bad',
  'went-back': 'bad',
}

const SHAPES: Readonly<Record<Tone, string>> = {
  good: 'M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2Zm-1 8.6L4.4 8l1-1L7 8.500l3.600-3.600 1 1Z',
  busy: 'M8 2a6 6 0 1 0 6 6h-2a4 4 0 1 1-4-4Z',
  waits: 'M8 1.500a3 3 0 1 0 0 6 3 3 0 0 0 0-6ZM2 14.500c0-3.500 2.500-5.500 6-5.500s6 2 6 5.500Z',
  warn: 'M8 1.500 15 14H1Z',
  bad: 'M8 1 15 8l-7 7-7-7Zm-1 3.500v4.500h2V4.500Zm0 5.500v2h2v-2Z',
  quiet: 'M3 7h10v2H3Z',
}

export function toneOf(word: string): Tone {
  return TONES[word] ?? 'quiet'
}

interface StatusProps {
  readonly is: string
  readonly detail?: string | undefined
  /** Overrides the status's default tone. */
  readonly tone?: Tone | undefined
}

export function Status({ is, detail, tone = toneOf(is) }: StatusProps) {
  return (
    <span class={`status ${tone}`} title={detail}>
      <Shape tone={tone} />
      {displayName(is)}
    </span>
  )
}

/** Only the shape of a tone, for use next to text with the same meaning. */
export function Shape({ tone }: { readonly tone: Tone }) {
  return (
    <svg class={`shape ${tone}`} viewBox="0 0 16 16" aria-hidden="true">
      <path d={SHAPES[tone]} />
    </svg>
  )
}

const JOB = /(?<=\bjob )([0-9a-z]{26})\b/
const COMMAND =
  /\b(konor rollout [a-z]+ \/?[a-z0-9](?:[\w./-]*\w)?|konor job (?:cancel|undo) [0-9a-z]{26}(?: --abort)?|konor thaw)/

/** Shows a reason, with job IDs as links. The text can quote a process, so it never produces a button. */
export function Reason({ text = '' }: { readonly text?: string | undefined }) {
  return (
    <span class="reason">
      {text
        .split(JOB)
        .map((part, at) => (at % 2 === 1 ? <a href={`/jobs/${part}`}>{part}</a> : withCommands(part)))}
    </span>
  )
}

function withCommands(text: string) {
  return text.split(COMMAND).map((part, at) => (at % 2 === 1 ? <code>{part}</code> : part))
}
