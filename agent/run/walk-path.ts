import { lstatSync, readlinkSync, type Stats } from 'node:fs'
import { isAbsolute, join } from 'node:path'

const LINKS_MAX = 40

export interface WalkedPath {
  /** The absolute path without links. Its last parts need not exist. */
  readonly real: string
  /** Every existing folder, link and file on the way. */
  readonly steps: readonly { readonly path: string; readonly stats: Stats }[]
}

/** Resolves a path one name at a time, so that the caller can check who controls each step. */
export function walkPath(given: string): WalkedPath {
  const names = (isAbsolute(given) ? given : `${process.cwd()}/${given}`).split('/')
  const steps: WalkedPath['steps'][number][] = []
  let [real, links] = ['/', 0]
  for (let name = names.shift(); name !== undefined; name = names.shift()) {
    const path = join(real, name)
    const stats = lstatSync(path, { throwIfNoEntry: false })
    if (stats !== undefined) steps.push({ path, stats })
    if (stats?.isSymbolicLink() !== true) real = path
    else if (++links > LINKS_MAX) throw new Error('too many levels of symbolic links')
    else names.unshift(...readlinkSync(path).split('/'))
    // The empty first name of an absolute target returns to the root.
    if (stats?.isSymbolicLink() === true && names[0] === '') real = '/'
  }
  return { real, steps }
}
