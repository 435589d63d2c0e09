import type { CorrectionDetail } from '../workload/corrections.ts'
import { evidenceOf, type Input, journalOf, type Output, wireOf } from './evidence.test.kit.ts'
import type { Evidence } from './evidence.ts'

/** One record: its outputs, the request that it accepts, and the values that `n1/app` sees just afterwards. */
export interface Step {
  readonly outputs: readonly Output[]
  readonly request?: { readonly id: string } & CorrectionDetail
  readonly sees?: { readonly revision: number; readonly values: object }
}

/** Accepts an operation as the job with the same ID. */
export function accept(id: string, detail: CorrectionDetail, ...outputs: readonly Output[]): Step {
  return { request: { id, ...detail }, outputs: [['job.accepted', { job: id }], ...outputs] }
}

export function setKeys(...keys: readonly string[]): Extract<CorrectionDetail, { kind: 'set-keys' }> {
  return { kind: 'set-keys', path: '/web', keys }
}

export function event(type: string, job: string, revision: number, more: object = {}): Output {
  return [type, { group: 'web', job, revision, ...more }]
}

export function ended(job: string, state = 'succeeded'): Output {
  return ['job.ended', { job, state }]
}

export function step(...outputs: readonly Output[]): Step {
  return { outputs }
}

export function seeing(one: Step, revision: number, values: object): Step {
  return { ...one, sees: { revision, values } }
}

/** Builds the evidence of a group `web` that starts empty at revision 1. Step `i` happens at `i + 2` seconds. */
export function historyOf(...given: readonly Step[]): Evidence {
  const joined: Output = ['subscription.joined', { group: 'web', node: 'n1' }]
  const steps = [seeing(step(joined, event('group.committed', 'first', 1)), 1, {}), ...given]
  const requests = steps.flatMap(({ request }) => request ?? [])
  return evidenceOf({
    records: journalOf(...steps.map(({ request, outputs }) => [inputsOf(request), outputs] as const)),
    answers: requests.map(operation => ({ operation, job: operation.id })),
    jobs: requests.map(request => ({ ...request, groups: [{ group: 'web' }] })),
    programs: ['n1/agent', 'n1/app'].map(name => ({ name, fromMs: 0 })),
    wire: [wireOf(0, 'got', ['central', 'n1'], { t: 'welcome' })],
    observations: steps.flatMap(({ sees }, index) => {
      const where = { atMs: (index + 1) * 1_000 + 10, node: 'n1', process: 'app' }
      return sees === undefined ? [] : [{ ...where, snapshot: { group: 'web', ...sees } }]
    }),
  } as never)
}

function inputsOf(request: Step['request']): Input[] {
  return request?.kind === 'set-keys' ? [['declare', { job: { id: request.id, edits: [] } }]] : []
}

/** Returns a checker's findings as one text. */
export function findings(violations: readonly { readonly what: string }[]): string {
  return violations.map(({ what }) => what).join('\n')
}
