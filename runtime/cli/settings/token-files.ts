import { existsSync } from 'node:fs'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { decodeToken, holdsToken } from '../../../actors/vocabulary/token.ts'
import { readText } from '../text-file.ts'

/**
 * The tokens in some files. A token is needed once, and people delete its file then: `start` gets those of the files
 * that are there, and only an agent that has never joined throws for one that is missing.
 */
export async function withTokensOf<Started>(
  files: readonly string[],
  note: (line: string) => void,
  start: (tokens: readonly string[]) => Promise<Started>,
): Promise<Started> {
  const gone = files.filter(file => !existsSync(file))
  // The name of a missing file is printed, and this one would be the secret.
  if (gone.some(holdsToken))
    throw new KonorError(
      'KONOR_CLI_USAGE',
      '--token-file was given a token, not the name of a file: write it into a file, or use --token',
    )
  const tokens = files.filter(file => !gone.includes(file)).map(tokenIn)
  try {
    const started = await start(tokens)
    for (const file of gone)
      note(`${file} is not there; this agent goes on with the groups that it has joined`)
    return started
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_AGENT_NOT_JOINED')) gone.forEach(tokenIn)
    throw thrown
  }
}

/** Lines with a `#` in front are comments. The token is read here already, so that an error names its file. */
function tokenIn(file: string): string {
  const lines = readText(file, 'the token').split(/\r\n?|\n/)
  const text = lines.filter(line => !line.trim().startsWith('#')).join('\n')
  if (text.trim() === '')
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${file} should hold the token, and is empty`, {
      help: 'Write it there with `konor token create GROUP > FILE`, and look whether that command fails.',
    })
  decodeToken(text, `the token in ${file}`)
  return text
}
