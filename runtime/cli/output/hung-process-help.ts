/** The reasons that agents and policies give for a connected process that did not acknowledge. */
const UNACKNOWLEDGED = /did not answer in time|did not acknowledge/

const HELP =
  'A process did not acknowledge the change and may be hung. `konor describe group NAME` shows which one. Restart it, unless it waits for a secret store. Then run `konor rollout retry NAME`. If it hangs again, the change is the likely cause.'

/** A restart would discard the secrets in memory, and the process could not start again without the store. */
const SECRET_HELP =
  'A process was waiting for its secret store. Restore the store, for example by unsealing Vault, then run `konor rollout retry NAME`. Do not restart the process: it cannot start until the store is back.'

/** Error details that replace the advice to correct the value when one of the messages reports a hung process. */
export function hungProcessHelp(messages: readonly string[]): { readonly help?: string } {
  if (messages.some(message => message.includes('waiting for the secret'))) return { help: SECRET_HELP }
  return messages.some(message => UNACKNOWLEDGED.test(message)) ? { help: HELP } : {}
}
