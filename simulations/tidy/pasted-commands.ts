import { MANUAL_PATH } from './manual-path.ts'
import type { ProjectFile } from './project-files.ts'

const SHELL_BLOCK = /^( *)```(?:sh|bash)\n(.*?)^\1```/gms
/** A here-document's body, a comment, an escaped character, or a text in quotes. The first group is a comment. */
const TOKEN = /(?<=^|\s)(#.*)|<<-? ?'?(\w+)'?.*\n[^]*?^ *\2$|\\[^]|'[^']*'|"(?:\\[^]|[^"\\])*"/gm
const GNU_ONLY =
  /\b(?:sed -i |date (?:-u )?-d|readlink -f|stat -c|grep -\w*P|install -D|base64 -w)|(?<![\w-])(?:timeout \d|(?:sha256sum|setsid|mapfile|readarray)\b)/

/** Its examples are copied one at a time, without the line that describes each. */
const CLI_REFERENCE = 'docs/reference/cli.md'

/**
 * Finds the lines of `sh` blocks that fail on a Mac. At a zsh prompt, `#` starts no comment. The words after it become
 * arguments, or an unknown command if they have their own line.
 */
export function checkPastedCommands(files: readonly ProjectFile[]): string[] {
  return files.flatMap(({ path, text }) => {
    if (!path.endsWith('.md') || path === CLI_REFERENCE || typeof text !== 'string') return []
    const isPastedWhole = MANUAL_PATH.includes(path) || path.startsWith('docs/tutorials/')
    return [...text.matchAll(SHELL_BLOCK)].flatMap(({ 2: block = '', index }) => {
      const firstLine = text.slice(0, index).split('\n').length + 1
      return problemsOf(block, isPastedWhole).map(
        ([line, problem]) => `${path}:${firstLine + line} ${problem}`,
      )
    })
  })
}

/** Returns each problem with its line in the block, from 0. */
function problemsOf(block: string, isPastedWhole: boolean): [number, string][] {
  const commands = block.replaceAll(TOKEN, (token: string, comment?: string) =>
    comment === undefined ? token.replaceAll(/./g, '_') : token,
  )
  return commands.split('\n').flatMap((line, at): [number, string][] => {
    const [, command = line, comment] = /^(.*?)(?<=^|\s)(#.*)/.exec(line) ?? []
    const gnu = GNU_ONLY.exec(command)?.[0]
    if (gnu !== undefined) return [[at, `macOS lacks \`${gnu.trim()}\`: use a portable command`]]
    if (comment === undefined) return []
    if (isPastedWhole || command.trim() !== '') return [[at, 'zsh runs this comment: move it into the prose']]
    return /['"`;|&<>$()]/.test(comment) ? [[at, 'zsh interprets this comment: use plain words']] : []
  })
}
