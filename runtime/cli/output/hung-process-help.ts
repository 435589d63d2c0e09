import { type Cause, rejectingNodes } from '../../core/contract/cause.ts'

const HELP =
  'A process did not acknowledge the change and may be hung. `konor describe group NAME` shows which one. Restart it, unless it waits for a secret store. Then run `konor rollout retry NAME`. If it hangs again, the change is the likely cause.'

/** A restart would discard the secrets in memory, and the process could not start again without the store. */
const SECRET_HELP =
  'A process was waiting for its secret store. Restore the store, for example by unsealing Vault, then run `konor rollout retry NAME`. Do not restart the process: it cannot start until the store is back.'

/** Error details that replace the advice to correct the value when one of the causes is a hung process. */
export function hungProcessHelp(
  causes: readonly (Cause | undefined)[],
  group = 'NAME',
): { readonly help?: string } {
  const codes = new Set(causes.flatMap(cause => [cause, ...rejectingNodes(cause)]).map(one => one?.code))
  if (codes.has('secret-unavailable')) return { help: SECRET_HELP.replaceAll('NAME', group) }
  return codes.has('unacknowledged') ? { help: HELP.replaceAll('NAME', group) } : {}
}
