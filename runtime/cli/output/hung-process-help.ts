/** The reasons that agents and policies give for a connected process that did not acknowledge. */
const UNACKNOWLEDGED = /did not answer in time|did not acknowledge/

const HELP =
  'A process did not acknowledge the change and may be hung. `konor describe group NAME` shows which one. Restart it, then run `konor rollout retry NAME`. If it hangs again, the change is the likely cause.'

/** Error details that replace the advice to correct the value when one of the messages reports a hung process. */
export function hungProcessHelp(messages: readonly string[]): { readonly help?: string } {
  return messages.some(message => UNACKNOWLEDGED.test(message)) ? { help: HELP } : {}
}
