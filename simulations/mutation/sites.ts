import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { SourceMap, type SourceMapPayload } from 'node:module'
import { isTestOnly } from '../tidy/layers.ts'
import { type Mutation, mutationsOf, NOTHING } from './operators.ts'

/** These have no statechart. Their `after` and `on` are ordinary fields. */
const PLAIN_FOLDERS = ['runtime/core/planner', 'runtime/core/leader', 'agent/groups']

/** The code that decides rollouts. */
export const FOLDERS: readonly string[] = [
  'actors/job',
  'actors/group',
  'actors/rollout',
  'actors/wait',
  'policies',
  ...PLAIN_FOLDERS,
]

/** These files only describe the vocabulary, or help to write and validate custom statecharts. */
const AUTHORING_FILES: ReadonlySet<string> = new Set([
  'policies/kit/check-machine.ts',
  'policies/kit/machine-schema.ts',
  'policies/kit/plain-machine.ts',
  'policies/kit/typed-machine.ts',
  'policies/kit/xstate-code.ts',
  'policies/vocabulary/descriptions.ts',
])

const BUILD = new URL('../../', import.meta.url)
const TEXT_LENGTH_MAX = 100

export interface MutationSite extends Mutation {
  /** Does not depend on the position, so it survives changes to other declarations. */
  readonly id: string
  /** Path of the TypeScript source. */
  readonly file: string
  readonly before: string
}

export function allSites(): MutationSite[] {
  return FOLDERS.flatMap(folder =>
    readdirSync(new URL(folder, BUILD), { recursive: true, encoding: 'utf8' })
      .filter(name => name.endsWith('.js'))
      .map(name => `${folder}/${name.replace(/\.js$/, '.ts')}`)
      .filter(file => !isTestOnly(file) && !AUTHORING_FILES.has(file))
      .flatMap(file => sitesOf(file, compiledText(file)))
      .filter(({ operator }) => !PLAIN_FOLDERS.includes(folder) || operator !== 'drop-transition'),
  )
}

export function sitesOf(file: string, source: string): MutationSite[] {
  const occurrences = new Map<string, number>()
  return mutationsOf(source).map(mutation => {
    const before = oneLine(source.slice(mutation.start, mutation.end))
    const key = [file, mutation.operator, mutation.within, before].join('\n')
    const occurrence = (occurrences.get(key) ?? 0) + 1
    occurrences.set(key, occurrence)
    return { ...mutation, id: hashOf(`${key}\n${occurrence}`).slice(0, 10), file, before }
  })
}

/** Draws uniformly. A site's rank depends only on the seed and its ID, so one new site displaces at most one other. */
export function drawSites(sites: readonly MutationSite[], seed: number, count: number): MutationSite[] {
  return sites
    .map(site => ({ site, rank: hashOf(`${seed} ${site.id}`) }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))
    .slice(0, count)
    .map(({ site }) => site)
}

export function compiledUrl(file: string): URL {
  return new URL(file.replace(/\.ts$/, '.js'), BUILD)
}

export function compiledText(file: string): string {
  return readFileSync(compiledUrl(file), 'utf8')
}

/** A site as reports show it. `line` refers to the TypeScript source. */
export interface SiteView extends Pick<
  MutationSite,
  'id' | 'file' | 'operator' | 'within' | 'before' | 'after'
> {
  readonly line: number
}

export function viewOf({ id, file, operator, within, before, after, start }: MutationSite): SiteView {
  const lines = compiledText(file).slice(0, start).split('\n')
  const payload = JSON.parse(
    readFileSync(new URL(`${compiledUrl(file).href}.map`), 'utf8'),
  ) as SourceMapPayload
  const entry = new SourceMap(payload).findEntry(lines.length - 1, lines.at(-1)?.length ?? 0)
  const line = 'originalLine' in entry ? entry.originalLine + 1 : 0
  return { id, file, line, operator, within, before, after: after === NOTHING ? 'nothing' : oneLine(after) }
}

export function describeSite({ id, file, line, operator, before, after }: SiteView): string {
  const cut = (text: string): string =>
    text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}…` : text
  return `${id}  ${file}:${line}  ${operator}  ${cut(before)} → ${cut(after)}`
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/g, ' ')
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}
