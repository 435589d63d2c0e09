import { isAbsolute, relative, sep } from 'node:path'

/** Whether a path is the folder or lies below it. It does not resolve symbolic links. */
export function isWithin(folder: string, path: string): boolean {
  const relativePath = relative(folder, path)
  return relativePath.split(sep)[0] !== '..' && !isAbsolute(relativePath)
}
