import { existsSync } from 'node:fs'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'

export const SHELL = '/bin/sh'

/** Characters that mean nothing to a shell, or a text in quotes. */
const PIECE = /[^ \t\n'"\\$`|&;<>(){}*?[]+|'[^']*'|"(?:[^"\\$`]|\$[A-Za-z_]|\$\{[A-Za-z_]\w*\})*"/gy
const VARIABLE = /\$(\w+)|\$\{(\w+)\}/g

/** False in a distroless image. */
export function hasShell(): boolean {
  return existsSync(SHELL)
}

/**
 * Returns the program and the arguments that run the command of a probe, a hook or a resolver. `/bin/sh` runs it if
 * that exists. Throws `KONOR_RUN_USAGE` for a command that `requireRunnable` rejects.
 */
export function commandLineOf(script: string, environment: NodeJS.ProcessEnv): [string, ...string[]] {
  return hasShell() ? [SHELL, '-c', script] : splitWords('the command', script, environment)
}

/** Throws `KONOR_RUN_USAGE` if the flag's command needs a shell, and there is none. */
export function requireRunnable(flag: string, script: string | undefined): void {
  if (script !== undefined && !hasShell()) splitWords(flag, script, {})
}

/**
 * Splits a command into the words that a shell would pass to its program. It accepts plain words, quotes, and arguments
 * with `$NAME` or `${NAME}` inside double quotes. Anything else throws `KONOR_RUN_USAGE`. The error does not quote the
 * command, which may contain a password.
 */
export function splitWords(
  subject: string,
  script: string,
  environment: NodeJS.ProcessEnv,
): [string, ...string[]] {
  const needsShell = (what: string): KonorError =>
    new KonorError(
      'KONOR_RUN_USAGE',
      `${subject} has ${what}, but ${SHELL} does not exist here. ` +
        'Without a shell, write one program and its arguments, and put each variable in double quotes',
    )
  const valueOf = (_match: string, bare?: string, braced?: string): string => {
    const value = environment[bare ?? braced ?? '']
    return typeof value === 'string' ? value : ''
  }
  const words: string[] = []
  for (let rest = script.replace(/^[ \t\n]+/, ''); !/^[ \t\n]*$/.test(rest);) {
    const pieces = /^[#~]/.test(rest) ? [] : [...(rest.match(PIECE) ?? [])]
    const word = pieces.join('')
    if (word === '') throw needsShell(`shell syntax at character ${script.length - rest.length + 1}`)
    if (words.length === 0 && /^\w+=|^!$|\$/.test(word)) throw needsShell('shell syntax in its first word')
    const texts = pieces.map(piece => {
      if (piece.startsWith('"')) return piece.slice(1, -1).replaceAll(VARIABLE, valueOf)
      return piece.startsWith("'") ? piece.slice(1, -1) : piece
    })
    words.push(texts.join(''))
    rest = rest.slice(word.length).replace(/^[ \t]+/, '')
  }
  const [program = '', ...args] = words
  if (program === '') throw needsShell('no program')
  return [program, ...args]
}
