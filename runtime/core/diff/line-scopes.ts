/** Begins the scope of a line if the two texts do not share one of its enclosing lines. */
export const UNCERTAIN = '?'

/** A line that is neither blank nor a comment. */
export interface Line {
  readonly text: string
  /** The text without its layout. */
  readonly setting: string
}

/**
 * Returns a function that names the block of each line in a text. Equal names mean equal enclosing lines.
 * A merge may rewrite an enclosing line. The enclosing lines that the two texts do not share therefore count as equal.
 */
export function scopesAmong(
  edited: readonly Line[],
  changed: readonly Line[],
): (lines: readonly Line[]) => readonly string[] {
  const bySetting = (lines: readonly Line[]) => Map.groupBy(lines, ({ setting }) => setting)
  const [inEdited, inChanged] = [bySetting(edited), bySetting(changed)]
  const names = new Map<string, number>()
  const scopeBelow = (outer: string, setting: string): string => {
    const isKept = (inChanged.get(setting)?.length ?? 0) >= (inEdited.get(setting)?.length ?? Infinity)
    const key = `${outer} ${isKept ? setting : ''}`
    const name = names.get(key) ?? names.size
    names.set(key, name)
    return `${isKept && !outer.startsWith(UNCERTAIN) ? '' : UNCERTAIN}${name}`
  }
  return lines => {
    const scopes: string[] = []
    for (const parent of parentsOf(lines))
      scopes.push(parent < 0 ? '' : scopeBelow(scopes[parent] ?? '', lines[parent]?.setting ?? ''))
    return scopes
  }
}

/** Returns the index of each line's enclosing line, or −1. Between brackets, indentation has no meaning. */
function parentsOf(lines: readonly Line[]): readonly number[] {
  const indented: { readonly at: number; readonly depth: number }[] = []
  const bracketed: number[] = []
  return lines.map(({ text, setting }, at) => {
    let parent = bracketed.at(-1)
    if (parent === undefined) {
      // A YAML item may be as indented as its key, and an INI setting as its section header.
      const depth =
        text.search(/\S/) + (/^\s*-(?:\s|$)/.test(text) ? 0.5 : /^\[.*\]$/.test(setting) ? -0.5 : 0)
      while ((indented.at(-1)?.depth ?? -1) >= depth) indented.pop()
      parent = indented.at(-1)?.at ?? -1
      indented.push({ at, depth })
    }
    const opened = setting.split(/[[{]/).length - setting.split(/[\]}]/).length
    if (opened < 0) bracketed.pop()
    else if (opened > 0 && /[[{]$/.test(setting)) bracketed.push(at)
    return parent
  })
}
