import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { CHANGE_ACTIONS, type ResourceChange, SCRIPT_PROGRAMS } from '../../actors/domain/engine-plan.ts'
import type { Program } from './engine-process.ts'
import { type Engine, EngineFailure, tailDiagnostic, type Output, type EngineContext } from './engine.ts'

/**
 * An `apply` or `destroy` line with this prefix is a progress message. The author guarantees that it holds no secret.
 */
const PROGRESS = '> '
/** Shells use exit codes from this value up for programs killed by a signal. */
const SIGNALLED = 128

/**
 * Runs four programs from a folder. docs/guides/platform/offers.md describes their input and output. The progress of a
 * killed program is unknown, so every change in its plan then counts as unknown.
 */
export const scriptEngine: Engine = {
  async plan(engineContext, isDestroy) {
    const missing = SCRIPT_PROGRAMS.filter(name => !existsSync(join(engineContext.module, name)))
    if (missing.length > 0)
      throw new EngineFailure([
        { summary: `the offer's folder is missing the programs ${missing.join(', ')}` },
      ])
    const text = isDestroy
      ? `destroy ${basename(engineContext.path)}`
      : (await run(engineContext, 'plan')).trim()
    const changes = text === '' ? [] : text.split(/\r?\n/).flatMap(changeIn)
    return { changes, isEmpty: changes.length === 0, text, secrets: [], makesSecrets: true }
  },
  applyCommand: (engineContext, isDestroy) => program(engineContext, isDestroy ? 'destroy' : 'apply'),
  readLine(line) {
    if (line.trim() === '') return undefined
    return line.startsWith(PROGRESS)
      ? { text: line.slice(PROGRESS.length), isFree: false }
      : { text: line, isFree: true }
  },
  isCleanExit: code => code < SIGNALLED,
  diagnostics: (_, lines, code) => [
    tailDiagnostic(
      `the program exited with code ${code}`,
      lines.filter(line => !line.startsWith(PROGRESS)).join('\n'),
    ),
  ],
  changesWithUnknownOutcome: async (_place, _lines, { changes }) => changes,
  outputs: async engineContext => outputsIn(await run(engineContext, 'outputs')),
  secrets: async () => [],
  retainsFile: () => true,
  isCompleteState: () => true,
}

function program({ module, path, stateFile, valuesFile, values }: EngineContext, name: string): Program {
  const chosen = Object.entries(values).map(([key, value]) => [
    `KONOR_WITH_${key.toUpperCase().replaceAll(/\W/g, '_')}`,
    typeof value === 'string' ? value : JSON.stringify(value),
  ])
  const env = {
    ...Object.fromEntries(chosen),
    KONOR_PATH: path,
    KONOR_NAME: basename(path),
    KONOR_STATE: stateFile,
  }
  return { file: join(module, name), args: [], cwd: module, env, input: valuesFile }
}

async function run(engineContext: EngineContext, name: string): Promise<string> {
  const { code, stdout, stderr } = await engineContext.run(program(engineContext, name))
  if (code === 0) return stdout
  throw new EngineFailure([{ ...tailDiagnostic(`the program exited with code ${code}`, stderr), file: name }])
}

/** An invalid line is an error. If it were skipped, a misspelled `replace` would bypass the approval gate. */
function changeIn(line: string, index: number): readonly ResourceChange[] {
  if (/^\s*(#|$)/.test(line)) return []
  const [, word, address, why] = /^\s*(\S+)\s+(\S+)(?:\s+(\S.*))?$/.exec(line.trimEnd()) ?? []
  const action = CHANGE_ACTIONS.find(one => one === word?.toLowerCase())
  if (action !== undefined && address !== undefined) return [{ address, action, ...(why && { why }) }]
  const expected = `expected ${CHANGE_ACTIONS.join('|')} NAME [WHY], or # before a comment`
  throw new EngineFailure([
    { file: 'plan', summary: `line ${index + 1} of its output is not a valid change: ${expected}` },
  ])
}

/** Errors never quote the text, because it contains secrets. */
function outputsIn(text: string): Readonly<Record<string, Output>> {
  let parsed: unknown
  try {
    parsed = JSON.parse(text.trim() || '{}')
  } catch {
    parsed = undefined
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed))
    throw new EngineFailure([{ file: 'outputs', summary: 'expected a JSON object on its standard output' }])
  const outputs = Object.entries(parsed as Record<string, CborValue>).map(
    ([name, given]): [string, Output] => {
      const { value, sensitive } = Object(given) as { value?: CborValue; sensitive?: CborValue }
      const isWrapped = value !== undefined && sensitive !== undefined
      return [
        name,
        isWrapped
          ? { value, isSensitive: sensitive !== false }
          : { value: given, isSensitive: holdsSensitive(given) },
      ]
    },
  )
  return Object.fromEntries(outputs)
}

function holdsSensitive(value: CborValue): boolean {
  if (typeof value !== 'object' || value === null) return false
  return Object.entries(value).some(
    ([name, inner]) => (name === 'sensitive' && inner === true) || holdsSensitive(inner as CborValue),
  )
}
