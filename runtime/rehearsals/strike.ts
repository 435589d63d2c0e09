import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { FaultProfile, RehearsalTopology, Strike } from './rehearsal-spec.ts'

/** A strike as the command line takes it: `agent-restart=n2,at=1s,for=8s`. */
export function strikeText({ kind, node, atMs, forMs }: Strike): string {
  const time = (ms: number): string => (ms % 1_000 === 0 ? `${ms / 1_000}s` : `${ms}ms`)
  return `${kind}${node === undefined ? '' : `=${node}`},at=${time(atMs)},for=${time(forMs)}`
}

/** A user who names faults wants to see what those do: random ones come besides only when asked for. */
export function defaultFaults(strikes: readonly Strike[]): FaultProfile {
  return strikes.length === 0 ? 'light' : 'none'
}

/** Throws `KONOR_REHEARSAL_STRIKE` for a strike that would hit nothing: the rehearsal would pass without it. */
export function refuseStrayStrikes(strikes: readonly Strike[], topology: RehearsalTopology): void {
  for (const strike of strikes) {
    const problem = problemOf(strike, topology)
    if (problem !== undefined)
      throw new KonorError('KONOR_REHEARSAL_STRIKE', `${strikeText(strike)}: ${problem}`)
  }
}

function problemOf({ kind, node }: Strike, { nodes }: RehearsalTopology): string | undefined {
  if (kind === 'central-crash') return node === undefined ? undefined : 'a crash of central takes no node'
  if (node === undefined) return `name the node, as in ${kind}=${nodes[0]?.name ?? 'n1'}`
  const shape = nodes.find(({ name }) => name === node)
  if (shape === undefined) return `no group that the change moves has a node ${node}`
  if (shape.liveness !== 'alive') return `${node} is ${shape.liveness} already, and stays away in every run`
  const hasProcess = Object.values(shape.groups).some(count => count > 0)
  return kind === 'process-crash' && !hasProcess ? `no process reports on ${node}` : undefined
}
