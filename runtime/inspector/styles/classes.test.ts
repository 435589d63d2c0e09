import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'

const ROOT = join('runtime', 'inspector')

/** Classes that reach a `class` attribute through a variable, by the source of their values. */
const COMPUTED = {
  Tone: ['good'],
  SIDES: ['changed', 'unchanged'],
  RowProps: ['band', 'marks', 'phases'],
  STATUS_STYLES: ['ill', 'doubt', 'offered', 'stored', 'has', 'done', 'idle'].map(paint => `paint-${paint}`),
}

/** Matches `class="…"`, `class={…}` and `classes={…}`, with one level of nested braces. */
const CLASS_ATTRIBUTE = /\bclass(?:es)?=("[^"]*"|\{(?:[^{}]|\{[^{}]*\})*\})/g

function filesWith(extension: string): readonly string[] {
  return readdirSync(ROOT, { recursive: true, encoding: 'utf8' })
    .filter(name => name.endsWith(extension))
    .map(name => readFileSync(join(ROOT, name), 'utf8'))
}

function captures(text: string, pattern: RegExp): readonly string[] {
  return [...text.matchAll(pattern)].map(([, captured = '']) => captured)
}

function selectedClasses(css: string): readonly string[] {
  const selectors = captures(css.replaceAll(/\/\*.*?\*\//gs, ''), /([^{};]*)\{/g)
  return selectors.flatMap(selector => captures(selector, /\.([a-z][\w-]*)/g))
}

/** Returns the literal class names. Skips operands of comparisons, and partial names such as `paint-${paint}`. */
function assignedClasses(source: string): readonly string[] {
  return captures(source, CLASS_ATTRIBUTE).flatMap(attribute => {
    const value = attribute.replaceAll(/[=!]== '[^']*'|[\w-]+\$\{[^}]*\}/g, '')
    const quoted = captures(value, /['"]([^'"]*)['"]/g)
    const templates = captures(value, /`([^`]*)`/g).map(text => text.replaceAll(/\$\{[^}]*\}/g, ''))
    return [...quoted, ...templates].flatMap(text => text.split(/\s+/)).filter(Boolean)
  })
}

const selected = new Set(filesWith('.css').flatMap(selectedClasses))
const assigned = new Set([...filesWith('.tsx').flatMap(assignedClasses), ...Object.values(COMPUTED).flat()])

test('a style sheet selects every class that a component assigns', t => {
  const unstyled = [...assigned].filter(name => !selected.has(name))
  t.deepEqual(unstyled, [])
})

test('a component assigns every class that a style sheet selects', t => {
  const unused = [...selected].filter(name => !assigned.has(name))
  t.deepEqual(unused, [])
})
