import { shellWord } from '../../lib/text/shell-word.ts'

/**
 * Returns a script for bash and zsh that defines `konor`, because a fresh clone has none on its PATH. The user's own
 * context and key would override `variables`, and could send a bad value to a real cluster, so it unsets them.
 */
export function shellScript(konor: readonly string[], variables: Readonly<Record<string, string>>): string {
  return [
    'unset KONOR_CONTEXT KONOR_API_KEY',
    ...Object.entries(variables).map(([name, value]) => `export ${name}=${shellWord(value)}`),
    `function konor { ${konor.map(shellWord).join(' ')} "$@"; }`,
    '',
  ].join('\n')
}
