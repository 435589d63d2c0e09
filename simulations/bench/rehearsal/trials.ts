import type { Strike } from '../../../runtime/rehearsals/rehearsal-spec.ts'

export const NODES = ['n1', 'n2', 'n3', 'n4'] as const

/** What goes wrong in one rollout. `konor rehearse` is told the same as is done to the real cluster. */
export interface Trouble {
  readonly name: string
  readonly slowP99Ms?: number
  readonly rejectPercent?: number
  readonly strikes?: readonly Strike[]
  /** The program of this node is dead before the rehearsal begins: central has to know that by itself. */
  readonly deadProgram?: string
}

export interface Trial extends Trouble {
  readonly policy: { readonly uses: string; readonly with: object }
}

function strike(kind: Strike['kind'], node: string | undefined, atS: number, forS: number): Strike {
  return { kind, ...(node === undefined ? {} : { node }), atMs: atS * 1_000, forMs: forS * 1_000 }
}

const agent = (node: string, atS: number, forS: number): Strike => strike('agent-restart', node, atS, forS)
const program = (node: string, atS: number, forS: number): Strike => strike('process-crash', node, atS, forS)
const central = (atS: number, forS: number): Strike => strike('central-crash', undefined, atS, forS)

function under(uses: string, options: object, troubles: readonly Trouble[]): readonly Trial[] {
  return troubles.map(trouble => ({ ...trouble, policy: { uses, with: options } }))
}

/** Five troubles under each of four policies, whose times are seconds so that they outweigh those of the machine. */
export const TRIALS: readonly Trial[] = [
  ...under('strong', { stageTimeout: '8s', applyTimeout: '10s' }, [
    { name: 'an agent is killed for 4 s', strikes: [agent('n1', 0, 4)] },
    { name: 'programs refuse', rejectPercent: 60 },
    { name: 'an agent is killed for good', strikes: [agent('n2', 0, 120)] },
    { name: 'programs are slower than allowed', slowP99Ms: 60_000 },
    { name: 'an agent is killed, central is lost', strikes: [agent('n3', 0, 120), central(1, 4)] },
  ]),
  ...under('eventual', { progressTimeout: '14s' }, [
    { name: 'programs are slow', slowP99Ms: 10_000 },
    { name: 'two agents are killed for good', strikes: [agent('n1', 0, 120), agent('n4', 0, 120)] },
    { name: 'programs refuse', rejectPercent: 60 },
    { name: 'two programs are killed for 5 s', strikes: [program('n2', 0, 5), program('n3', 0, 5)] },
    { name: 'programs are slow, central is lost', slowP99Ms: 10_000, strikes: [central(0.5, 6)] },
  ]),
  ...under('gradual', { waves: [1, '100%'], bake: '2s', progressTimeout: '14s' }, [
    { name: 'programs are slow', slowP99Ms: 6_000 },
    { name: 'an agent is killed for good', strikes: [agent('n2', 1, 120)] },
    { name: 'programs refuse', rejectPercent: 60 },
    { name: 'a program is dead already', deadProgram: 'n3' },
    { name: 'central is lost', strikes: [central(1, 4)] },
  ]),
  ...under(
    'canary',
    { cohort: 1, control: 1, bake: '3s', then: { uses: 'eventual', with: { quorum: '100%' } } },
    [
      { name: 'programs are slow', slowP99Ms: 6_000 },
      { name: 'an agent is killed for 4 s', strikes: [agent('n4', 2, 4)] },
      { name: 'programs refuse', rejectPercent: 60 },
      { name: 'a program is killed for 7 s', strikes: [program('n1', 2, 7)] },
      { name: 'central is lost', strikes: [central(1, 4)] },
    ],
  ),
]
