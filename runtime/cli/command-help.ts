import type { Command } from 'commander'

/** Returns a command's description, or its summary as a sentence if it has none. */
export function descriptionOf(command: Command): string {
  return command.description() || (command.summary() && `${capitalized(command.summary())}.`)
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}
